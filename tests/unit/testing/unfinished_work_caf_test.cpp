// Clients that send more than the application's coroutines and actors finish.
#include "gossamer/actors.hpp"
#include "gossamer/entities.hpp"
#include "gossamer/testing.hpp"
#include "gossamer/waiting.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <chrono>
#include <coroutine>
#include <string>
#include <vector>

namespace gossamer::testing {
namespace {

using namespace std::chrono_literals;

// With `work_bytes_max`, one account may hold 8 events of `large_bytes`.
constexpr std::size_t work_bytes_max = 16U << 20U;
constexpr std::size_t large_bytes = 950'000;
constexpr int large_count_max = 8;

// Leaves all messages in its mailbox until it gets a bool, and then counts them.
caf::behavior stuck_actor(caf::event_based_actor* self, int* handled_count) {
  self->set_default_handler(caf::skip);
  return {[=](bool) {
    self->become([=](const std::vector<char>&) { return ++*handled_count; },
                 [=](const room_event&) { ++*handled_count; });
  }};
}

struct idle_state {
  int call_count = 0;
};
BOOST_DESCRIBE_STRUCT(idle_state, (), (call_count))
constexpr gossamer::event<int()> doze{"doze"};

class UnfinishedWork : public ::testing::Test {  // NOLINT(readability-identifier-naming)
 protected:
  UnfinishedWork() {
    io_.on("login", [](socket sender, const std::string& user) { sender.charge_to(user); });
    io_.on("echo", [](const std::string& text) { return text.size(); });
    io_.on("sleep", [this](const std::string&) -> task<int> {
      co_await io_.sleep(10s);
      co_return 1;
    });
  }
  ~UnfinishedWork() override {
    caf::anon_send_exit(stuck_, caf::exit_reason::user_shutdown);
    stuck_ = {};
    io_.run();
  }

  options small_budget() {
    options settings;
    settings.buffer_bytes_max = 2 * work_bytes_max;
    settings.log =
        logger(log_level::warn, [this](log_level, std::string_view line) { log_ += line; });
    return settings;
  }
  client connect_as(const std::string& user) {
    client sender = io_.connect();
    sender.emit("login", user);
    return sender;
  }
  /// Sends events until one is refused, and returns the number of the others.
  static int fill(client& sender, std::string_view name, std::size_t size_bytes = large_bytes) {
    const std::string text(size_bytes, 'x');
    for (std::size_t count = 0; count * (size_bytes + 1024) < 2 * work_bytes_max; ++count) {
      const pending_answer answer = sender.emit_with_ack(name, text);
      if (!answer.arrived()) continue;
      EXPECT_EQ(answer.get<boost::json::value>().at("error").at("code"), "overloaded");
      return static_cast<int>(count);
    }
    return -1;
  }
  actor_request ask_stuck(const socket& sender, const std::string& text) {
    return request(sender, stuck_, 1s, std::vector<char>(text.begin(), text.end()));
  }
  void release_stuck() {
    caf::anon_send(stuck_, true);
    io_.run();
  }
  /// Checks that the event's requests count after their timeout, until the actor has handled them.
  void expect_counted_in_mailbox(std::string_view name) {
    client sender = connect_as("greedy");
    EXPECT_EQ(fill(sender, name), large_count_max);
    io_.advance(5s);
    EXPECT_EQ(fill(sender, name), 0);
    release_stuck();
    EXPECT_EQ(handled_count_, large_count_max);
    EXPECT_EQ(fill(sender, "sleep"), large_count_max);
  }

