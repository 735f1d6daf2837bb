#include "gateway/program/supervisor/fleet.hpp"

#include "gateway/program/supervisor/launch_plan.hpp"
#include "gateway/program/supervisor/screen.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <csignal>
#include <fstream>
#include <sys/stat.h>

namespace gossamer::supervisor {
namespace {

using kind = command::kind;
using testing::ElementsAre;
using testing::HasSubstr;
using testing::IsEmpty;
using testing::StartsWith;

constexpr exit_status killed{0, SIGKILL};

/// Carries out orders as a supervisor would, with processes that do what the test says.
class fleet_of_three : public testing::Test {
 protected:
  explicit fleet_of_three(settings how = {{"a", "b", "c"}}) : core(std::move(how)) {}

  void take(const command_list& what) {
    for (const command& one : what.commands) {
      constexpr std::array<const char*, 4> words{"start ", "terminate ", "kill ", "check "};
      done.push_back(words.at(static_cast<std::size_t>(one.action)) +
                     core.nodes()[one.process % 3].name + (one.process < 3 ? "" : "'") +
                     (one.is_beside ? " beside" : ""));
    }
    for (const line& one : what.log_lines) said += one.text + "\n";
    wake = what.wake;
    has_released_port |= what.releases_port;
    if (what.exit_code) exit_code = what.exit_code;
  }
  void begin() {
    take(core.begin(now));
    for (std::size_t i = 0; i < 3; ++i) ready(i);
    (void)orders_so_far();
  }
  void ready(std::size_t node, int members = 3) {
    take(core.on_notice(node, "READY=1\nX_GOSSAMER=7 2 " + std::to_string(members) + "\n", now));
  }
  void see(std::size_t node, int members) {
    take(core.on_notice(node, "X_GOSSAMER=7 2 " + std::to_string(members) + "\n", now));
  }
  void end(std::size_t node, exit_status how = {}) { take(core.on_exit(node, how, now)); }
  /// Ticks when it asks for that. The nodes that are up say so each second.
  void pass(duration time) {
    const auto until = now + time;
    while (now < until) {
      now = std::min({until, std::max(wake, now + milliseconds(1)), now + seconds(1)});
      for (std::size_t i = 0; i < 3; ++i) {
        if (i != silent && core.nodes()[i].state == phase::up) {
          take(core.on_notice(i, "WATCHDOG=1\n", now));
        }
      }
      take(core.tick(now));
    }
  }
  std::vector<std::string> orders_so_far() { return std::exchange(done, {}); }
  phase state(std::size_t node) { return core.nodes()[node].state; }

