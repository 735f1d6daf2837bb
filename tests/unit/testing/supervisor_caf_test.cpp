// A supervisor keeps one handle valid while it starts its actors again.
#include "tests/unit/testing/asking_caf.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>

#include <optional>

namespace gossamer::testing::supervision {

using namespace std::chrono_literals;

struct supervising_server : ::testing::Test {
  caf::actor start(const supervisor_options& settings = {}) {
    const auto factory = [this] {
      return io.system().spawn<noting_actor>("w" + std::to_string(++count), &notes);
    };
    caf::actor handle = supervise(io.system(), factory, settings);
    handle->attach_functor([this](const caf::error& reason) { end_reason = reason; });
    io.run();
    return handle;
  }
  lines log;
  lines notes;
  int count = 0;
  std::optional<caf::error> end_reason;
  server io{logging_to(log)};
};
using Supervisor = supervising_server;

TEST_F(Supervisor, SpreadsMessagesOverItsActors) {
  const caf::actor workers = start({.count = 3});
  lines answers;
  for (int i = 0; i < 6; ++i) answers.push_back(ask(io, workers, "who"));
  EXPECT_EQ(answers, (lines{"w1", "w2", "w3", "w1", "w2", "w3"}));
}

TEST_F(Supervisor, KeepsMessagesInOrderUntilTheRestartAndLogsTheReason) {
  const caf::actor worker = start({.name = "pricer"});
  EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
  for (int i = 1; i <= 2; ++i) caf::anon_send(worker, i);
  const reply waiting = send_request(io, worker, "who");
  io.advance(9ms);
  EXPECT_EQ(*waiting, "open");
  io.advance(1ms);
  EXPECT_EQ(*waiting, "w2");
  EXPECT_EQ(notes, (lines{"w1 starts", "w1 ends", "w2 starts", "w2 1", "w2 2"}));
  EXPECT_EQ(count_with(log, "supervisor of 'pricer': an actor has failed, and restarts in 10 ms: "),
            1U);
  EXPECT_EQ(count_with(log, "runtime_error"), 1U) << log.back();
  EXPECT_EQ(count_with(log, "a bad price"), 1U);
}

TEST_F(Supervisor, UsesTheOtherActorsDuringARestart) {
  const caf::actor workers = start({.count = 2});
  EXPECT_EQ(ask(io, workers, "throw"), "request_failed");
  for (int i = 0; i < 3; ++i) EXPECT_EQ(ask(io, workers, "who"), "w2");
}

TEST_F(Supervisor, DoublesItsDelayAndGivesUpAtTheLimit) {
  const caf::actor worker = start({.restarts_max = 4, .delay_min = 100ms, .delay_max = 500ms});
  for (const auto delay : {100ms, 200ms, 400ms, 500ms}) {
    const int before = count;
    EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
    io.advance(delay - 1ms);
    EXPECT_EQ(count, before);
    io.advance(1ms);
    EXPECT_EQ(count, before + 1);
  }
  EXPECT_FALSE(end_reason);
  EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
  EXPECT_EQ(end_reason, caf::error(caf::sec::runtime_error));
  EXPECT_EQ(count_with(log, "gives up after 4 restarts in a row"), 1U);
  EXPECT_EQ(ask(io, worker, "who"), "request_failed");
}

TEST_F(Supervisor, ForgetsFailuresAfterAHealthyRun) {
  const caf::actor worker = start({.restarts_max = 1, .reset_after = 5s});
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
    io.advance(5010ms);
  }
  EXPECT_EQ(ask(io, worker, "who"), "w6");
}

TEST_F(Supervisor, TakesANormalEndForNoFailure) {
  const caf::actor workers = start({.count = 2});
  EXPECT_EQ(ask(io, workers, "quit"), "w1");
  io.advance(1min);
  EXPECT_FALSE(end_reason);
  EXPECT_EQ(ask(io, workers, "quit"), "w2");
  EXPECT_TRUE(end_reason && !*end_reason);
  EXPECT_EQ(count, 2);
  EXPECT_EQ(log, lines{});
}

