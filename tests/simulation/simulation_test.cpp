// Runs a few seeds, and tests that runs are deterministic, that nodes exchange messages, and that
// no check fails. The program runs thousands of seeds (fast/CMakeLists.txt).
#include "tests/simulation/affinity_scenario.hpp"
#include "tests/simulation/cluster_scenario.hpp"
#include "tests/simulation/handover_scenario.hpp"
#include "tests/simulation/membership_scenario.hpp"
#include "tests/simulation/presence_scenario.hpp"

#include <gtest/gtest.h>

namespace gossamer::simulation {
namespace {

std::unique_ptr<scenario> membership() {
  return std::make_unique<membership_scenario>();
}

std::unique_ptr<scenario> whole_nodes() {
  return std::make_unique<cluster_scenario>();
}

class Simulation : public ::testing::TestWithParam<scenario_factory> {};

TEST_P(Simulation, RepeatsARunWithTheSameSeed) {
  const plan p = draw_plan(7, 6, 0.3);
  const outcome first = run(p, GetParam(), true);
  const outcome second = run(p, GetParam(), true);
  EXPECT_FALSE(first.transcript.empty());
  EXPECT_EQ(first.transcript, second.transcript);
  EXPECT_NE(first.transcript, run(draw_plan(8, 6, 0.3), GetParam(), true).transcript);
}

TEST_P(Simulation, PassesEveryCheck) {
  for (std::uint64_t seed = 1; seed <= 8; ++seed) {
    const plan p = draw_plan(seed, 0, 0.3);
    const outcome got = run(p, GetParam(), false);
    ASSERT_TRUE(got.ok()) << report(minimise(p, GetParam()));
  }
}

INSTANTIATE_TEST_SUITE_P(Of, Simulation, ::testing::Values(membership, whole_nodes));

TEST(WholeNodes, ExchangeMessages) {
  const plan p = draw_plan(3, 5, 0.2);
  cluster_scenario counted;
  world w(p.seed, p.machines,
          [&](environment& env, const boot_info& boot) { return counted.make(env, boot); });
  counted.begin(w, p);
  schedule(p, w);
  w.run_for(p.faults_end + counted.settle_time());
  counted.settled(w);
  w.run_for(counted.calm_time());
  counted.end(w);
  EXPECT_TRUE(counted.violations().empty());
  EXPECT_GT(counted.broadcasts_heard(), 300U);
}

/// Keeps the scenario, so that a test can read its totals.
void run_with(scenario& counted, const plan& p) {
  world w(p.seed, p.machines,
          [&](environment& env, const boot_info& boot) { return counted.make(env, boot); });
  counted.begin(w, p);
  schedule(p, w);
  w.run_for(p.faults_end + counted.settle_time());
  counted.settled(w);
  w.run_for(counted.calm_time());
  counted.end(w);
}

TEST(Handover, MovesSessionsAndEntitiesInARollWithoutLoss) {
  handover_scenario counted;
  run_with(counted, draw_roll(3, 4, 0.2));
  EXPECT_EQ(counted.violations(), std::vector<std::string>{});
  EXPECT_GT(counted.sessions().fetched, 30U);
  EXPECT_GT(counted.sessions().given, 10U);
  EXPECT_GT(counted.sessions().raced, 3U);
  EXPECT_GT(counted.sessions().replayed, 100U);
  EXPECT_GT(counted.entities().kept, 200U);
  EXPECT_GT(counted.entities().moved, 30U);
  EXPECT_GT(counted.entities().large, 0U);
}

TEST(Presence, PassesEveryCheckInARollAndUnderFaults) {
  for (const plan& p : {draw_roll(3, 4, 0.2), draw_plan(2, 3, 0.1)}) {
    presence_scenario counted;
    run_with(counted, p);
    EXPECT_EQ(counted.violations(), std::vector<std::string>{});
    EXPECT_GT(counted.comparisons(), 1000U);
  }
}

TEST(Affinity, PassesEveryCheckWithHandoversRestartsAndConflicts) {
  affinity_scenario counted;
  run_with(counted, draw_handover_plan(2, 0, 0.25));
  EXPECT_EQ(counted.violations(), std::vector<std::string>{});
  EXPECT_GT(counted.totals().voted_keys, 100U);
  EXPECT_GT(counted.totals().handovers, 10U);
  EXPECT_GT(counted.totals().conflicts, 0U);
  EXPECT_GT(counted.totals().returned_keys, 0U);
  EXPECT_GT(counted.totals().comparisons, 1000U);
}

TEST(Handover, PassesEveryCheckUnderFaults) {
  handover_scenario counted;
  run_with(counted, draw_plan(1, 3, 0.1));
  EXPECT_EQ(counted.violations(), std::vector<std::string>{});
  EXPECT_GT(counted.sessions().fetched, 10U);
  EXPECT_GT(counted.entities().done, 100U);
}

TEST(WholeNodes, PassEveryCheckWhileTheChoiceToFilterChanges) {
  cluster_scenario counted;
  run_with(counted, draw_roll(0, 4, 0.5));
  EXPECT_EQ(counted.violations(), std::vector<std::string>{});
  EXPECT_GT(counted.filter_changes(), 50U);
}

/// Four nodes with the default settings, whose links work.
class FaultyLinks : public ::testing::Test {
 protected:
  FaultyLinks() {
    const plan p{.machines = 4, .faults_end = seconds(120), .faults = {}};
    nodes_.begin(world_, p);
    schedule(p, world_);
    world_.run_for(seconds(10));
  }
  ~FaultyLinks() override { EXPECT_EQ(nodes_.violations(), std::vector<std::string>{}); }

