#include "gateway/cluster/shared_tickets.hpp"

#include <gtest/gtest.h>

#include <algorithm>

namespace gossamer::detail {
namespace {

using std::chrono::hours;
using ticket_secrets = std::vector<membership::aead_key>;

bool opens(const ticket_secrets& sealer, hours sealed_at, const ticket_secrets& opener, hours now) {
  const http::ticket_key key = shared_tickets().keys(sealer, sealed_at)->front();
  return std::ranges::count(*shared_tickets().keys(opener, now), key) == 1;
}

TEST(SharedTickets, OpenFromAnHourBeforeUntilTwoHoursAfter) {
  const ticket_secrets secret{{1}};
  for (int now = 97; now <= 104; ++now) {
    EXPECT_EQ(opens(secret, hours(100), secret, hours(now)), now >= 99 && now <= 102) << now;
  }
}

TEST(SharedTickets, FollowTheStepsOfAChangeOfTheSecret) {
  const membership::aead_key old{1};
  const membership::aead_key next{2};
  EXPECT_TRUE(opens({next, old}, hours(5), {old, next}, hours(5)));
  EXPECT_TRUE(opens({old, next}, hours(5), {next, old}, hours(5)));
  EXPECT_FALSE(opens({old, next}, hours(5), {next}, hours(5)));
}

TEST(SharedTickets, AreDerivedAgainOnlyAfterAChange) {
  shared_tickets tickets;
  const auto first = tickets.keys({{1}}, hours(5));
  EXPECT_EQ(tickets.keys({{1}}, hours(5) + std::chrono::minutes(59)), first);
  EXPECT_NE(tickets.keys({{1}}, hours(6))->front(), first->front());
  EXPECT_TRUE(tickets.keys({}, hours(6))->empty());
}

}  // namespace
}  // namespace gossamer::detail
