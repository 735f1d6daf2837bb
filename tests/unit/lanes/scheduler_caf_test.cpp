// How lanes share their time with ordinary actors, and what they say about these actors' faults.
#include "runtime/lanes/scheduler_caf.hpp"

#include "tests/unit/lanes/actors_fixture_caf.hpp"

#include <caf/actor_ostream.hpp>
#include <caf/attach_stream_sink.hpp>
#include <caf/attach_stream_source.hpp>
#include <caf/scoped_actor.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <mutex>
#include <set>
#include <thread>

namespace gossamer {
namespace {

using ::testing::HasSubstr;
using ::testing::Not;
using namespace std::chrono_literals;

void compute_for(duration span) {
  for (const time_point end = clock::now() + span; clock::now() < end;) {
  }
}

/// Gives an actor a backlog of `count` messages that each exceed the budget of a turn.
void spawn_busy(testing::runtime_of& run, std::atomic<int>& handled_count, int count) {
  testing::spawn_plain(run, [&handled_count, count](caf::event_based_actor* self) {
    for (int i = 0; i < count; ++i) self->send(self, i);
    return caf::behavior{[&handled_count](int) {
      compute_for(lane::actor_budget);
      ++handled_count;
    }};
  });
}

TEST(ActorBudget, LetsDeliveriesRunAfterEachLongMessage) {
  constexpr int count = 200;
  std::atomic<int> handled_count{0};
  std::promise<int> longest_run;
  testing::runtime_of run(1);
  // Each delivery posts the next one, so there is one in each turn.
  std::function<void(int, int)> watch = [&](int before, int longest) {
    longest = std::max(longest, handled_count - before);
    if (handled_count == count) return longest_run.set_value(longest);
    (void)run[0].post([&watch, now = handled_count.load(), longest] { watch(now, longest); });
  };
  ASSERT_EQ(run[0].post([&] { watch(0, 0); }), post_result::accepted);
  spawn_busy(run, handled_count, count);
  EXPECT_EQ(longest_run.get_future().get(), 1);
  run.finish();
}

TEST(ActorBudget, LetsOtherActorsRunBesideABacklog) {
  std::atomic<int> handled_count{0};
  std::promise<int> handled_at_the_end;
  testing::runtime_of run(1);
  testing::on_lane(run[0], [&] {
    spawn_busy(run, handled_count, 200);
    testing::spawn_plain(run, [&](caf::event_based_actor* self) {
      self->send(self, 0);
      return caf::behavior{[&](int) { handled_at_the_end.set_value(handled_count); }};
    });
  });
  EXPECT_LE(handled_at_the_end.get_future().get(), 3);
  run.finish();
}

// Each worker blocks until all have begun, which takes as many lanes as there are workers.
TEST(Stealing, SpreadsTheWorkersOfOneActorOverAllLanesOfClients) {
  constexpr std::size_t lane_count = 4;
  testing::runtime_of run(lane_options{.lanes = lane_count, .log = logger::none()});
  for (int round = 0; round < 20; ++round) {
    testing::countdown begun(lane_count);
    testing::countdown ended(lane_count);
    testing::spawn_plain(run, [&](caf::event_based_actor*) {
      for (std::size_t i = 0; i < lane_count; ++i) {
        testing::spawn_plain(run, [&](caf::event_based_actor*) {
          EXPECT_FALSE(lane::current()->is_service());
          begun.arrive();
          EXPECT_TRUE(begun.wait());
          ended.arrive();
        });
      }
    });
    ASSERT_TRUE(ended.wait());
  }
}

TEST(Stealing, RescuesAnActorThatASocketsHandlerWokeBehindALongMessage) {
  testing::countdown has_run(1);
  testing::runtime_of run(lane_options{.lanes = 2, .log = logger::none()});
  testing::on_lane(run[0], [&] {
    testing::spawn_plain(run, [&](caf::event_based_actor*) { EXPECT_TRUE(has_run.wait()); });
    testing::spawn_plain(run, [&](caf::event_based_actor*) { has_run.arrive(); });
  });
  EXPECT_TRUE(has_run.wait());
  run.finish();
}

TEST(Stealing, LeavesTheServiceLaneOut) {
  std::promise<bool> is_on_service_lane;
  testing::runtime_of run(1);
  lane& service = run.runtime.lanes().service();
  testing::on_lane(service, [&] {
    testing::spawn_plain(run, [&](caf::event_based_actor*) {
      is_on_service_lane.set_value(lane::current()->is_service());
    });
  });
  EXPECT_FALSE(is_on_service_lane.get_future().get());
  run.finish();
}

TEST(Stealing, StopsItsTimerOnAnIdleNode) {
  std::atomic<int> handled_count{0};
  testing::runtime_of run(2);
  for (int i = 0; i < 4; ++i) spawn_busy(run, handled_count, 10);
  const steal_timer& timer = *lane_scheduler::of(run.runtime.system())->steals();
  const time_point end = clock::now() + testing::patience;
  while ((handled_count != 40 || timer.is_set()) && clock::now() < end) std::this_thread::yield();
  EXPECT_EQ(handled_count, 40);
  EXPECT_LT(clock::now(), end);
  run.finish();
}

TEST(Watchdog, NamesAnActorAndTheTypeOfItsMessage) {
  testing::log_lines lines;
  testing::countdown release(1);
  testing::runtime_of run(lane_options{.lanes = 1, .slow_handler = 10ms, .log = lines.make()});
  const auto actor = testing::spawn_plain(run, [&](caf::event_based_actor*) {
    return caf::behavior{[](int) {}, [&](const numbered&) { EXPECT_TRUE(release.wait()); }};
  });
  for (int i = 0; i < 10; ++i) caf::anon_send(actor, i);
  caf::anon_send(actor, numbered{});
  const std::string id = fmt::format("(id {})", actor.id());
  EXPECT_THAT(lines.wait_for("begins with gossamer::numbered"),
              HasSubstr(id + " still blocks lane 0"));
  release.arrive();
  EXPECT_THAT(lines.wait_for(id + " blocked lane 0"), HasSubstr("gossamer::numbered"));
  run.finish();
}

struct fault_case {
  caf::message content;
  actor_fault fault;
  std::string text;
  bool is_detached = false;
};

TEST(ActorFaults, AreCountedAndLoggedOnceInsteadOfPrinted) {
  const auto secret = caf::make_message(1.5, "secret");
  const auto failing = caf::make_message("no tariff");
  for (const fault_case& each :
       {fault_case{failing, actor_fault::exception, "threw: no tariff"},
        fault_case{failing, actor_fault::exception, "threw: no tariff", true},
        fault_case{secret, actor_fault::no_handler, "a message that begins with double"},
        fault_case{secret, actor_fault::no_handler, "has no handler for a message", true}}) {
    testing::log_lines lines;
    ::testing::internal::CaptureStdout();
    {
      testing::runtime_of run(lane_options{.lanes = 1, .log = lines.make()});
      caf::actor_system& system = run.runtime.system();
      caf::scoped_actor self(system);
      for (int i = 0; i < 3; ++i) {
        const caf::actor actor = each.is_detached
                                     ? system.spawn<testing::counter_actor, caf::detached>()
                                     : system.spawn<testing::counter_actor>();
        self->request(actor, 30s, each.content).receive([](int) { FAIL(); }, [](caf::error&) {});
      }
      EXPECT_EQ(run.runtime.lanes().faults().count(each.fault), 3U);
      aout(self) << "other output" << std::endl;
    }
    EXPECT_EQ(::testing::internal::GetCapturedStdout(), "other output\n");
    const std::string log = lines.all();
    EXPECT_THAT(log, ::testing::AllOf(HasSubstr("actor 'counter' (id "), HasSubstr(each.text),
                                      Not(HasSubstr("secret"))));
    EXPECT_EQ(log.find("actor 'counter'"), log.rfind("actor 'counter'"));
  }
}

TEST(ActorFaults, EndAnActorWhoseStreamThrows) {
  testing::log_lines lines;
  testing::runtime_of run(lane_options{.lanes = 2, .log = lines.make()});
  const auto sink = testing::spawn_plain(run, [](caf::event_based_actor* self) -> caf::behavior {
    return {[self](caf::stream<int> input) {
      return caf::attach_stream_sink(
          self, input, [](int&) {}, [](int&, int) { throw std::runtime_error("bad element"); });
    }};
  });
  caf::scoped_actor self(run.runtime.system());
  self->monitor(sink);
  testing::spawn_plain(run, [sink](caf::event_based_actor* source) {
    caf::attach_stream_source(
        source, sink, [](int&) {},
        [](int&, caf::downstream<int>& output, std::size_t room) {
          while (room-- > 0) output.push(1);
        },
        [](const int&) { return false; });
  });
  self->receive([](const caf::down_msg& down) { EXPECT_EQ(down.reason, caf::sec::runtime_error); });
  EXPECT_NE(lines.wait_for("threw: bad element"), "");
  EXPECT_EQ(run.runtime.lanes().faults().count(actor_fault::exception), 1U);
}

TEST(ActorFaults, AreLimitedForEachTextWithoutItsNumbers) {
  testing::log_lines lines;
  actor_faults faults;
  for (const char* const text : {"order 1 is bad", "order 22 is bad", "no tariff"})
    faults.report(lines.make(), actor_fault::exception, "worker", 7, text);
  EXPECT_THAT(lines.all(), ::testing::AllOf(HasSubstr("order 1"), Not(HasSubstr("order 22")),
                                            HasSubstr("no tariff")));
}

}  // namespace
}  // namespace gossamer
