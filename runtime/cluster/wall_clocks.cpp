#include "runtime/cluster/wall_clocks.hpp"

#include <algorithm>

namespace gossamer::cluster {

std::int64_t wall_clocks::base_of(std::uint64_t wall, time_point at) {
  return static_cast<std::int64_t>(wall) -
         std::chrono::floor<std::chrono::microseconds>(at.time_since_epoch()).count();
}

void wall_clocks::sample(const node_id& of, std::uint64_t its_wall, time_point at) {
  if (its_wall >> 60U != 0) return;  // Sums with such a time would overflow.
  std::erase_if(bases_, [&of](const auto& one) { return one.second == of; });
  const std::pair added(base_of(its_wall, at), of);
  bases_.insert(std::ranges::lower_bound(bases_, added), added);
}

void wall_clocks::keep(const roster& members) {
  std::erase_if(bases_, [&members](const auto& one) {
    return members.find(one.second) == nullptr &&
           !std::ranges::binary_search(members.absent, one.second);
  });
}

clock_reading wall_clocks::read(std::uint64_t own_wall, time_point now) const {
  if (bases_.empty()) return {own_wall, own_wall};
  const std::int64_t own = base_of(own_wall, now);
  const auto time_of = [&](std::int64_t base) {
    return own_wall + static_cast<std::uint64_t>(base - own);
  };
  // The upper median of all clocks matters only if this node's is below it. Then it is this one.
  const std::int64_t median = bases_[(bases_.size() - 1) / 2].first;
  const auto& farthest =
      own - bases_.front().first > bases_.back().first - own ? bases_.front() : bases_.back();
  return {time_of(std::min(own, bases_.front().first)), time_of(std::max(own, median)),
          farthest.second, std::chrono::microseconds(farthest.first - own)};
}

}  // namespace gossamer::cluster