  supervision core;
  time_point now{std::chrono::hours(1)};
  time_point wake{};
  std::vector<std::string> done;
  std::string said;
  std::optional<int> exit_code;
  std::size_t silent = 99;
  bool has_released_port = false;
};
using Fleet = fleet_of_three;

TEST_F(Fleet, StartsAllNodesAndSaysWhenTheyAreUp) {
  take(core.begin(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("start a", "start b", "start c"));
  ready(0);
  ready(2);
  EXPECT_FALSE(core.has_been_whole());
  ready(1);
  EXPECT_TRUE(core.has_been_whole());
  EXPECT_EQ(core.nodes()[1].clients, 7U);
  EXPECT_EQ(core.nodes()[1].members, 3U);
}

TEST_F(Fleet, WaitsForANodeForAsLongAsItsCopiesArrive) {
  take(core.begin(now));
  ready(0);
  ready(1);
  for (int i = 0; i < 10; ++i) {
    take(core.on_notice(2, "EXTEND_TIMEOUT_USEC=30000000\n", now));
    pass(seconds(20));
  }
  EXPECT_EQ(state(2), phase::starting);
  pass(seconds(11));
  EXPECT_THAT(said, HasSubstr("c is not ready"));
}

TEST_F(Fleet, EndsARollAtANodeThatLosesLastCopies) {
  begin();
  take(core.roll(now));
  take(core.on_notice(0, "X_GOSSAMER_LOST=1\n", now));
  end(0, {exit_status::lost_copies});
  ready(0);
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "start a"));
  EXPECT_THAT(said, HasSubstr("the roll stops: a has lost last copies"));
}

struct CheckingFleet : fleet_of_three {
  CheckingFleet() : fleet_of_three({.names = {"a", "b", "c"}, .checks_program = true}) {}
};

TEST_F(CheckingFleet, StopsNoNodeBeforeTheLatestProgramHasPassedItsCheck) {
  begin();
  take(core.roll(now));
  take(core.on_checked("a typo", now));
  EXPECT_THAT(orders_so_far(), ElementsAre("check a"));
  EXPECT_THAT(said, HasSubstr("no node is replaced, because the program cannot start: a typo"));
  take(core.roll(now));
  take(core.roll(now));
  take(core.on_checked(std::nullopt, now));
  EXPECT_THAT(orders_so_far(), ElementsAre("check a", "check a"));
  take(core.on_checked(std::nullopt, now));
  pass(seconds(2));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a"));
}

TEST_F(Fleet, EndsAllIfOneCannotStart) {
  take(core.begin(now));
  ready(0);
  (void)orders_so_far();
  end(1, {2, 0});
  EXPECT_THAT(said, HasSubstr("b ended before all nodes were ready (exit code 2)"));
  EXPECT_THAT(said, ::testing::Not(HasSubstr("launched")));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "terminate c"));
  EXPECT_FALSE(exit_code);
  end(0);
  end(2);
  EXPECT_EQ(exit_code, 1);
}

TEST_F(Fleet, AsksForLaunchedIfAProgramEndsWithoutAnError) {
  take(core.begin(now));
  end(1);
  EXPECT_THAT(
      said,
      HasSubstr(
          "b ended before all nodes were ready (exit code 0). If it is your own program: does it "
          "call gossamer::launched(how, where)"));
}

TEST_F(Fleet, EndsAllIfOneIsNeverReady) {
  take(core.begin(now));
  ready(0);
  ready(1);
  pass(seconds(7));
  EXPECT_THAT(said, ::testing::Not(HasSubstr("launched")));
  pass(seconds(2));
  EXPECT_THAT(
      said,
      HasSubstr("c has not said yet that it is ready. If it is your own program: does it call"));
  pass(seconds(50));
  EXPECT_THAT(said, testing::Not(HasSubstr("c is not ready")));
  pass(seconds(2));
  EXPECT_THAT(said, HasSubstr("c is not ready after 60 s. If it is your own program: does it call "
                              "gossamer::launched(how, where)"));
}

TEST_F(Fleet, StartsANodeAgainSoonAfterItsDeath) {
  begin();
  end(1, killed);
  EXPECT_THAT(said, HasSubstr("b has ended (signal 9, Killed)"));
  EXPECT_THAT(orders_so_far(), IsEmpty());
  pass(supervision::first_pause);
  EXPECT_THAT(orders_so_far(), ElementsAre("start b"));
  EXPECT_EQ(core.nodes()[1].restarts, 1U);
}

TEST_F(Fleet, WaitsLongerEachTimeAndGivesUpAfterTenDeathsInAMinute) {
  begin();
  std::vector<duration> pauses;
  for (int i = 0; state(1) != phase::given_up; ++i) {
    ASSERT_LT(i, 20);
    end(1, {3, 0});
    const auto died = now;
    while (state(1) == phase::waiting) pass(milliseconds(100));
    pauses.push_back(now - died);
  }
  EXPECT_THAT(pauses, ElementsAre(milliseconds(100), milliseconds(200), milliseconds(400),
                                  milliseconds(800), milliseconds(1600), milliseconds(3200),
                                  milliseconds(6400), seconds(10), seconds(10), duration::zero()));
  EXPECT_THAT(said, HasSubstr("b has ended 10 times in a minute, at last with exit code 3"));
  EXPECT_FALSE(exit_code);  // the others serve
  // A roll begins with it, so that a broken program costs no node that works.
  (void)orders_so_far();
  take(core.roll(now));
  see(0, 2);
  see(2, 2);
  EXPECT_THAT(orders_so_far(), ElementsAre("start b"));
  end(1, {3, 0});
  EXPECT_FALSE(core.is_rolling());
  EXPECT_THAT(orders_so_far(), IsEmpty());
}

