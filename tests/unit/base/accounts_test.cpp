#include "runtime/base/accounts.hpp"

#include "runtime/base/random.hpp"
#include "runtime/sync/rate_table.hpp"

#include <gtest/gtest.h>

#include <map>

namespace gossamer {
namespace {

TEST(Accounts, TellUsersFromAddressesAndCountIpv6ByPrefix) {
  EXPECT_TRUE(is_user(user_account("127.0.0.1")));
  EXPECT_FALSE(is_user(address_account("127.0.0.1")));
  EXPECT_NE(address_account("127.0.0.1"), address_account("127.0.0.2"));
  EXPECT_EQ(address_account("2001:db8::1"), address_account("2001:db8::f:2"));
  EXPECT_NE(address_account("2001:db8::1"), address_account("2001:db8:0:1::1"));
}

TEST(Accounts, EachEvictionHitsTheLargestAndNoneIsNeedless) {
  seeded_random random(1);
  for (int round = 0; round < 300; ++round) {
    std::vector<holding> all(1 + random.below(40));
    std::map<account_id, std::size_t> sums;
    std::size_t total = 0;
    for (holding& one : all) {
      one = {account_id{random.below(6)}, 1 + random.below(100), random.below(5),
             random.below(2) == 0};
      sums[one.account] += one.amount;
      total += one.amount;
    }
    const std::size_t bound = random.below(total + 10);
    for (const std::size_t i : choose_evictions(all, bound)) {
      ASSERT_GT(total, bound);
      for (const auto& [account, sum] : sums) ASSERT_GE(sums[all[i].account], sum);
      sums[all[i].account] -= all[i].amount;
      total -= all[i].amount;
    }
    ASSERT_LE(total, bound);
  }
}

TEST(RateTable, DelaysOnlyTheSenderThatIsOverItsRate) {
  const time_point now(seconds(100));
  rate_table rates(10);
  EXPECT_EQ(rates.spend(1, 10, now), now);
  EXPECT_EQ(rates.spend(1, 20, now), now + seconds(2));
  EXPECT_FALSE(rates.allows(1, now + seconds(2)));
  EXPECT_TRUE(rates.allows(2, now));
}

}  // namespace
}  // namespace gossamer
