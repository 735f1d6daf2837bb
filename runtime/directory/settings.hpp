// The times and limits of the room directory, each with what happens when a limit is reached.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>

namespace gossamer::directory {

struct settings {
  /// Changes are collected for this long, or until there are `ops_per_update` of them.
  duration flush_delay = milliseconds(10);
  std::size_t ops_per_update = 1000;
  /// Counts change often, so they are published at most this often.
  duration count_interval = milliseconds(200);
  /// A changed count leaves this node after this time at the latest.
  duration count_delay = milliseconds(250);
  /// If false, the peers' counts of namespaces may wait for another write to this node.
  bool needs_prompt_counts = true;
  /// The changes for a peer that has chosen not to filter are collected for at most this time.
  duration defer_interval = seconds(1);
  /// A room stays published for this time after its last member has left, at most for twice the
  /// time.
  duration hysteresis = seconds(1);
  /// Each peer gets the digest this often. The heartbeat of an idle link shares its write.
  duration digest_interval = seconds(3);
  /// The table of a dead member is kept for this time, in case the member returns.
  duration dead_hold = seconds(60);
  /// A request is repeated after this time without progress, but never sooner than `ask_pace`.
  duration ask_retry = seconds(1);
  duration ask_pace = milliseconds(100);
  /// Received joins are acknowledged within this delay, or at once if much of the window is in use.
  duration ack_delay = milliseconds(20);
  /// Nobody waits for the ack of leaves and counts. It is made within this time, and leaves with
  /// any other write.
  duration idle_ack_delay = seconds(1);
  /// A peer that has not confirmed a join after this time is late. Until `unfiltered_for` after
  /// it was last late, it is told to treat this node as interested in everything.
  duration late_after = milliseconds(500);
  duration unfiltered_for = seconds(10);

  /// The number of changes that are kept for slow peers. If a peer needs older ones, it gets a
  /// sync.
  std::size_t window = 65'536;
  /// Changes in flight to one peer. If there are more, the peer must treat this node as interested
  /// in everything until they arrive.
  std::size_t in_flight = 16'384;
  /// The parts of a sync that may be in flight to one peer, and the size of one part.
  std::size_t parts_in_flight = 4;
  std::size_t part_bytes = 60'000;

  /// When a node has been told to let sockets join a room, it counts as interested for this time,
  /// even before it publishes its interest. If there are more such expectations than the limit, the
  /// node counts as interested in everything for the same time.
  duration expected_for = seconds(60);
  std::size_t expectations_max = 65'536;

  /// Rooms of all other nodes together. A peer that would add more counts as interested in
  /// everything.
  std::size_t remote_rooms_max = 16U << 20U;
  /// The most counts that one node publishes. Further counts are left out.
  std::size_t counts_max = 65'536;
  /// Known members, the same limit as in membership. If there are more, dead members are dropped
  /// first, and then new ones are ignored.
  std::size_t peers_max = 4096;
  /// Tables of peers, with those that are still being cleared. A peer without one counts as
  /// interested in everything.
  std::size_t slots_max = 2 * peers_max;
};

}  // namespace gossamer::directory
