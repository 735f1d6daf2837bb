#include "runtime/cluster/wall_clocks.hpp"

#include <gtest/gtest.h>

namespace gossamer::cluster {
namespace {

clock_reading read_clocks(std::uint64_t own, const std::vector<std::uint64_t>& others) {
  wall_clocks clocks;
  for (std::size_t i = 0; i < others.size(); ++i)
    clocks.sample({1, i}, others[i] - 5, time_point());
  return clocks.read(own, time_point(std::chrono::microseconds(5)));
}

TEST(WallClocks, AgreeOnATimeThatNoSingleOtherClockAmongThreeMoves) {
  EXPECT_EQ(read_clocks(80, {100, 101}).agreed, 100U);
  EXPECT_EQ(read_clocks(100, {80, 101}).agreed, 100U);
  EXPECT_EQ(read_clocks(100, {99, 900}).agreed, 100U);
  EXPECT_EQ(read_clocks(80, {100}).agreed, 100U);
  EXPECT_EQ(read_clocks(100, {80, 80}).agreed, 100U);
  EXPECT_EQ(read_clocks(100, {80, 101}).slowest, 80U);
  EXPECT_EQ(read_clocks(100, {80, 101}).skew.count(), -20);
}

}  // namespace
}  // namespace gossamer::cluster