TEST_F(Fleet, ForgetsThePauseOfANodeThatWasReady) {
  begin();
  for (int i = 0; i < 9; ++i) {
    end(1, killed);
    pass(supervision::first_pause);
    ASSERT_EQ(state(1), phase::starting) << i;
    ready(1);
  }
}

TEST_F(Fleet, EndsWhenAllNodesAreGivenUp) {
  begin();
  for (int i = 0; i < 30 && !exit_code; ++i) {
    for (std::size_t node = 0; node < 3; ++node) {
      if (state(node) != phase::given_up) end(node, {1, 0});
    }
    pass(supervision::longest_pause / 2);
    pass(supervision::longest_pause / 2);
    if (i < 8) now -= supervision::longest_pause - milliseconds(10);  // ten deaths in a minute
  }
  EXPECT_EQ(exit_code, 1);
}

TEST_F(Fleet, ReplacesOneNodeAfterTheOther) {
  begin();
  take(core.roll(now));
  for (std::size_t node = 0; node < 3; ++node) {
    const auto name = core.nodes()[node].name;
    EXPECT_THAT(orders_so_far(), ElementsAre("terminate " + name));
    end(node);
    EXPECT_THAT(orders_so_far(), ElementsAre("start " + name));
    pass(seconds(1));
    ready(node, 2);  // it has found one other
    EXPECT_THAT(orders_so_far(), IsEmpty());
    EXPECT_TRUE(core.is_rolling());
    see(node, 3);
  }
  EXPECT_FALSE(core.is_rolling());
  EXPECT_THAT(said, HasSubstr("all nodes were replaced in 3 s"));
}

