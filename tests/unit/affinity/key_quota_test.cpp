// Whose new keys are refused at the limit.
#include "runtime/affinity/key_quota.hpp"

#include <gtest/gtest.h>

namespace gossamer::affinity {
namespace {

class KeyQuota : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  static constexpr std::size_t keys_max = 2000;

  KeyQuota() { quota_.set_limit(keys_max); }
  /// Adds keys until one is refused, and returns their number.
  std::size_t fill(std::uint64_t account) {
    std::size_t count = 0;
    for (; count < 3 * keys_max && quota_.allows(account); ++count) quota_.add(account);
    return count;
  }

  key_quota quota_;
};

TEST_F(KeyQuota, OneAccountGetsTheLimitAndThenWhatItReleases) {
  EXPECT_EQ(fill(1), keys_max);
  quota_.remove(1);
  EXPECT_EQ(fill(1), 1U);
}

TEST_F(KeyQuota, AnotherAccountGetsASmallShareOfTheReserve) {
  fill(1);
  EXPECT_EQ(fill(2), 30U);
  EXPECT_TRUE(quota_.allows(3));
}

TEST_F(KeyQuota, AllAccountsTogetherGetTwiceTheLimit) {
  std::size_t total = 0;
  for (std::uint64_t account = 0; account < keys_max; ++account) total += fill(account);
  EXPECT_EQ(total, 2 * keys_max);
}

TEST_F(KeyQuota, RefusesWhicheverAccountIsLargestNow) {
  quota_.set_limit(6);
  for (const std::uint64_t account : {1, 1, 1, 2, 2, 3, 4, 5}) quota_.add(account);
  EXPECT_FALSE(quota_.allows(1));
  EXPECT_TRUE(quota_.allows(2));
  quota_.remove(1);
  quota_.remove(1);
  EXPECT_TRUE(quota_.allows(1));
  EXPECT_FALSE(quota_.allows(2));
}

TEST_F(KeyQuota, ALimitOfZeroRefusesEveryKey) {
  quota_.set_limit(0);
  EXPECT_EQ(fill(1), 0U);
}

}  // namespace
}  // namespace gossamer::affinity
