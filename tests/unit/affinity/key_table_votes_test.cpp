// How the key table follows the votes of hosts.
#include "tests/unit/affinity/table_network.hpp"

namespace gossamer::affinity {
namespace {

using namespace std::chrono_literals;
using quorum::standing;

const lookup_answer outnumbered_answer{lookup_result::outnumbered, {}};
const lookup_answer blocked_answer{lookup_result::unavailable, {}};

/// Each letter of `layout` is the host of one node, and each letter of `voters` is a voter.
class voting_network : public table_network {
 public:
  voting_network(std::string_view layout, std::string_view voters) : table_network(0) {
    for (const char name : voters) list_.voters.emplace_back(1, name);
    for (const char name : layout) add_on(name);
    heal();
  }

  void add_on(char name) {
    table_host& host = add();
    host.roster.host = std::string(1, name);
    host.table.set_phase(node_phase::serving);
  }
  /// Makes these nodes see only each other, and gives them a verdict.
  void judge(const node_numbers& side, standing result, bool may_return = true) {
    for (const std::size_t node : side)
      hosts[node].roster.votes = {/*has_votes=*/true, result, may_return, list_};
    join(side);
    run();
  }
  void heal() {
    node_numbers members(hosts.size());
    std::ranges::iota(members, 0);
    judge(members, standing::majority, /*may_return=*/false);
  }
  /// Cuts node 0, which holds the key "game", off from the nodes 1 and 2.
  void isolate_holder() {
    ask(0, "game", lookup_mode::make);
    judge({0}, standing::outnumbered);
    judge({1, 2}, standing::majority);
    run(2s);
  }

 private:
  quorum::voter_list list_;
};

TEST(KeyTableVotes, AKeyWaitsForItsAbsentHolderAndThenServesAgain) {
  voting_network nodes("abc", "abc");
  nodes.isolate_holder();
  EXPECT_TRUE(nodes[0].lapsed_keys.contains("game"));
  for (const char* key : {"game", "new"}) EXPECT_EQ(nodes.ask(0, key), outnumbered_answer);
  EXPECT_EQ(nodes.ask(1, "game"), blocked_answer);
  EXPECT_EQ(nodes.ask(1, "game", lookup_mode::make), blocked_answer);
  EXPECT_EQ(nodes.ask(1, "new"), nodes.held_by(1));
  nodes.stalls = {{0, 1}, {0, 2}};
  nodes.heal();
  const auto number = nodes.locate(1, "game");
  nodes.run(key_table::orphan_time_max + 1s, 100ms);
  EXPECT_TRUE(nodes[0].lapsed_keys.contains("game"));
  nodes.stalls.clear();
  nodes.run();
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
  EXPECT_TRUE(nodes[0].lapsed_keys.empty());
  EXPECT_EQ(nodes[1].abandoned_count, 0U);
}

TEST(KeyTableVotes, AfterTheHoldTheNodeThatHasTakenAKeyKeepsIt) {
  voting_network nodes("abc", "abc");
  nodes.ask(0, "untouched", lookup_mode::make);
  nodes.isolate_holder();
  nodes.judge({1, 2}, standing::majority, /*may_return=*/false);
  nodes.run(1s);
  EXPECT_EQ(nodes[1].abandoned_count, 2U);
  EXPECT_EQ(nodes.ask(1, "game", lookup_mode::make), nodes.held_by(1));
  nodes.heal();
  EXPECT_EQ(nodes[0].losses, (key_losses{{"game", true}}));
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
  EXPECT_EQ(nodes.ask(2, "untouched"), nodes.held_by(0));
}

TEST(KeyTableVotes, AKeyWithAStoreWaitsOnlyForTheEndOfTheLease) {
  voting_network nodes("abc", "abc");
  for (table_host& host : nodes.hosts) host.table.set_has_store(true);
  nodes.ask(0, "game", lookup_mode::make);
  nodes.judge({0}, standing::outnumbered);
  nodes.judge({1, 2}, standing::keeping);
  const auto number = nodes.locate(1, "game");
  nodes.run(5s, 100ms);
  EXPECT_EQ(nodes.answer(number), std::nullopt);
  EXPECT_EQ(nodes.ask(1, "new"), nodes.held_by(1));
  nodes.judge({1, 2}, standing::majority);
  nodes.run(1s);
  EXPECT_EQ(nodes.answer(number), nodes.held_by(1));
}

TEST(KeyTableVotes, AReloadOfTheMajorityForgetsNoKeyOfAnAbsentHolder) {
  voting_network nodes("abc", "abc");
  nodes.isolate_holder();
  for (const char name : {'b', 'c'}) nodes.add_on(name);
  nodes.judge({1, 2, 3, 4}, standing::majority);
  nodes.judge({3, 4}, standing::majority);
  nodes.run(2s);
  EXPECT_EQ(nodes.ask(3, "game"), blocked_answer);
  nodes.judge({0, 3, 4}, standing::majority, /*may_return=*/false);
  EXPECT_EQ(nodes.ask(3, "game"), nodes.held_by(0));
}

TEST(KeyTableVotes, InATieEachSideKeepsItsKeysAndTakesNone) {
  voting_network nodes("ab", "ab");
  for (const std::size_t node : {0U, 1U}) nodes.ask(node, std::to_string(node));
  for (const std::size_t node : {0U, 1U}) nodes.judge({node}, standing::tied, /*may_return=*/false);
  nodes.run(2s);
  EXPECT_EQ(nodes.ask(0, "0"), nodes.held_by(0));
  for (const char* key : {"1", "new"}) EXPECT_EQ(nodes.ask(0, key), outnumbered_answer);
}

// The verdicts do not show the partition yet.
TEST(KeyTableVotes, AHostWithMostWorkersDoesNotOutvoteTheOtherHosts) {
  voting_network nodes("aaabc", "abc");
  nodes[3].is_frozen = nodes[4].is_frozen = true;
  nodes.locate(0, "claimed");
  nodes.locate(0, "made", lookup_mode::make);
  nodes.run(1s);
  EXPECT_TRUE(nodes[0].keys.empty());
  EXPECT_EQ(nodes.answer(nodes.locate(0, "next", lookup_mode::make)), blocked_answer);
}

TEST(KeyTableVotes, AVoterWithoutKeysDecidesBetweenTwoHosts) {
  voting_network nodes("ab", "abc");
  nodes.judge({0}, standing::keeping);
  const auto number = nodes.locate(0, "game");
  nodes.run(1s);
  EXPECT_EQ(nodes.answer(number), std::nullopt);
  nodes.judge({0}, standing::majority);
  EXPECT_EQ(nodes.answer(number), nodes.held_by(0));
}

TEST(KeyTableVotes, AKeyThatLapsedUnderAFormerNodeYieldsToItsNewHolder) {
  voting_network nodes("abc", "abc");
  nodes.ask(1, "game", lookup_mode::make);
  const tenure old_terms{.since_us = 1, .generation = 1, .is_used = true};
  nodes[0].keys["game"] = old_terms;
  nodes[0].table.hold("game", old_terms, nodes.now, /*is_lapsed=*/true);
  nodes.run();
  EXPECT_EQ(nodes.holders("game"), node_numbers{1});
}

}  // namespace
}  // namespace gossamer::affinity
