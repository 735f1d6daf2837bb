#include "runtime/lanes/read_share.hpp"

#include <gtest/gtest.h>

namespace gossamer {
namespace {

struct fake_lane {
  [[nodiscard]] time_point read_clock() const { return now; }
  [[nodiscard]] std::uint64_t marked_count() const { return marked; }

  time_point now{};
  std::uint64_t marked = 1'000'000;
};

/// Reads a whole share, and returns the time that it took.
duration read_once(read_share& share, duration per_byte, std::uint64_t writes = 1) {
  fake_lane home;
  const std::size_t size = share.size_bytes();
  share.measure(size, home, [&] {
    home.now += static_cast<duration::rep>(size) * per_byte;
    home.marked += writes;
  });
  return home.now.time_since_epoch();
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

TEST(ReadShare, LetsBroadcastsTakeAsLongAsTheirWrites) {
  constexpr int recipients = 1000;
  const duration writing = recipients * read_share::time_per_write;
  read_share share;
  (void)read_once(share, duration(200), recipients);
  const duration took = read_once(share, duration(200), recipients);
  EXPECT_LE(took, read_share::time_max + writing);
  EXPECT_GT(took, writing / 2);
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