TEST_F(Fleet, KeepsThePortUntilAllNodesStop) {
  begin();
  for (std::size_t i = 0; i < 3; ++i) see(i, 9);
  take(core.roll(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a"));
  EXPECT_FALSE(has_released_port);
  take(core.stop(now));
  EXPECT_TRUE(has_released_port);
}

TEST(OnlyNode, ReleasesThePortInARollOnlyIfAnotherHostServes) {
  for (const int members : {1, 2}) {
    supervision core({.names = {"a"}, .may_run_beside = false});
    const time_point now{std::chrono::hours(1)};
    (void)core.begin(now);
    (void)core.on_notice(0, "READY=1\nX_GOSSAMER=0 0 " + std::to_string(members), now);
    const command_list decisions = core.roll(now);
    ASSERT_EQ(decisions.commands.size(), 1U);
    EXPECT_EQ(decisions.commands.front().action, kind::terminate);
    EXPECT_EQ(decisions.releases_port, members == 2);
  }
}

TEST_F(Fleet, ReplacesAllNodesAgainIfAskedMeanwhile) {
  begin();
  take(core.roll(now));
  end(0);
  take(core.roll(now));  // the program has changed again
  take(core.roll(now));
  std::size_t starts = 1;
  for (int i = 0; core.is_rolling(); ++i) {
    ASSERT_LT(i, 20);
    for (std::size_t node = 0; node < 3; ++node) {
      if (state(node) == phase::leaving) end(node), ++starts;
      if (state(node) == phase::starting) ready(node);
    }
  }
  EXPECT_EQ(starts, 6U);
  EXPECT_EQ(said.find("all nodes were replaced"), said.rfind("all nodes were replaced"));
}

TEST_F(Fleet, DoesNotTellANodeTwiceToEnd) {
  begin();
  take(core.roll(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a"));
  take(core.stop(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate b", "terminate c"));
}

TEST_F(Fleet, StopsARollAtTheNodeThatDoesNotComeBack) {
  begin();
  take(core.roll(now));
  end(0);
  (void)orders_so_far();
  end(0, {1, 0});
  EXPECT_THAT(said, HasSubstr("the roll stops: a does not come back"));
  EXPECT_FALSE(core.is_rolling());
  pass(seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("start a"));  // as after any death
}

TEST_F(Fleet, StopsARollIfTheNodesDoNotAgree) {
  begin();
  take(core.roll(now));
  end(0);
  ready(0, 1);
  pass(std::chrono::minutes(2));
  EXPECT_THAT(said, HasSubstr("the roll stops: a sees 1 of 3 nodes"));
  EXPECT_EQ(state(1), phase::up);
}

TEST_F(Fleet, RefusesARollBeforeAllWereReady) {
  take(core.begin(now));
  take(core.roll(now));
  EXPECT_FALSE(core.is_rolling());
  EXPECT_THAT(said, HasSubstr("still starting"));
}

TEST_F(Fleet, KillsWhoDoesNotLeaveInTime) {
  begin();
  take(core.stop(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "terminate b", "terminate c"));
  end(0);
  end(2);
  pass(seconds(29));
  EXPECT_THAT(orders_so_far(), IsEmpty());
  pass(seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("kill b"));
  end(1, killed);
  EXPECT_EQ(exit_code, 0);
}

TEST_F(Fleet, KillsAtTheSecondRequest) {
  begin();
  take(core.stop(now));
  end(0);
  (void)orders_so_far();
  take(core.stop(now));  // of `timeout`, which tells the process and its group
  EXPECT_THAT(said, testing::Not(HasSubstr("second signal")));
  now += seconds(1);
  take(core.stop(now));
  EXPECT_THAT(orders_so_far(), ElementsAre("kill b", "kill c"));
}

TEST_F(Fleet, DoesNotStartAgainWhatDiedBeforeTheStop) {
  begin();
  end(1, killed);
  take(core.stop(now));
  end(0);
  end(2);
  EXPECT_EQ(exit_code, 0);
  pass(seconds(20));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "terminate c"));
}

TEST_F(Fleet, KillsANodeThatIsSilent) {
  begin();
  pass(seconds(60));
  EXPECT_THAT(orders_so_far(), IsEmpty());
  silent = 1;
  pass(seconds(31));
  EXPECT_THAT(orders_so_far(), ElementsAre("kill b"));
  EXPECT_THAT(said, HasSubstr("b hangs: it has sent no heartbeat for 30 s"));
}

TEST_F(Fleet, ReplacesAHungNodeBeforeItRollsTheOthers) {
  begin();
  silent = 2;
  pass(seconds(2));
  take(core.roll(now));
  pass(supervision::watchdog_before_roll + seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("kill c"));
  end(2, killed);
  pass(seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("start c"));
  ready(2);
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a"));
}

TEST_F(Fleet, ReplacesAHungNodeBeforeARollThatHasWaited) {
  begin();
  take(core.roll(now));
  take(core.roll(now));
  silent = 1;
  for (std::size_t node = 0; node < 3; ++node) {
    end(node);
    (void)orders_so_far();
    pass(seconds(1));
    ready(node);
  }
  pass(supervision::watchdog_before_roll + seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("kill b"));
}

TEST_F(Fleet, RepeatsWhyANodeIsNotReady) {
  take(core.begin(now));
  take(core.on_notice(0, "STATUS=0 clients, 0 rooms; not ready: too few members\n", now));
  pass(supervision::slow_start);
  EXPECT_THAT(said, HasSubstr("a has not said yet that it is ready. It says: too few members\n"));
}

TEST_F(Fleet, KillsANodeThatSendsOnlyItsNumbers) {
  begin();
  silent = 1;
  for (int second = 0; second < 32; ++second) {
    see(1, 3);
    pass(seconds(1));
  }
  EXPECT_THAT(orders_so_far(), ElementsAre("kill b"));
}

TEST_F(Fleet, KillsNobodyAfterItWasPausedItself) {
  begin();
  pass(seconds(1));
  now += std::chrono::hours(2);
  take(core.tick(now));
  EXPECT_THAT(orders_so_far(), IsEmpty());
}

// -- what is started ------------------------------------------------------------------------------

std::string value_in(const std::vector<variable>& all, std::string_view name) {
  for (const variable& one : all) {
    if (one.name == name) return one.value;
  }
  return "(none)";
}

/// Its second processes, 3 to 5, are written a', b' and c'.
class fleet_with_spare_ports : public fleet_of_three {
 protected:
  fleet_with_spare_ports()
      : fleet_of_three({.names = {"a", "b", "c"}, .watchdog = {}, .has_spare_ports = true}) {
    begin();
    take(core.roll(now));
  }
};
using FleetWithSparePorts = fleet_with_spare_ports;

TEST_F(FleetWithSparePorts, DrainsAllOldNodesWhenAllReplacementsSeeEachOther) {
  EXPECT_THAT(orders_so_far(),
              ElementsAre("start a' beside", "start b' beside", "start c' beside"));
  ready(3, 6);
  ready(4, 6);
  ready(5, 5);
  EXPECT_THAT(orders_so_far(), IsEmpty());
  see(5, 6);
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "terminate b", "terminate c"));
  EXPECT_EQ(core.nodes()[1].process, 4U);
  EXPECT_EQ(core.nodes()[1].restarts, 1U);
  take(core.roll(now));
  end(0);
  end(1);
  EXPECT_THAT(orders_so_far(), IsEmpty());
  end(2);
  EXPECT_THAT(orders_so_far(), ElementsAre("start a beside", "start b beside", "start c beside"));
}

TEST_F(FleetWithSparePorts, AcceptsAReplacementBelowTheMinimumOnlyIfItsNodeDoesNotServeEither) {
  const auto lack_members = [this](std::initializer_list<std::size_t> processes) {
    for (const std::size_t process : processes) {
      take(core.on_notice(
          process, "X_GOSSAMER=0 0 6\nSTATUS=0 clients; not ready: cluster_members_min\n", now));
    }
  };
  (void)orders_so_far();
  lack_members({3, 4, 5});
  EXPECT_THAT(orders_so_far(), IsEmpty());
  end(2, killed);
  lack_members({0, 1, 3, 4, 5});
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a", "terminate b"));
}

TEST_F(FleetWithSparePorts, RestartsANewNodeAtItsOwnAddressOnceTheOldOneHasGone) {
  for (std::size_t i = 3; i < 6; ++i) ready(i, 6);
  end(0);
  (void)orders_so_far();
  end(3, killed);
  end(4, killed);
  pass(seconds(1));
  EXPECT_THAT(orders_so_far(), ElementsAre("start a'", "start b' beside"));
}

TEST_F(FleetWithSparePorts, RollsInPlaceIfAReplacementCannotRun) {
  (void)orders_so_far();
  end(4, {1, 0});
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a'", "terminate c'"));
  end(3);
  end(5);
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a"));
  end(0);
  EXPECT_THAT(orders_so_far(), ElementsAre("start a"));
  EXPECT_THAT(said, HasSubstr("the replacement of b has ended (exit code 1)"));
}

TEST_F(FleetWithSparePorts, KeepsTheOldNodesIfTheConfigurationIsBad) {
  (void)orders_so_far();
  end(4, {exit_status::bad_configuration, 0});
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a'", "terminate c'"));
  end(3);
  end(5, {exit_status::bad_configuration, 0});
  EXPECT_THAT(said, HasSubstr("the roll stops: the replacement of b cannot start (exit code 2)"));
  EXPECT_THAT(orders_so_far(), IsEmpty());
  EXPECT_FALSE(core.is_rolling());
}

TEST_F(FleetWithSparePorts, KeepsTheOldNodesIfAReplacementIsNeverReady) {
  (void)orders_so_far();
  ready(3, 5);
  ready(4, 5);
  pass(seconds(61));
  EXPECT_THAT(orders_so_far(), ElementsAre("terminate a'", "terminate b'", "terminate c'"));
  for (std::size_t i = 3; i < 6; ++i) end(i);
  EXPECT_THAT(said, HasSubstr("the roll stops: the replacement of c is starting"));
  EXPECT_THAT(orders_so_far(), IsEmpty());
  EXPECT_FALSE(core.is_rolling());
}

TEST_F(FleetWithSparePorts, EndsWhenBothProcessesOfEachNodeHave) {
  take(core.stop(now));
  for (std::size_t i = 0; i < 5; ++i) end(i);
  EXPECT_EQ(exit_code, std::nullopt);
  end(5);
  EXPECT_EQ(exit_code, 0);
}

/// What a supervisor of one node does in a roll whose replacement ends so, or else becomes ready.
std::string roll_of_only_node(settings how, int members, std::optional<exit_status> replacement) {
  how.names = {"a"};
  supervision core(std::move(how));
  const time_point now{};
  std::string done;
  const auto take = [&done](const command_list& what) {
    for (const command& one : what.commands) {
      done += one.action == command::kind::start ? " start" : " end";
      done += one.process == 0 ? " a" : " a'";
    }
  };
  (void)core.begin(now);
  (void)core.on_notice(0, "READY=1\nX_GOSSAMER=0 0 " + std::to_string(members), now);
  take(core.roll(now));
  if (done != " start a'") return done;
  if (!replacement) take(core.on_notice(1, "READY=1\nX_GOSSAMER=0 0 2", now));
  take(core.on_exit(1, replacement.value_or(exit_status()), now));
  return done;
}

TEST(FleetOfOne, KeepsItsNodeIfTheProgramIsBroken) {
  for (const exit_status broken : {exit_status{1, 0}, exit_status{0, SIGSEGV}, exit_status{0, 0}}) {
    EXPECT_EQ(roll_of_only_node({.names = {}, .has_spare_ports = true}, 1, broken), " start a'");
    EXPECT_EQ(roll_of_only_node({.names = {}, .has_spare_ports = true}, 3, broken), " start a'");
    EXPECT_EQ(roll_of_only_node({}, 1, broken), " start a'");
  }
}

TEST(FleetOfOne, RollsInPlaceAfterATrialOrIfOthersServeOrIfItIsToldTo) {
  EXPECT_EQ(roll_of_only_node({}, 1, std::nullopt), " start a' end a' end a");
  EXPECT_EQ(roll_of_only_node({}, 2, std::nullopt), " end a");
  EXPECT_EQ(roll_of_only_node({.names = {}, .may_run_beside = false}, 1, std::nullopt), " end a");
}

TEST(LaunchPlan, TwoClustersGetOtherPorts) {
  std::string folder = ::testing::TempDir() + "reserved-XXXXXX";
  ASSERT_NE(::mkdtemp(folder.data()), nullptr);
  const auto ports_of = [](const config::checked<std::vector<std::uint16_t>>& found) {
    return std::get<std::vector<std::uint16_t>>(found);
  };
  std::optional<reservations> one(folder);
  const auto its = ports_of(free_ports("127.0.0.1", 21'000, 2, false, &*one));
  {
    ASSERT_EQ(::rmdir(folder.c_str()), 0) << "as a cleaner does";
    reservations other(folder + "/");
    const auto others = ports_of(free_ports("127.0.0.1", 21'000, 2, false, &other));
    EXPECT_GT(others.front(), its.back()) << "although nobody has bound them yet";
    EXPECT_TRUE(std::holds_alternative<config::problem>(
        free_ports("127.0.0.1", its.front(), 1, true, &other)));
  }
  one.reset();  // as when the process ends
  reservations later(folder);
  EXPECT_EQ(ports_of(free_ports("127.0.0.1", its.front(), 2, false, &later)), its);
}

TEST(LaunchPlan, GivesEachNodeItsNameItsPortsAndTheOthers) {
  launch_options how;
  how.name = "node";
  how.cluster_host = "10.0.0.5";
  how.join = {"10.0.0.6"};
  how.secret_file = "/etc/secret";
  how.node_ports = 3001;
  const auto all = environment_of(how, {{7001, 7002, 7003}, {9001, 9002, 9003}}, 1, "/run/x");
  EXPECT_EQ(value_in(all, "GOSSAMER_CLUSTER_NAME"), "node2@10.0.0.5:7002");
  EXPECT_EQ(value_in(all, "GOSSAMER_INTERNAL_MEMORY_SHARES"), "3");
  EXPECT_EQ(value_in(all, "GOSSAMER_CLUSTER_LISTEN"), "10.0.0.5:7002");
  EXPECT_EQ(value_in(all, "GOSSAMER_CLUSTER_JOIN"), "10.0.0.6,10.0.0.5:7001,10.0.0.5:7003");
  EXPECT_EQ(value_in(all, "GOSSAMER_CLUSTER_SECRET_FILE"), "/etc/secret");
  EXPECT_EQ(value_in(all, "GOSSAMER_OPS_LISTEN"), "127.0.0.1:9002");
  EXPECT_EQ(value_in(all, "GOSSAMER_LISTEN"), "[::]:3002");
}

TEST(LaunchPlan, TellsHostsWithOneOuterAddressApartByTheirOtherInterfaces) {
  const auto suffix_with = [](const char* name, std::uint32_t ip) {
    const auto outer = membership::address::v4(0x0a00020f, 0);
    return name_suffix_of({.interfaces = {{"eth0", outer}, {name, membership::address::v4(ip, 0)}}},
                          outer);
  };
  EXPECT_NE(suffix_with("eth1", 0x0a070001), suffix_with("eth1", 0x0a070002));
  EXPECT_EQ(suffix_with("eth0", 0x0a070001), "");
  EXPECT_EQ(suffix_with("lo", 0x7f000001), "");
}

TEST(LaunchPlan, FindsFreePorts) {
  const auto two = free_ports("127.0.0.1", 20'000, 2, false, nullptr);
  const auto* ports = std::get_if<std::vector<std::uint16_t>>(&two);
  ASSERT_TRUE(ports != nullptr && ports->size() == 2);
  const auto wrong = free_ports("192.0.2.1", 20'000, 1, false, nullptr);
  EXPECT_THAT(std::get<config::problem>(wrong).text, StartsWith("192.0.2.1:20000 cannot be used"));
}

TEST(LaunchPlan, RefusesASecretFileThatOthersCanRead) {
  const auto path = testing::TempDir() + "gossamer-secret-" + std::to_string(::getpid());
  std::ofstream(path) << "the secret of a cluster";
  ASSERT_EQ(::chmod(path.c_str(), 0440), 0);
  EXPECT_FALSE(check_secret_file(path));
  ASSERT_EQ(::chmod(path.c_str(), 0644), 0);
  EXPECT_THAT(check_secret_file(path).value().text, HasSubstr("others may use it: chmod 600"));
  ::unlink(path.c_str());
}

TEST(Screen, ShowsTheNodesInColumns) {
  const time_point now{std::chrono::hours(5)};
  const std::vector<node> all{{"node1", phase::up, now - seconds(5), 0, 0, 12, 4, 3},
                              {"node10", phase::given_up, now - std::chrono::hours(3), 9}};
  EXPECT_THAT(
      status_lines(all, std::vector{123, 0}, now),
      ElementsAre("node1   up        pid 123     12 clients  4 rooms  3 members  5 s  0 restarts",
                  "node10  given up  no process  0 clients   0 rooms  0 members  3 h  9 restarts"));
}

}  // namespace
}  // namespace gossamer::supervisor
