#include "runtime/lanes/read_share.hpp"

#include <gtest/gtest.h>

namespace gossamer {
namespace {

/// Reads a whole share, and returns the time that it took.
duration read_once(read_share& share, duration per_byte) {
  time_point now{};
  const std::size_t size = share.size_bytes();
  share.measure(
      size, [&] { return now; }, [&] { now += static_cast<duration::rep>(size) * per_byte; });
  return now.time_since_epoch();
}

TEST(ReadShare, FitsAFloodIntoItsTimeAfterOneRead) {
  read_share share;
  EXPECT_GT(read_once(share, duration(100)), 10 * read_share::time_max);
  for (int i = 0; i < 10; ++i) {
    const duration took = read_once(share, duration(100));
    EXPECT_LE(took, read_share::time_max);
    EXPECT_GT(took, read_share::time_max / 2);
  }
}

TEST(ReadShare, HasAMinimumAndGrowsAgain) {
  read_share share;
  (void)read_once(share, milliseconds(1));
  EXPECT_EQ(share.size_bytes(), read_share::bytes_min);
  for (int i = 0; i < 6; ++i) (void)read_once(share, {});
  EXPECT_EQ(share.size_bytes(), read_share::bytes_max);
}

}  // namespace
}  // namespace gossamer
