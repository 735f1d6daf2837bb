// A pool keeps working in an overload, beside bad messages, and through an outage.
#include "actors/sending/request_time_caf.hpp"
#include "tests/unit/testing/asking_caf.hpp"

#include <gtest/gtest.h>

namespace gossamer::testing::supervision {

using namespace std::chrono_literals;

struct pool_nodes : ::testing::Test {
  options node(const std::string& name) {
    options settings;
    settings.cluster.listen = "memory";
    settings.cluster.name = name;
    return logging_to(log, settings);
  }
  caf::actor noting_pool(const supervisor_options& settings = {}) {
    return supervise(
        io.system(),
        [this] { return io.system().spawn<noting_actor>("w" + std::to_string(++count), &notes); },
        settings);
  }
  /// Each job takes 50 ms, and the job `slow` an hour. The actors need a database.
  caf::actor working_pool(std::size_t size) {
    const auto worker = [this](caf::event_based_actor* self) -> caf::behavior {
      if (is_database_down) throw std::runtime_error("the database is down");
      return {exclusive(self, [this](const std::string& job) -> task<std::string> {
        if (is_database_down || job == "throw") throw std::runtime_error("a failed query");
        notes.push_back(job);
        co_await io.sleep(job == "slow" ? 1h : 50ms);
        co_return "done";
      })};
    };
    const caf::actor pool =
        supervise(io.system(), [this, worker] { return io.system().spawn(worker); },
                  {.name = "pool", .count = size});
    io.cluster().register_actor("pool", pool);
    all.run();
    return pool;
  }
  std::string await(server& caller, const caf::actor& target, std::chrono::milliseconds timeout) {
    const reply answer = send_request(caller, target, "job", timeout);
    all.advance(timeout);
    return *answer;
  }

