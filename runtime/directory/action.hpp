// The inputs and outputs of `room_directory`, which is pure: what it learns about members, what its
// caller must do, and what it reports. A peer's *table* is this node's copy of the peer's
// *interest*, the rooms in which the peer has members.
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
  /// The node's current and former tags. Each socket id contains a tag of the node that made it.
  std::vector<node_tag> tags;
};

/// What membership reports about a member.
enum class member_change : std::uint8_t {
  up,         // The member is new, or back from death.
  updated,    // The member's tags may have changed.
  suspected,  // The directory ignores this, because the member may be alive.
  recovered,  // The directory ignores this too.
  down,       // The member gets no more frames, and its table is kept for a while.
  left,       // The member has gone for good, and its table is purged.
  replaced,   // Like `left`, but a later boot has taken the member's place.
};

/// One frame for the link to `to`, in order with all other frames and before later data.
struct send {
  node_id to;
  bytes frame;
  /// Until this time the frame may wait for another write to that node. Only joins, and frames that
  /// somebody waits for, are urgent.
  time_point deadline = time_point::min();
};

enum class notice_kind : std::uint8_t {
  synced,      // The peer's interest is known.
  lost_sync,   // The interest is no longer known, so the peer counts as interested in everything.
  mismatch,    // The peer's digest differs from that of its table here, so a repair begins.
  overflowed,  // The peer lacks changes that are no longer kept, and needs a sync.
  purged,      // The peer's table is gone.
  unplaced,    // There is no space for the peer's table, so it counts as interested in everything.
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
  std::uint64_t changes = 0;  // Changes that this node has published.
  std::uint64_t parts_sent = 0;
  std::uint64_t syncs_sent = 0;
  std::uint64_t asked = 0;
  std::uint64_t filter_changes = 0;  // The times that filtering for a peer has begun or ended.
  std::uint64_t gaps = 0;
  std::uint64_t mismatches = 0;
  std::uint64_t overflows = 0;
  std::uint64_t purges = 0;
  std::uint64_t malformed = 0;
  std::uint64_t wrong_version = 0;
  std::uint64_t skipped = 0;      // Frames of unknown type.
  std::uint64_t strangers = 0;    // Frames from nodes that are not living members.
  std::uint64_t stale_epoch = 0;  // Frames about another boot of a node.
  std::uint64_t stale_round = 0;  // Frames sent before the peer got the last request.
  std::uint64_t unplaced = 0;
};

}  // namespace gossamer::directory
