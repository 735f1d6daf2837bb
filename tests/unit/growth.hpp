// Compares the CPU time of some work with that of ten times as much, within one run.
#pragma once

#include <algorithm>
#include <cstddef>
#include <ctime>
#include <functional>
#include <limits>

namespace gossamer::test {

/// Linear work grows by 10, and quadratic work by 100.
inline constexpr double linear_growth_max = 35;

/// Returns the cost of `work(10 * count)` divided by that of `work(count)`. Each cost is the least
/// of three runs, so that a disturbed run does not count.
inline double growth_of(std::size_t count, const std::function<void(std::size_t)>& work) {
  const auto cost_of = [&work](std::size_t size) {
    std::clock_t least = std::numeric_limits<std::clock_t>::max();
    for (int run = 0; run < 3; ++run) {
      const std::clock_t start = std::clock();
      work(size);
      least = std::min(least, std::clock() - start);
    }
    return static_cast<double>(least + 1);
  };
  const double small_cost = cost_of(count);
  return cost_of(10 * count) / small_cost;
}

}  // namespace gossamer::test
