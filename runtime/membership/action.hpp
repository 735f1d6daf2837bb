// What a `swim` object wants its caller to do, and what it reports.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/membership/record.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::membership {

enum class notice_kind : std::uint8_t {
  // About another member.
  up,          // it is new, or it was dead and is alive again
  suspected,   // it is still a member: keep sending to it
  recovered,   // no longer suspected
  down,        // dead; it may return with the same id
  left,        // it announced its leave; it will not return with this id
  replaced,    // a later boot has its address; it will not return
  updated,     // tag, metadata or drain flag changed
  found_down,  // it was unknown here, and another node has lately declared it dead
  // About this node.
  joined,         // the first exchange with another member succeeded
  refuted,        // it was accused, and refuted
  tag_changed,    // an earlier boot has the same tag; make new ids with the new tag
  renewed,        // it has a new id and epoch; discard everything that depends on the old id
  paused,         // it was paused; it does not trust its own view for a while
  resolve_seeds,  // resolve the seeds again and report them
  left_cluster,   // its leave has been announced; it may stop
  // These need an operator.
  name_conflict,    // a later boot elsewhere has this node's name
  name_taken,       // an earlier boot elsewhere has this node's name: see swim::name_holder
  address_contest,  // another process keeps claiming this address
  udp_blocked,      // links work, but datagrams do not arrive
  refused,          // this node does not accept that node as a member; see `why`
  refused_by,       // that node does not accept this node as a member; see `why`
};
[[nodiscard]] std::string_view text_of(notice_kind kind);

struct notice {
  notice_kind kind;
  member_record subject;
  /// Only if refused: the reason, and if that is the clock, how far the other node's clock is ahead
  /// of this one's (negative: behind).
  refusal reason = refusal::other;
  seconds clock_ahead{};
};

/// The packet of one datagram. The driver puts it into an envelope.
struct send_datagram {
  address destination;
  std::string payload;
};

/// A message for the link to `to`. The driver opens the link if there is none. If that takes too
/// long, the message is lost.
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
  std::uint64_t vetoes = 0;  // suspicions and deaths that a live link prevented
  std::uint64_t pauses = 0;
  std::uint64_t syncs = 0;
  std::uint64_t malformed = 0;
  std::uint64_t wrong_version = 0;
  std::uint64_t skipped_messages = 0;  // of unknown type
  std::uint64_t misplaced = 0;         // sync messages in a datagram
  std::uint64_t wrong_target = 0;      // pings for an earlier boot at this address
  std::uint64_t unknown_subject = 0;   // accusations of unknown members
  std::uint64_t stale_epoch = 0;       // rumours about an older boot
  std::uint64_t absurd_incarnation = 0;
  // Nodes that were not accepted as members, by reason: wrong clock, damaged epoch, no common
  // version, table full. The last counts the answers of others that did not accept this node.
  std::uint64_t wrong_clock = 0;
  std::uint64_t absurd_epoch = 0;
  std::uint64_t incompatible = 0;
  std::uint64_t table_full = 0;
  std::uint64_t refused_by_others = 0;
  std::uint64_t relays_refused = 0;
  std::uint64_t offers_refused = 0;
};

}  // namespace gossamer::membership
