#include "gateway/http/resource_ledger.hpp"

#include <gtest/gtest.h>

namespace gossamer::http {
namespace {

TEST(ResourceLedger, AddsAnAccountUpOverLanesAndLeavesEachEvictionToItsLane) {
  const resource_ledger::bounds within{100, 100};
  const account_id many = user_account("many");
  int largest = 0;
  resource_ledger ledger;
  const std::vector<holding> first{{many, 35, 35, false, &largest}};
  EXPECT_TRUE(ledger.report(lane_index{0}, first, within).empty());
  EXPECT_TRUE(ledger.report(lane_index{1}, {{many, 30, 30}, {user_account("one"), 50, 50}}, within)
                  .empty());
  EXPECT_EQ(ledger.largest(0), many);
  EXPECT_EQ(ledger.report(lane_index{0}, first, within), std::vector<void*>{&largest});
  EXPECT_EQ(ledger.total(), 80U);
}

TEST(ResourceLedger, BelowTheHardBoundEvictsOnlyStalledHoldersOfLargeAccounts) {
  const account_id many = user_account("many");
  int stalled = 0;
  resource_ledger ledger;
  const std::vector<holding> all{
      {many, 150, 150}, {many, 10, 10, true, &stalled}, {user_account("one"), 20, 20, true}};
  EXPECT_EQ(ledger.report(lane_index{0}, all, {100, 200}), std::vector<void*>{&stalled});
}

TEST(ResourceLedger, LanesAgreeOnWhichOfEqualHoldingsGoes) {
  for (const char* const second_user : {"a", "b"}) {
    resource_ledger ledger;
    const std::vector<holding> first{{user_account("a"), 60, 60}};
    const std::vector<holding> second{{user_account(second_user), 60, 60}};
    for (int round = 0; round < 2 && ledger.eviction_count() == 0; ++round) {
      if (ledger.report(lane_index{0}, first, {100, 100}).empty())
        (void)ledger.report(lane_index{1}, second, {100, 100});
    }
    EXPECT_EQ(ledger.total(), 60U) << second_user;
  }
}

}  // namespace
}  // namespace gossamer::http