  bool works(std::size_t from, std::size_t to) {
    const auto state = nodes_.running(from)->exchange().state_of(nodes_.running(to)->self());
    return state == cluster::link_state::working;
  }
  std::vector<std::size_t> unready() {
    std::vector<std::size_t> machines;
    for (std::size_t i = 0; i < world_.size(); ++i) {
      if (nodes_.running(i)->core().yields() != nullptr) machines.push_back(i);
    }
    return machines;
  }

  cluster_scenario nodes_;
  world world_{0, 4, [this](auto& env, const auto& boot) { return nodes_.make(env, boot); }};
};

TEST_F(FaultyLinks, AForgottenConnectionIsReplacedWithinFiveSeconds) {
  world_.forget_link(0, 1, seconds(1000));
  const time_point limit = world_.now() + seconds(5);
  EXPECT_TRUE(world_.run_until_true(limit, [this] { return !works(0, 1); }));
  EXPECT_TRUE(world_.run_until_true(limit, [this] { return works(0, 1) && works(1, 0); }));
  EXPECT_TRUE(nodes_.gaps().empty());
}

TEST_F(FaultyLinks, OneOfTwoNodesWithoutALinkTurnsUnreadyAndNeitherHasAGap) {
  world_.net().block_links(0, 1, true);
  world_.run_for(seconds(29));
  EXPECT_TRUE(unready().empty());
  EXPECT_TRUE(nodes_.gaps().empty());
  world_.run_for(seconds(6));
  EXPECT_EQ(unready(), std::vector<std::size_t>{1});
  world_.net().block_links(0, 1, false);
  world_.run_for(seconds(10));
  EXPECT_TRUE(unready().empty());
  EXPECT_TRUE(nodes_.gaps().empty());
}

TEST_F(FaultyLinks, ANodeThatStartsInAPartitionCausesAGapAndOneThatFindsTheOthersNone) {
  world_.crash(3);
  world_.run_for(seconds(20));
  world_.boot(3);
  world_.run_for(seconds(10));
  EXPECT_TRUE(nodes_.gaps().empty());
  world_.crash(3);
  world_.net().set_groups({0, 0, 0, 1});
  world_.boot(3);
  world_.run_for(seconds(20));
  world_.net().heal();
  world_.run_for(seconds(30));
  // The others get one gap for its events, and one for what its earlier boot may have held.
  EXPECT_EQ(nodes_.gaps(), (std::map<std::size_t, std::size_t>{{0, 2}, {1, 2}, {2, 2}, {3, 3}}));
}

TEST_F(FaultyLinks, ANodeThatLeavesGivesAGapOnlyToThoseThatLackItsMessages) {
  world_.net().block_links(0, 1, true);
  world_.run_for(seconds(10));
  const auto only_n1_is_owed = [this] {
    const auto owes = [this](std::size_t to) {
      const auto* out = nodes_.running(0)->exchange().outgoing(nodes_.running(to)->self());
      return out->confirmed() != out->end();
    };
    return owes(1) && !owes(2) && !owes(3);
  };
  ASSERT_TRUE(world_.run_until_true(world_.now() + seconds(10), only_n1_is_owed));
  world_.leave(0);
  world_.run_for(seconds(5));
  EXPECT_EQ(nodes_.gaps(), (std::map<std::size_t, std::size_t>{{1, 1}}));
}

TEST_F(FaultyLinks, ANodeThatLeavesWhileItHoldsMessagesCausesAGapBehindThePartition) {
  world_.net().set_groups({0, 0, 0, 1});
  world_.run_for(seconds(15));
  world_.leave(0);
  world_.run_for(seconds(3));
  world_.net().heal();
  world_.run_for(seconds(6));
  EXPECT_EQ(nodes_.gaps(), (std::map<std::size_t, std::size_t>{{3, 1}}));
}

TEST_F(FaultyLinks, OneBadNodeMakesNoOtherUnready) {
  for (const std::size_t other : {1, 2, 3}) world_.net().block_links(0, other, true);
  const std::vector<std::size_t> bad{0};
  const auto another_is_unready = [&] { return !unready().empty() && unready() != bad; };
  EXPECT_FALSE(world_.run_until_true(world_.now() + seconds(60), another_is_unready));
  EXPECT_EQ(unready(), bad);
}

}  // namespace
}  // namespace gossamer::simulation
