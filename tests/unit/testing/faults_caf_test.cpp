// The test kit crashes, freezes and partitions its nodes. The cases assert only what holds on the
// side with more than half of the nodes.
#include "tests/unit/testing/asking_caf.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <gossamer/entities.hpp>
#include <map>

namespace gossamer::testing::faults {

using namespace std::chrono_literals;

struct tally {
  int count = 0;
};
BOOST_DESCRIBE_STRUCT(tally, (), (count))
constexpr gossamer::event<int()> count_up{"count up"};

// NOLINTNEXTLINE(readability-identifier-naming): it names the suite
struct TestFaults : ::testing::Test {
  // A stop would wait in real time for the nodes that a case has left missing.
  void TearDown() override {
    for (const auto& [name, io] : nodes) io->crash();
  }
  server& add(const std::string& name) {
    options settings;
    settings.cluster.listen = "memory";
    settings.cluster.name = name;
    settings.log = logger::none();
    server& io = *(nodes[name] = std::make_unique<server>(all, settings));
    const auto tallies = io.entities<tally>("tally");
    tallies.on(count_up, [](tally& state) { return ++state.count; });
    io.on("count", [tallies](int keys, int times) -> task<int> {
      int sum = 0;
      for (int i = 0; i < keys * times; ++i)
        sum += (co_await tallies.call(std::to_string(i % keys), count_up)).value();
      co_return sum;
    });
    io.sockets().on_disconnect([this](socket, disconnect_reason) { ++disconnect_count; });
    io.cluster().singleton("one", [this, &io, name] {
      return io.system().spawn<supervision::noting_actor>(name, &notes);
    });
    all.run();
    return io;
  }
  /// Counts 20 entities up, and returns the sum of their answers.
  static int count_all(server& io) { return io.connect().ask<int>("count", 20, 1); }
  static std::string singleton_of(server& io) {
    return supervision::ask(io, io.cluster().singleton("one"), "who");
  }
  static member_state state_of(const std::string& name, server& observer) {
    const auto members = observer.cluster().members();
    return std::ranges::find(members, name, &member::name)->state;
  }

  supervision::lines notes;
  int disconnect_count = 0;
  world all;
  std::map<std::string, std::unique_ptr<server>> nodes;
  server& a = add("a");
  server& b = add("b");
  server& c = add("c");
};

TEST_F(TestFaults, ACrashRunsNoCodeAndLosesNoCopiedCall) {
  const client ada = a.connect();
  EXPECT_EQ(count_all(b), 20);
  a.crash();
  EXPECT_EQ(ada.disconnect_reason(), "transport close");
  EXPECT_THROW((void)a.connect(), std::logic_error);
  EXPECT_THROW(all.partition({a}), std::logic_error);
  nodes.erase("a");
  all.advance(15s);
  EXPECT_EQ(state_of("a", b), member_state::down);
  EXPECT_EQ(count_all(c), 40);
  EXPECT_THAT(singleton_of(b), ::testing::AnyOf("b", "c"));
  EXPECT_THAT(notes, ::testing::Not(::testing::Contains("a ends")));
  EXPECT_EQ(disconnect_count, 0);
}

TEST_F(TestFaults, ACrashedNodeRestartsUnderItsName) {
  EXPECT_EQ(count_all(b), 20);
  a.crash();
  server& again = add("a");
  all.advance(15s);
  EXPECT_EQ(state_of("a", b), member_state::up);
  EXPECT_EQ(count_all(again), 40);
}

TEST_F(TestFaults, AFrozenNodeGetsItsEventsLater) {
  client ada = a.connect();
  a.freeze();
  const auto answer = ada.emit_with_ack("count", 1, 1);
  (void)b.emit("news", 1);
  all.advance(500ms);
  EXPECT_FALSE(answer.arrived());
  EXPECT_EQ(ada.waiting(), 0U);
  a.thaw();
  EXPECT_EQ(ada.expect("news").get<int>(), 1);
  EXPECT_EQ(answer.get<int>(), 1);
}

TEST_F(TestFaults, TheOthersGoOnWithoutAFrozenNode) {
  EXPECT_EQ(count_all(b), 20);
  a.freeze();
  all.advance(20s);
  EXPECT_EQ(state_of("a", b), member_state::down);
  EXPECT_EQ(count_all(b), 40);
  EXPECT_THAT(singleton_of(b), ::testing::AnyOf("b", "c"));
  a.thaw();
  all.advance(20s);
  EXPECT_EQ(state_of("a", b), member_state::up);
  EXPECT_EQ(count_all(a), 60);
}

TEST_F(TestFaults, APartitionHoldsEventsUntilItHeals) {
  client ada = a.connect();
  client cy = c.connect();
  int number = 0;
  for (const auto length : {100ms, 4'000ms, 15'000ms}) {
    all.partition({a});
    (void)b.emit("news", ++number);
    all.advance(length);
    EXPECT_EQ(cy.expect("news").get<int>(), number);
    EXPECT_EQ(ada.waiting(), 0U);
    all.heal();
    all.advance(15s);
    EXPECT_EQ(ada.expect("news").get<int>(), number);
    EXPECT_EQ(ada.waiting(), 0U);
  }
}

TEST_F(TestFaults, TheLargerSideOfAPartitionGoesOn) {
  EXPECT_EQ(count_all(b), 20);
  all.partition({b, c});
  all.advance(20s);
  EXPECT_EQ(state_of("a", b), member_state::down);
  EXPECT_EQ(state_of("c", b), member_state::up);
  EXPECT_EQ(count_all(c), 40);
  all.heal();
  all.advance(30s);
  EXPECT_EQ(state_of("a", b), member_state::up);
  EXPECT_EQ(count_all(a), 60);
}

TEST_F(TestFaults, AWorldEndsInTheMiddleOfItsFaults) {
  EXPECT_EQ(count_all(b), 20);
  b.freeze();
  all.partition({c});
  all.advance(20s);
  nodes.clear();
  EXPECT_THAT(notes, ::testing::Contains("a ends"));
}

TEST_F(TestFaults, AHandlerAwaitsAThousandCallsAtOneTime) {
  EXPECT_EQ(a.connect().ask<int>("count", 20, 50), 20 * (50 * 51 / 2));
}

}  // namespace gossamer::testing::faults
