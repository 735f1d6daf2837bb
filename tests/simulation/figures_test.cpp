// Small versions of the measurements in docs/internals/membership.md and in README.md.
#include "tests/simulation/figures.hpp"

#include "tests/simulation/scale.hpp"

#include <gtest/gtest.h>

namespace gossamer::simulation {
namespace {

TEST(SimulationFigures, CrashIsKnownInTime) {
  const auto p99 = [](std::size_t nodes, std::size_t trials) {
    return measure_detection(nodes, trials, 0, membership::default_profile()).all_know.p99;
  };
  EXPECT_LE(p99(3, 60), 8);
  EXPECT_LE(p99(5, 60), 9);
  EXPECT_LE(p99(10, 40), 10);
  EXPECT_LE(p99(100, 4), 15);
}

TEST(SimulationFigures, AKilledProcessIsKnownSoonerThanACrashedMachine) {
  const auto known = [](ending how) {
    return measure_detection(10, 40, 0, membership::default_profile(), how).all_know;
  };
  EXPECT_LE(known(ending::process_kill).max, known(ending::machine_crash).p50);
}

TEST(SimulationFigures, JoinIsKnownWithinASecond) {
  EXPECT_LE(measure_join(3, 20, 0).max, 1);
  EXPECT_LE(measure_join(10, 20, 0).max, 1);
}

TEST(SimulationFigures, LossCausesNoDeaths) {
  EXPECT_EQ(measure_false_deaths(3, 0.2, 1, true), 0U);
  EXPECT_EQ(measure_false_deaths(5, 0.2, 0.5, true), 0U);
  EXPECT_EQ(measure_false_deaths(10, 0.2, 0.25, true), 0U);
}

TEST(SimulationFigures, AShortPauseCausesNoDeath) {
  for (const std::size_t nodes : {3, 5, 10}) {
    EXPECT_EQ(measure_pause(nodes, 20, seconds(3), membership::default_profile()).false_deaths, 0U);
  }
}

TEST(SimulationFigures, AfterALongPauseTheNodeReturns) {
  const pause_result r = measure_pause(10, 10, seconds(20), membership::default_profile());
  EXPECT_EQ(r.false_deaths, 90U);
  EXPECT_EQ(r.accused, 0U);
  EXPECT_LE(r.back_alive.max, 2);
}

TEST(SimulationFigures, APartitionHeals) {
  EXPECT_LE(measure_heal(5, 10).max, 30);
}

TEST(SimulationFigures, AnIdleClusterSendsLittle) {
  EXPECT_LE(measure_traffic(30, 0), 4000);
}

node_cost cost_of(std::size_t nodes, const scale_load& load) {
  // Each presence join ends the oldest membership. With fewer members, some would come and go
  // within one round, and other nodes need not list those.
  scale_cluster all(nodes, 200, 50);
  return all.run(load, seconds(3)) - all.idle();
}

TEST(SimulationScale, ANotificationIsOneMessageAtAnySize) {
  for (const std::size_t nodes : {3, 24}) {
    EXPECT_NEAR(cost_of(nodes, {.notifications = 100}).messages, 100, 5);
  }
}

double writes_per_operation(const scale_load& load) {
  scale_cluster all(12, 200, 10);
  const auto rate = static_cast<double>(load.connects + load.moves + load.notifications);
  return (all.run(load, seconds(9)) - all.idle()).writes / rate;
}

// The twelve nodes together take 48 connects, 24 recoveries or 1,200 emits a second.
TEST(SimulationScale, AConnectTakesNoWriteWhileNobodyBroadcasts) {
  EXPECT_LE(writes_per_operation({.connects = 4}), 0.5);
}

TEST(SimulationScale, AConnectTakesAboutTwoWritesForEachPeerThatFilters) {
  scale_cluster all(12, 200, 10);
  const node_cost events = all.run({.notifications = 100}, seconds(9));
  EXPECT_LE((all.run({.connects = 4, .notifications = 100}, seconds(9)) - events).writes / 4, 25);
}

TEST(SimulationScale, AnIdleLinkTakesOneWriteInThreeSeconds) {
  // Gossip adds a ping and its ack each second.
  EXPECT_LE(scale_cluster(25, 200, 10).idle().writes, 24 / 3 + 2.5);
}

TEST(SimulationScale, ARecoveryTakesAtMostSixtyWritesOnTwelveNodes) {
  EXPECT_LE(writes_per_operation({.moves = 2}), 60);
}

TEST(SimulationScale, AnEmitTakesOneWriteAndAShareOfItsCredit) {
  // A node that emits also sends each of its 11 peers a heartbeat each second.
  EXPECT_LE(scale_cluster(12, 200, 10).run({.notifications = 100}, seconds(9)).writes, 160 + 11);
}

TEST(SimulationScale, OperationsShareTheWritesOfARound) {
  // Without rounds, each of the 270 operations would take two writes for each of the 15 peers.
  EXPECT_LE(cost_of(16, {.connects = 200, .moves = 20, .presence_joins = 50}).writes, 15 * 100);
}

TEST(SimulationScale, CountsAreTheSameInEachRun) {
  const scale_load load{.connects = 10, .moves = 2, .presence_joins = 5, .notifications = 50};
  const node_cost difference = cost_of(12, load) - cost_of(12, load);
  EXPECT_EQ(difference.messages, 0);
  EXPECT_EQ(difference.writes, 0);
  EXPECT_EQ(difference.sent_bytes, 0);
}

TEST(SimulationScale, FailsIfOperationsDoNotComplete) {
  for (const scale_load& load :
       {scale_load{.connects = 9}, {.moves = 9}, {.presence_joins = 9}, {.notifications = 9}}) {
    scale_cluster all(3, 200, 10);
    all.sim().net().block_links(0, 1, true);
    EXPECT_THROW((void)all.run(load, seconds(1)), std::runtime_error);
  }
}

}  // namespace
}  // namespace gossamer::simulation
