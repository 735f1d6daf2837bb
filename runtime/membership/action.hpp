// The output of the membership protocol, which does no I/O itself: the packets that its caller must
// send, and the notices and counters that it reports.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/membership/record.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::membership {

enum class notice_kind : std::uint8_t {
  // These notices are about another member.
  up,          // The member is new, or was dead and is alive again.
  suspected,   // A suspect is still a member, so keep sending to it.
  recovered,   // The member is no longer suspected.
  down,        // The member is dead, but may return with the same id.
  left,        // The member announced its leave, and will not return with this id.
  replaced,    // A later boot has the member's address, so it will not return.
  updated,     // The member's address, tag, metadata or drain flag has changed.
  found_down,  // The member was unknown here, and another node has lately declared it dead.
  // These notices are about this node.
  joined,         // The first exchange with another member succeeded.
  refuted,        // The node has refuted a claim that it is suspect or dead.
  tag_changed,    // An earlier boot has the same tag; make new ids with the new tag.
  renewed,        // The node has a new id and epoch; discard all that depends on the old id.
  paused,         // The process was paused, and does not trust its own view for a while.
  resolve_seeds,  // Resolve the seeds again and report them.
  left_cluster,   // The node has announced its leave, and may stop.
  // These notices need an operator's attention.
  name_conflict,    // A later boot elsewhere has this node's name.
  name_taken,       // An earlier boot elsewhere has this node's name: see swim::blocker.
  outdated,         // This node refuses the subject, whose release is too old.
  stays_out,        // This node leaves because of an outdated node: see swim::stay_out.
  address_contest,  // Another process keeps claiming this address.
  udp_blocked,      // Links work, but datagrams do not arrive.
  refused,          // This node does not accept the subject as a member; see `notice::reason`.
  refused_by,       // The subject does not accept this node as a member; see `notice::reason`.
};
[[nodiscard]] std::string_view text_of(notice_kind kind);

struct notice {
  notice_kind kind;
  member_record subject;
  /// Only `refused` and `refused_by` set these fields. If the reason is the clock, `clock_ahead`
  /// says how far the subject's clock is ahead of this node's; it is negative if that clock is
  /// behind.
  refusal reason = refusal::other;
  seconds clock_ahead{};
  /// `updated` sets this if the member has moved to another address.
  std::optional<address> former_endpoint{};
};

/// The packet of one datagram. The driver puts it into an envelope.
struct send_datagram {
  address destination;
  std::string payload;
};

/// A message for the link to `destination`. The driver opens the link if there is none. If that
/// takes too long, the message is lost.
struct send_reliable {
  address destination;
  std::string payload;
};

struct actions {
  std::vector<send_datagram> datagrams;
  std::vector<send_reliable> reliables;
  std::vector<notice> notices;
  /// Call `tick` at this time. It replaces all earlier times.
  time_point wake;
  /// The first node that was refused for its release. The caller may answer with `swim::stay_out`.
  std::optional<member_record> outdated{};
};

/// Counts of events, for metrics.
struct counters {
  std::uint64_t probes = 0;
  std::uint64_t probes_failed = 0;
  std::uint64_t acks_by_relay = 0;
  std::uint64_t acks_by_link = 0;
  std::uint64_t refutations = 0;
  std::uint64_t suspicions = 0;
  std::uint64_t deaths = 0;
  std::uint64_t vetoes = 0;  // Suspicions and deaths that a live link prevented.
  std::uint64_t pauses = 0;
  std::uint64_t syncs = 0;
  std::uint64_t malformed = 0;
  std::uint64_t wrong_version = 0;
  std::uint64_t skipped_messages = 0;  // Messages of an unknown type.
  std::uint64_t misplaced = 0;         // Sync messages in a datagram.
  std::uint64_t wrong_target = 0;      // Pings for an earlier boot at this address.
  std::uint64_t unknown_subject = 0;   // Accusations of unknown members.
  std::uint64_t stale_epoch = 0;       // Rumours about an older boot.
  std::uint64_t absurd_incarnation = 0;
  // The next four count the nodes that were not accepted as members, by reason: wrong clock,
  // damaged epoch, no common version, table full.
  std::uint64_t wrong_clock = 0;
  std::uint64_t absurd_epoch = 0;
  std::uint64_t incompatible = 0;
  std::uint64_t table_full = 0;
  std::uint64_t refused_by_others = 0;  // Answers of other nodes that did not accept this node.
  std::uint64_t relays_refused = 0;
  std::uint64_t offers_refused = 0;
};

}  // namespace gossamer::membership
