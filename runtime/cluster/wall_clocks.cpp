// Estimates the members' wall clocks without asking them each time. A member's *base* is its wall
// time minus this node's steady time.
#include "runtime/cluster/wall_clocks.hpp"

#include <algorithm>

namespace gossamer::cluster {

std::int64_t wall_clocks::base_of(std::uint64_t wall, time_point steady_time) {
  return static_cast<std::int64_t>(wall) -
         std::chrono::floor<std::chrono::microseconds>(steady_time.time_since_epoch()).count();
}

void wall_clocks::sample(const node_id& member_id, std::uint64_t member_wall,
                         time_point steady_time) {
  if (member_wall >> 60U != 0) return;  // Sums with such a time would overflow.
  std::erase_if(bases_, [&member_id](const auto& entry) { return entry.second == member_id; });
  const std::pair added(base_of(member_wall, steady_time), member_id);
  bases_.insert(std::ranges::lower_bound(bases_, added), added);
}

void wall_clocks::keep(const roster& members) {
  std::erase_if(bases_, [&members](const auto& entry) {
    return members.find(entry.second) == nullptr &&
           !std::ranges::binary_search(members.absent, entry.second);
  });
}

clock_reading wall_clocks::read(std::uint64_t own_wall, time_point now) const {
  if (bases_.empty()) return {own_wall, own_wall};
  const std::int64_t own_base = base_of(own_wall, now);
  const auto time_of = [&](std::int64_t base) {
    return own_wall + static_cast<std::uint64_t>(base - own_base);
  };
  // `bases_` lacks this node's clock. The upper median of all clocks matters only if this node's
  // clock is below it, and then it has this index.
  const std::int64_t median = bases_[(bases_.size() - 1) / 2].first;
  const auto& farthest = own_base - bases_.front().first > bases_.back().first - own_base
                             ? bases_.front()
                             : bases_.back();
  return {time_of(std::min(own_base, bases_.front().first)), time_of(std::max(own_base, median)),
          farthest.second, std::chrono::microseconds(farthest.first - own_base)};
}

}  // namespace gossamer::cluster