TEST_F(Supervisor, FailsTheUnansweredRequestsOfAnActorThatEnds) {
  const caf::actor worker = start();
  const reply held = send_request(io, worker, "hold");
  EXPECT_EQ(ask(io, worker, "who"), "w1");
  EXPECT_EQ(*held, "open");
  EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
  EXPECT_EQ(*held, "outcome_unknown");
}

TEST_F(Supervisor, EndsItsActorsAfterTheirMessages) {
  const caf::actor worker = start();
  caf::anon_send(worker, 1);
  caf::anon_send_exit(worker, caf::exit_reason::user_shutdown);
  io.run();
  EXPECT_EQ(notes, (lines{"w1 starts", "w1 1", "w1 ends"}));
  EXPECT_EQ(end_reason, caf::error(caf::exit_reason::user_shutdown));
}

TEST_F(Supervisor, DeliversItsMessagesAndEndsWhenNobodyHoldsIt) {
  caf::anon_send(
      supervise(io.system(), [this] { return io.system().spawn<noting_actor>("w", &notes); }), 1);
  io.run();
  EXPECT_EQ(notes, (lines{"w starts", "w 1", "w ends"}));
}

TEST_F(Supervisor, EndsWithItsServer) {
  io.cluster().register_actor("workers", start({.count = 2}));
  EXPECT_TRUE(io.stop().clean);
  EXPECT_EQ(count_with(notes, "ends"), 2U);
  EXPECT_EQ(log, lines{});
}

TEST_F(Supervisor, TriesAgainIfTheFactoryFails) {
  const caf::actor worker = supervise(io.system(), [this] {
    if (++count == 1) throw std::runtime_error("no database");
    return count == 2 ? caf::actor() : io.system().spawn<noting_actor>("w", &notes);
  });
  const reply waiting = send_request(io, worker, "who");
  io.advance(30ms);
  EXPECT_EQ(*waiting, "w");
  EXPECT_EQ(count_with(log, "the factory threw: no database"), 1U);
  EXPECT_EQ(count_with(log, "an empty handle"), 1U);
}

TEST_F(Supervisor, BoundsTheMessagesThatWait) {
  const caf::actor worker = start();
  EXPECT_EQ(ask(io, worker, "throw"), "request_failed");
  for (int i = 0; i < 65'536; ++i) caf::anon_send(worker, i);
  EXPECT_EQ(ask(io, worker, "who"), "link_full");
  EXPECT_EQ(count_with(log, "too many messages wait"), 1U);
}

TEST_F(Supervisor, KeepsTheTypeAndTheSender) {
  using teller = caf::typed_actor<caf::replies_to<int>::with<caf::actor>>;
  const teller worker = supervise(io.system(), [this] {
    return io.system().spawn([](teller::pointer self) -> teller::behavior_type {
      return {[self](int) { return caf::actor_cast<caf::actor>(self->current_sender()); }};
    });
  });
  io.cluster().register_actor("teller", worker);
  EXPECT_EQ(io.cluster().find<teller>("teller"), worker);
  io.on("is it me", [worker](socket client) -> task<bool> {
    const caf::actor own = actor_of(client);
    auto asking = gossamer::request(client, worker, 1s, 1).as<caf::actor>();
    const auto sender = co_await asking;
    co_return sender.value() == own;
  });
  EXPECT_TRUE(io.connect().ask<bool>("is it me"));
}

TEST_F(Supervisor, RefusesBadOptions) {
  EXPECT_THROW(start({.count = 0}), std::invalid_argument);
  EXPECT_THROW(start({.delay_min = 0ms}), std::invalid_argument);
  EXPECT_THROW(start({.delay_min = 6s}), std::invalid_argument);
  EXPECT_THROW(start({.reset_after = -1s}), std::invalid_argument);
}

}  // namespace gossamer::testing::supervision
