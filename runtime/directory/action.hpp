// What the directory learns about members, what it wants its caller to do, and what it reports.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <string_view>
#include <vector>

namespace gossamer::directory {

/// One boot of another node, as membership knows it.
struct member {
  node_id id;
  std::uint64_t epoch = 0;
  /// Its current and former tags. It may have made ids with these.
  std::vector<node_tag> tags;
  /// Releases up to 0.4 count a peer as late if the ack of any change is, and then filter no more.
  bool awaits_all_acks = false;
};

/// What membership reports about a member.
enum class member_change : std::uint8_t {
  up,         // new, or back from death
  updated,    // its tags may have changed
  suspected,  // no effect: it may be alive
  recovered,  // no effect
  down,       // dead: it gets no more frames, and its table is kept for a while
  left,       // for good: its table is purged
  replaced,   // for good, by a later boot
};

/// One frame for the link to `to`, in order with all other frames and before later data.
struct send {
  node_id to;
  bytes frame;
  /// Until this time it may wait for another write to that node. Only joins, and what somebody
  /// waits for, are urgent.
  time_point deadline = time_point::min();
};

enum class notice_kind : std::uint8_t {
  synced,      // the peer's interest is known
  lost_sync,   // no longer known: the peer counts as interested in everything
  mismatch,    // its digest differs from that of our table: a repair begins
  overflowed,  // it is behind by more than the window, and needs a sync
  purged,      // its table is gone
  unplaced,    // there is no space for its table: it counts as interested in everything
};
[[nodiscard]] std::string_view text_of(notice_kind kind);

struct notice {
  notice_kind kind;
  node_id peer_id;
};

struct actions {
  std::vector<send> sends;
  std::vector<notice> notices;
  /// The counts whose sums over the other nodes have changed. A key may be there twice.
  std::vector<std::uint64_t> recounted;
  /// Call `tick` at this time. It replaces all earlier times.
  time_point wake = time_point::max();
};

/// Counts of events, for metrics.
struct counters {
  std::uint64_t updates_sent = 0;
  std::uint64_t changes = 0;  // published by this node
  std::uint64_t parts_sent = 0;
  std::uint64_t syncs_sent = 0;
  std::uint64_t asked = 0;
  std::uint64_t gaps = 0;
  std::uint64_t mismatches = 0;
  std::uint64_t overflows = 0;
  std::uint64_t purges = 0;
  std::uint64_t malformed = 0;
  std::uint64_t wrong_version = 0;
  std::uint64_t skipped = 0;      // of unknown type
  std::uint64_t strangers = 0;    // from nodes that are not living members
  std::uint64_t stale_epoch = 0;  // about another boot
  std::uint64_t stale_round = 0;  // frames sent before the peer got the last request
  std::uint64_t unplaced = 0;
};

}  // namespace gossamer::directory