  std::string log_;
  int handled_count_ = 0;
  server io_{small_budget()};
  caf::actor stuck_ = io_.system().spawn(stuck_actor, &handled_count_);
};

TEST_F(UnfinishedWork, RefusesEventsUntilTheCoroutinesHaveEnded) {
  client sender = connect_as("greedy");
  EXPECT_EQ(fill(sender, "sleep"), large_count_max);
  EXPECT_THAT(log_, ::testing::HasSubstr("handlers or actors do not keep up"));
  io_.advance(10s);
  EXPECT_EQ(fill(sender, "sleep"), large_count_max);
}

TEST_F(UnfinishedWork, DoesNotCountHandlersThatFinishAtOnce) {
  client sender = connect_as("busy");
  const std::string text(large_bytes, 'x');
  for (int i = 0; i < 3 * large_count_max; ++i)
    ASSERT_EQ(sender.ask<std::size_t>("echo", text), large_bytes);
}

TEST_F(UnfinishedWork, CountsARequestUntilTheActorHasHandledIt) {
  io_.on("ask", [this](socket sender, const std::string& text, ack reply) {
    ask_stuck(sender, text).answer<int>(std::move(reply));
  });
  expect_counted_in_mailbox("ask");
}

TEST_F(UnfinishedWork, CountsARequestThatFollowsAWait) {
  io_.on("ask", [this](socket sender, const std::string& text) -> task<result<int>> {
    co_await io_.sleep(1s);
    co_return co_await ask_stuck(sender, text).as<int>();
  });
  expect_counted_in_mailbox("ask");
}

TEST_F(UnfinishedWork, CountsARequestWithoutASocket) {
  io_.on("ask", [this](const std::string& text, ack reply) {
    request(io_.sockets(), stuck_, 1s, std::vector<char>(text.begin(), text.end()))
        .answer<int>(std::move(reply));
  });
  expect_counted_in_mailbox("ask");
}

TEST_F(UnfinishedWork, CountsAWaitForAnEntity) {
  const auto sleepers = io_.entities<idle_state>("sleeper");
  sleepers.on(doze, [this](idle_state& state) -> task<int> {
    co_await io_.sleep(100ms);
    co_return ++state.call_count;
  });
  io_.on("call", [sleepers](const std::string&) -> task<result<int>> {
    co_return co_await sleepers.call("key", doze);
  });
  client sender = connect_as("greedy");
  EXPECT_EQ(fill(sender, "call"), large_count_max);
  io_.advance(2s);
  EXPECT_EQ(fill(sender, "sleep"), large_count_max);
}

TEST_F(UnfinishedWork, CountsAWaitForAnotherLibrary) {
  struct parking : std::suspend_always {
    std::vector<std::coroutine_handle<>>* parked;
    void await_suspend(std::coroutine_handle<> waiting) const { parked->push_back(waiting); }
  };
  std::vector<std::coroutine_handle<>> parked;
  io_.on("park", [&parked](const std::string&) -> task<> { co_await parking{{}, &parked}; });
  client sender = connect_as("greedy");
  EXPECT_EQ(fill(sender, "park"), large_count_max);
  for (const auto waiting : parked) waiting.resume();
  EXPECT_EQ(fill(sender, "sleep"), large_count_max);
}

TEST_F(UnfinishedWork, CountsAnAckThatIsKeptUntilItIsAnswered) {
  std::vector<ack> kept;
  io_.on("keep", [&kept](const std::string&, ack reply) { kept.push_back(std::move(reply)); });
  client sender = connect_as("greedy");
  EXPECT_EQ(fill(sender, "keep"), large_count_max);
  for (const ack& reply : kept) EXPECT_FALSE(reply(1));
  EXPECT_EQ(fill(sender, "keep"), large_count_max);
}

TEST_F(UnfinishedWork, CountsEventsThatWaitForAMiddleware) {
  std::vector<next> undecided;
  io_.on_connection([&undecided](socket sender) {
    sender.use([&undecided](socket, std::string_view, const args&, next proceed) {
      undecided.push_back(std::move(proceed));
    });
  });
  client sender = io_.connect();
  EXPECT_EQ(fill(sender, "echo"), large_count_max);
}

TEST_F(UnfinishedWork, StillReadsTheAcksAndPongsOfAClientThatIsRefused) {
  io_.on("confirm", [](socket sender, const std::string&) -> task<bool> {
    co_return (co_await sender.timeout(1h).emit_with_ack("sure?")).has_value();
  });
  client sender = connect_as("greedy");
  ASSERT_EQ(fill(sender, "confirm"), large_count_max);
  io_.advance(100s);
  ASSERT_TRUE(sender.connected());
  for (int i = 0; i < large_count_max; ++i) sender.expect("sure?").answer(true);
  EXPECT_EQ(fill(sender, "confirm"), large_count_max);
}

TEST_F(UnfinishedWork, LeavesSpaceForSmallEventsAndForOthers) {
  client sender = connect_as("greedy");
  ASSERT_EQ(fill(sender, "sleep"), large_count_max);
  EXPECT_EQ(sender.ask<int>("echo", "stop"), 4);
  EXPECT_GT(fill(sender, "sleep", 1000), 0);
  EXPECT_EQ(connect_as("greedy").ask<int>("echo", "modest"), 6);
  client other = connect_as("other");
  EXPECT_EQ(fill(other, "sleep"), 2);
}

TEST_F(UnfinishedWork, ClosesAClientWhoseRefusedEventHasNoAck) {
  client sender = connect_as("greedy");
  ASSERT_EQ(fill(sender, "sleep"), large_count_max);
  sender.emit("sleep", std::string(large_bytes, 'x'));
  EXPECT_FALSE(sender.connected());
}

TEST_F(UnfinishedWork, OutlastsTheConnection) {
  client sender = connect_as("greedy");
  ASSERT_EQ(fill(sender, "sleep"), large_count_max);
  sender.drop();
  client successor = connect_as("greedy");
  EXPECT_EQ(fill(successor, "sleep"), 0);
}

TEST_F(UnfinishedWork, CountsWhatManyShortConnectionsLeaveBehind) {
  const std::string text(15'000, 'x');
  std::size_t held_bytes = 0;
  while (held_bytes <= work_bytes_max) {
    client sender = connect_as("greedy");
    if (!sender.connected() || sender.emit_with_ack("sleep", text).arrived()) break;
    held_bytes += text.size();
    sender.drop();
  }
  EXPECT_LT(held_bytes, work_bytes_max);
  EXPECT_EQ(connect_as("other").ask<int>("echo", "hi"), 2);
}

TEST_F(UnfinishedWork, HasOneBoundForAllAccounts) {
  std::size_t held_bytes = 0;
  for (int i = 0; i < 40; ++i) {
    client sender = connect_as("user" + std::to_string(i));
    held_bytes += static_cast<std::size_t>(fill(sender, "sleep")) * large_bytes;
  }
  EXPECT_GT(held_bytes, work_bytes_max / 2);
  EXPECT_LT(held_bytes, work_bytes_max);
}

TEST_F(UnfinishedWork, CountsTheAuthOfClientsThatHaveLeftTheirMiddleware) {
  std::vector<next> undecided;
  io_.use([&undecided](socket, next proceed) { undecided.push_back(std::move(proceed)); });
  const boost::json::value auth{{"token", std::string(large_bytes, 'x')}};
  for (int i = 0; i < large_count_max; ++i) io_.connect({.auth = auth}).drop();
  static_cast<void>(io_.connect({.auth = auth}));
  EXPECT_EQ(undecided.size(), std::size_t{large_count_max});
}

TEST_F(UnfinishedWork, BoundsTheMailboxOfOnlyTheSlowActorOfARoom) {
  int fast_count = 0;
  const caf::actor fast = io_.system().spawn(stuck_actor, &fast_count);
  caf::anon_send(fast, true);
  const std::vector rooms{room_of(io_.sockets(), "even"), room_of(io_.sockets(), "odd")};
  for (const caf::group& room : rooms) {
    for (const caf::actor& member : {fast, stuck_})
      room->subscribe(caf::actor_cast<caf::strong_actor_ptr>(member));
  }
  io_.run();
  const auto broadcast = [this](int count) {
    for (int i = 0; i < count; ++i) {
      EXPECT_FALSE(io_.to(i % 2 == 0 ? "even" : "odd").emit("note", std::string(large_bytes, 'x')));
      io_.run();
    }
  };
  broadcast(20);
  release_stuck();
  EXPECT_EQ(fast_count, 20);
  EXPECT_EQ(handled_count_, large_count_max + 1);
  EXPECT_THAT(log_, ::testing::HasSubstr("an actor does not keep up with its rooms"));
  broadcast(1);
  EXPECT_EQ(handled_count_, large_count_max + 2);
  caf::anon_send_exit(fast, caf::exit_reason::user_shutdown);
  io_.run();
}

}  // namespace
}  // namespace gossamer::testing