  lines log;
  lines notes;
  int count = 0;
  bool is_database_down = false;
  world all;
  server io{all, node("back")};
};
using Pool = pool_nodes;

TEST_F(Pool, AnswersAgainWithinTwoSecondsAfterTenTimesItsCapacity) {
  server front(all, node("front"));
  working_pool(1);
  const caf::actor pool = front.cluster().any_of("pool");
  for (int step = 0; step < 50; ++step) {
    for (int i = 0; i < 20; ++i) send_request(front, pool, "job", 2s);
    all.advance(100ms);
  }
  EXPECT_EQ(await(front, pool, 2100ms), "done");
  EXPECT_LE(notes.size(), 7 * 20 + 1U);  // That many of the 1,000 jobs fit into 7 s.
  EXPECT_EQ(count_with(log, "is refused: its time has run out in the queue"), 1U);
}

TEST_F(Pool, CountsTheTimeThatARequestHasWaitedOnTheCallersNode) {
  server front(all, node("front"));
  const auto make_worker = [this] { return io.system().spawn<noting_actor>("w", &notes); };
  io.cluster().register_actor("pool", supervise(io.system(), make_worker, {.delay_min = 3s}));
  all.run();
  const caf::actor pool = front.cluster().any_of("pool");
  EXPECT_EQ(ask(front, pool, "throw"), "request_failed");
  const reply expired = send_request(front, pool, "quit", 2s);
  const reply patient = send_request(front, pool, "who", 4s);
  all.advance(3s);
  EXPECT_EQ(*expired, "ack_timeout");
  EXPECT_EQ(*patient, "w");
  EXPECT_EQ(notes, (lines{"w starts", "w ends", "w starts"}));
}

TEST(RequestTime, LeavesTheRestOfAnIdAlone) {
  namespace request_time = gossamer::detail::request_time;
  const caf::message_id plain = caf::make_message_id((std::uint64_t{1} << 40U) + 7);
  EXPECT_EQ(request_time::in(plain), std::nullopt);
  const caf::message_id timed = request_time::with(request_time::with(plain, 1h), 1500ms);
  EXPECT_TRUE(timed.is_request() && timed.is_normal_message());
  EXPECT_EQ(request_time::in(timed), 1500ms);
  EXPECT_EQ(request_time::in(timed.response_id()), std::nullopt);
  EXPECT_EQ(request_time::number_of(timed.response_id()), 7U);
  EXPECT_EQ(request_time::in(request_time::with(plain, -1s)), 0ms);
  EXPECT_EQ(request_time::in(request_time::with(plain, std::chrono::milliseconds::max())),
            std::nullopt);
}

TEST_F(Pool, RefusesRequestsAtOnceWhileTooManyBytesWait) {
  const caf::actor pool = working_pool(1);
  send_request(io, pool, "slow");
  for (int i = 0; i < 32; ++i) send_request(io, pool, std::string(1U << 20U, 'x'), 1s);
  EXPECT_EQ(ask(io, pool, "job"), "link_full");
  all.advance(1s);
  EXPECT_EQ(ask(io, pool, "job"), "open");  // The expired requests have made room.
}

TEST_F(Pool, RefusesRequestsButKeepsOtherMessagesWhileTooManyWait) {
  const caf::actor pool = noting_pool();
  EXPECT_EQ(ask(io, pool, "throw"), "request_failed");
  for (int i = 0; i < 66'000; ++i) caf::anon_send(pool, i);
  EXPECT_EQ(ask(io, pool, "who"), "link_full");
  all.advance(10ms);
  EXPECT_EQ(notes.size(), 3 + 66'000U);
}

TEST_F(Pool, FailsOnlyTheRequestThatThrows) {
  const caf::actor pool = noting_pool();
  all.run();
  const reply bad = send_request(io, pool, "throw");
  std::vector<reply> good(99);
  for (reply& answer : good) answer = send_request(io, pool, "who");
  all.advance(10ms);
  EXPECT_EQ(*bad, "request_failed");
  for (const reply& answer : good) EXPECT_EQ(*answer, "w2");
}

TEST_F(Pool, LetsNoJobWaitBehindASlowOne) {
  const caf::actor pool = working_pool(2);
  send_request(io, pool, "slow");
  for (int i = 0; i < 4; ++i) EXPECT_EQ(await(io, pool, 60ms), "done");
}

TEST_F(Pool, OutlastsAnOutage) {
  const caf::actor pool = working_pool(4);
  is_database_down = true;
  for (int second = 0; second < 60; ++second) EXPECT_NE(await(io, pool, 1s), "done");
  is_database_down = false;
  EXPECT_EQ(await(io, pool, 5100ms), "done");
  EXPECT_EQ(count_with(log, "gives up"), 0U);
  EXPECT_LE(count_with(log, "restarts in"), 2U);
}

TEST_F(Pool, RestartsAtOnceAlthoughARequestThrowsEachSecond) {
  const caf::actor pool = working_pool(1);
  for (int second = 0; second < 30; ++second) {
    EXPECT_EQ(ask(io, pool, "throw"), "request_failed");
    if (second % 15 == 14) {
      EXPECT_EQ(await(io, pool, 70ms), "done");
    }
    all.advance(1s);
  }
}

TEST_F(Pool, WaitsForPromisedAnswersAfterAnExitMessage) {
  const caf::actor pool = working_pool(1);
  const reply first = send_request(io, pool, "job");
  const reply second = send_request(io, pool, "throw");
  const reply third = send_request(io, pool, "job");
  all.run();
  caf::anon_send_exit(pool, caf::exit_reason::user_shutdown);
  all.advance(200ms);
  EXPECT_EQ((lines{*first, *second, *third}), (lines{"done", "request_failed", "done"}));
  EXPECT_EQ(ask(io, pool, "job"), "request_failed");
}

TEST_F(Pool, WaitsOnlyFiveSecondsForAnAnswerThatNeverComes) {
  const caf::actor pool = noting_pool();
  const reply held = send_request(io, pool, "hold");
  all.run();
  caf::anon_send_exit(pool, caf::exit_reason::user_shutdown);
  all.advance(4900ms);
  EXPECT_EQ(*held, "open");
  all.advance(200ms);
  EXPECT_EQ(*held, "outcome_unknown");
}

TEST_F(Pool, HandlesItsWholeQueueBeforeItsServerEnds) {
  const caf::actor pool = noting_pool();
  EXPECT_EQ(ask(io, pool, "who"), "w1");
  io.on_connection([pool](socket client) {
    client.on_disconnect([pool](socket, disconnect_reason) {
      for (int i = 0; i < 20'000; ++i) caf::anon_send(pool, i);
    });
  });
  const auto client = io.connect();
  EXPECT_TRUE(io.stop().clean);
  EXPECT_EQ(notes.size(), 2 + 20'000U);
  EXPECT_EQ(notes.back(), "w1 ends");
}

TEST_F(Pool, ServesAnActorThatPutsMessagesOff) {
  const auto shy = [this](caf::event_based_actor* self) -> caf::behavior {
    self->set_default_handler(caf::skip);
    return {[this, self](const std::string& text) {
      self->become([this](int number) { notes.push_back(std::to_string(number)); });
      return text;
    }};
  };
  const caf::actor pool = supervise(io.system(), [&] { return io.system().spawn(shy); });
  for (int i = 1; i <= 5; ++i, all.run()) caf::anon_send(pool, i);
  EXPECT_EQ(ask(io, pool, "begin"), "begin");
  EXPECT_EQ(notes, (lines{"1", "2", "3", "4", "5"}));
}

TEST_F(Pool, SupervisesAnotherSupervisor) {
  const caf::actor outer = supervise(io.system(), [this] { return noting_pool(); });
  for (int i = 1; i <= 2; ++i) caf::anon_send(outer, i);
  EXPECT_EQ(ask(io, outer, "who"), "w1");
  caf::anon_send_exit(outer, caf::exit_reason::user_shutdown);
  all.run();
  EXPECT_EQ(notes, (lines{"w1 starts", "w1 1", "w1 2", "w1 ends"}));
}

TEST_F(Pool, LetsAnUrgentMessagePassItsQueue) {
  const caf::actor pool = noting_pool();
  all.run();
  for (int i = 1; i <= 2; ++i) caf::anon_send(pool, i);
  caf::anon_send<caf::message_priority::high>(pool, 0);
  all.run();
  EXPECT_EQ(notes, (lines{"w1 starts", "w1 0", "w1 1", "w1 2"}));
}

// CAF's own scheduler takes six urgent messages, and then three ordinary ones.
TEST_F(Pool, OrdinaryMessagesGetTheirShareWhileUrgentOnesKeepComing) {
  for (const int backlog : {1, 100}) {
    std::string order;
    io.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
      for (int i = 0; i < backlog; ++i) self->send<caf::message_priority::high>(self, 1);
      for (int i = 0; i < 6; ++i) self->send(self, "ordinary");
      return {[&, self](int) {
                order += 'u';
                if (order.size() < 100) self->send<caf::message_priority::high>(self, 1);
              },
              [&](const std::string&) { order += 'o'; }};
    });
    all.run();
    EXPECT_EQ(order.substr(0, 20), "uuuuuuooouuuuuuooouu");
  }
}

}  // namespace gossamer::testing::supervision
