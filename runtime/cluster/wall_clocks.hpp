// How the wall clocks of the members differ from that of this node.
//
// A sample ties a member's wall clock to this node's steady clock. So it stays right when this
// node's wall clock is set, and while the member cannot be reached.
//
// Pure. Wall times are microseconds since 1970.
#pragma once

#include "runtime/cluster/service.hpp"

#include <utility>
#include <vector>

namespace gossamer::cluster {

/// The clocks of all members at one moment, including this node.
struct clock_reading {
  std::uint64_t slowest = 0;
  /// The median, or this node's time if that is later. No single slow clock moves it back.
  std::uint64_t agreed = 0;
  /// The member that differs most from this node, and how far it is ahead.
  node_id farthest{};
  std::chrono::microseconds skew{};
};

class wall_clocks {
 public:
  void sample(const node_id& member_id, std::uint64_t member_wall, time_point steady_time);
  /// Forgets the members that have ended.
  void keep(const roster& members);
  /// Returns what the members' clocks show when this node's clock shows `own_wall`. O(1).
  [[nodiscard]] clock_reading read(std::uint64_t own_wall, time_point now) const;

  /// Returns a wall time minus the steady time of the same moment. This *base* changes only if the
  /// wall clock is set.
  [[nodiscard]] static std::int64_t base_of(std::uint64_t wall, time_point steady_time);

 private:
  std::vector<std::pair<std::int64_t, node_id>> bases_;  // The members' bases, in ascending order.
};

}  // namespace gossamer::cluster
