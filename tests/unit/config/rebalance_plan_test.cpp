#include "gateway/program/cli/rebalance_plan.hpp"

#include "runtime/base/random.hpp"

#include <gtest/gtest.h>

namespace gossamer::cli {
namespace {

using verdict = rebalance_plan::verdict;

/// Runs a plan to its end. Closed clients are away for a round, and then come to one of the first
/// `reachable` nodes.
verdict run_plan(control::clients_by_node& clients, std::size_t rate, std::size_t reachable,
                 random_source& random) {
  rebalance_plan plan(rate, 10);
  std::size_t away = 0;
  for (int rounds = 0; rounds < 10'000; ++rounds) {
    const auto round = plan.next(clients);
    for (; away != 0; --away) ++clients[std::to_string(random.below(reachable))];
    if (round.decision != verdict::goes_on) return round.decision;
    for (const auto& [name, count] : round.to_close) {
      EXPECT_LE(count, clients[name]);
      clients[name] -= count;
      away += count;
    }
    EXPECT_LE(away, rate);
  }
  return verdict::goes_on;
}

TEST(RebalancePlan, EvensOutNodesBehindARandomBalancer) {
  seeded_random random(1);
  for (int run = 0; run < 200; ++run) {
    const std::size_t nodes = 2 + random.below(8);
    control::clients_by_node clients;
    std::size_t total = 0;
    for (std::size_t i = 0; i < nodes; ++i)
      total += clients[std::to_string(i)] = random.below(3000);
    ASSERT_EQ(run_plan(clients, 20 + random.below(500), nodes, random), verdict::even) << run;
    const auto mean = static_cast<double>(total) / static_cast<double>(nodes);
    for (const auto& [name, count] : clients) EXPECT_NEAR(count, mean, mean / 10 + 2) << run;
  }
}

TEST(RebalancePlan, ClosesNobodyIfTheNodesAreEven) {
  rebalance_plan plan(100, 10);
  EXPECT_EQ(plan.next({{"a", 105}, {"b", 95}}).decision, verdict::even);
  EXPECT_EQ(rebalance_plan(100, 10).next({{"a", 1}, {"b", 0}}).decision, verdict::even);
  EXPECT_EQ(plan.closed(), 0U);
}

TEST(RebalancePlan, WaitsForClosedClientsAndSaysIfTheyStayAway) {
  rebalance_plan plan(100, 10);
  EXPECT_EQ(plan.next({{"a", 60}, {"b", 0}}).to_close.at("a"), 30U);
  for (std::size_t i = 1; i < rebalance_plan::returning_rounds; ++i) {
    const auto round = plan.next({{"a", 30}, {"b", 0}});
    EXPECT_EQ(round.decision, verdict::goes_on);
    EXPECT_TRUE(round.to_close.empty());
  }
  EXPECT_EQ(plan.next({{"a", 30}, {"b", 0}}).decision, verdict::away);
}

TEST(RebalancePlan, GivesUpIfTheEmptyNodeGetsNobody) {
  seeded_random random(1);
  control::clients_by_node clients{{"0", 500}, {"1", 500}, {"2", 0}};
  EXPECT_EQ(run_plan(clients, 50, 2, random), verdict::stuck);
}

}  // namespace
}  // namespace gossamer::cli
