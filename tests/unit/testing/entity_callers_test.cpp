// A node without handlers calls entities, and hosts none.
#include <gtest/gtest.h>

#include <gossamer/entities.hpp>
#include <gossamer/testing.hpp>
#include <map>
#include <memory>
#include <string>

namespace gossamer::testing::entity_callers {

using namespace std::chrono_literals;

struct wallet {
  int cents = 0;
};
BOOST_DESCRIBE_STRUCT(wallet, (), (cents))
constexpr gossamer::event<int(int)> top_up{"top up"};

struct wallet_node {
  wallet_node(const world& all, std::size_t copies)
      : io(all, as_node()), wallets(io.entities<wallet>("wallet", {.copies = copies})) {
    io.on("top up", [this](std::string key) -> task<std::string> {
      const auto sum = co_await wallets.call(key, top_up, 1);
      co_return sum ? std::to_string(*sum) : failure(sum.error()).code;
    });
  }
  static options as_node() {
    options settings;
    settings.cluster.listen = "memory";
    return settings;
  }
  void host() {
    wallets.on(top_up, [](wallet& state, int cents) { return state.cents += cents; });
    io.run();
  }
  /// Calls 60 entities, and counts each kind of result.
  std::map<std::string, int> call_all() {
    client caller = io.connect();
    std::map<std::string, int> results;
    for (int i = 0; i < 60; ++i) ++results[caller.ask<std::string>("top up", std::to_string(i))];
    return results;
  }
  server io;
  entity_type<wallet> wallets;
};

using results = std::map<std::string, int>;
struct calling_nodes : ::testing::TestWithParam<std::size_t> {
  world all;
  wallet_node front{all, GetParam()};
  wallet_node first{all, GetParam()};
  wallet_node second{all, GetParam()};
};
using EntityCallers = calling_nodes;

TEST_P(EntityCallers, ReachTheHostsWhileTheseComeAndGo) {
  first.host();
  EXPECT_EQ(front.call_all(), (results{{"1", 60}}));
  second.host();
  all.advance(1s);
  EXPECT_EQ(front.call_all(), (results{{"2", 60}}));
  EXPECT_GT(second.wallets.count(), 0U);
  EXPECT_TRUE(first.io.stop().clean);
  all.run();
  EXPECT_EQ(front.call_all(), (results{{"3", 60}}));
  EXPECT_EQ(front.wallets.count(), 0U);
  EXPECT_EQ(second.wallets.count(), 60U);
  EXPECT_TRUE(front.io.stop().clean);
}

TEST_P(EntityCallers, FailAtOnceWithoutAHost) {
  all.run();
  EXPECT_EQ(front.call_all(), (results{{"entity_unavailable", 60}}));
}

TEST_P(EntityCallers, BecomeHostsWithTheirFirstHandler) {
  first.host();
  EXPECT_EQ(front.call_all(), (results{{"1", 60}}));
  front.host();
  all.advance(1s);
  EXPECT_EQ(front.call_all(), (results{{"2", 60}}));
  EXPECT_GT(front.wallets.count(), 0U);
}

INSTANTIATE_TEST_SUITE_P(Copies, EntityCallers, ::testing::Values(1U, 2U));

}  // namespace gossamer::testing::entity_callers
