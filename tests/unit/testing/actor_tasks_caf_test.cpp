// The handler of an actor can be a coroutine, which continues inside the actor.
#include "tests/unit/testing/asking_caf.hpp"

#include <caf/typed_event_based_actor.hpp>
#include <gtest/gtest.h>

#include <gossamer/entities.hpp>
#include <gossamer/waiting.hpp>

namespace gossamer::testing::supervision {

using namespace std::chrono_literals;

struct visit_count {
  int value = 0;
};
BOOST_DESCRIBE_STRUCT(visit_count, (), (value))

struct awaiting_actors : ::testing::Test {
  struct end_note {
    lines& notes;
    ~end_note() { notes.emplace_back("destroyed"); }
  };
  /// Returns an actor that sleeps for a second, and then obeys its command.
  caf::actor spawn_sleeper(bool is_exclusive) {
    return io.system().spawn([=, this](caf::event_based_actor* self) -> caf::behavior {
      const auto handler = [this, self](const std::string& command) -> task<std::string> {
        const end_note guard{notes};
        notes.push_back(command + " begins");
        co_await io.sleep(1s);
        if (command == "throw") throw std::runtime_error("a bad price");
        if (command == "abandon") co_await completion<>([](const auto&) {});
        if (command == "quit") self->quit();
        co_return command;
      };
      return {is_exclusive ? exclusive(self, handler) : interleaved(self, handler)};
    });
  }

  lines log;
  lines notes;
  server io{logging_to(log)};
};
using ActorTask = awaiting_actors;

TEST_F(ActorTask, AwaitsAnEntityABlockingCallAndARequest) {
  static constexpr gossamer::event<int()> visit{"visit"};
  const auto counters = io.entities<visit_count>("counter");
  counters.on(visit, [](visit_count& count) { return ++count.value; });
  const caf::actor teller = io.system().spawn<noting_actor>("teller", &notes);
  const caf::actor clerk = io.system().spawn([&](caf::event_based_actor* self) -> caf::behavior {
    return {exclusive(self, [&](const std::string& user) -> task<std::string> {
      const int visits = (co_await counters.call(user, visit)).value();
      const int price = co_await io.blocking([] { return 7; });
      const auto name = co_await request(io.sockets(), teller, 1s, user).as<std::string>();
      co_return user + std::to_string(visits) + std::to_string(price) + name.value();
    })};
  });
  const reply answer = send_request(io, clerk, "ada");
  const auto deadline = std::chrono::steady_clock::now() + 30s;
  while (*answer == "open" && std::chrono::steady_clock::now() < deadline) io.run();
  EXPECT_EQ(*answer, "ada17teller");
}

TEST_F(ActorTask, HoldsOtherMessagesBackIfItIsExclusive) {
  const caf::actor sleeper = spawn_sleeper(/*is_exclusive=*/true);
  const reply first = send_request(io, sleeper, "a");
  const reply second = send_request(io, sleeper, "b");
  io.advance(1500ms);
  EXPECT_EQ(*first + *second, "aopen");
  io.advance(1s);
  EXPECT_EQ(notes, (lines{"a begins", "destroyed", "b begins", "destroyed"}));
  EXPECT_EQ(*second, "b");
}

TEST_F(ActorTask, LetsOtherMessagesRunIfItIsInterleaved) {
  const caf::actor sleeper = spawn_sleeper(/*is_exclusive=*/false);
  const reply first = send_request(io, sleeper, "a");
  const reply second = send_request(io, sleeper, "b");
  io.advance(1100ms);
  EXPECT_EQ(*first + *second, "ab");
}

TEST_F(ActorTask, ThatThrowsFailsItsRequestAndRestartsItsActor) {
  const caf::actor pool = supervise(io.system(), [this] { return spawn_sleeper(true); });
  const reply bad = send_request(io, pool, "throw");
  const reply good = send_request(io, pool, "good");
  io.advance(2100ms);
  EXPECT_EQ((lines{*bad, *good}), (lines{"request_failed", "good"}));
  EXPECT_EQ(count_with(log, "threw: a bad price"), 1U);
  EXPECT_EQ(count_with(log, "restarts in 10 ms"), 1U);
}

TEST_F(ActorTask, IsDestroyedWhenItsActorEnds) {
  const caf::actor sleeper = spawn_sleeper(/*is_exclusive=*/false);
  const reply last = send_request(io, sleeper, "quit");
  io.advance(500ms);
  const reply cut = send_request(io, sleeper, "late");
  io.advance(600ms);
  EXPECT_EQ((lines{*last, *cut}), (lines{"quit", "outcome_unknown"}));
  EXPECT_EQ(count_with(notes, "destroyed"), 2U);
  io.advance(1s);
}

TEST_F(ActorTask, ThatCannotContinueFreesItsActor) {
  const caf::actor sleeper = spawn_sleeper(/*is_exclusive=*/true);
  const reply lost = send_request(io, sleeper, "abandon");
  const reply next = send_request(io, sleeper, "next");
  io.advance(2100ms);
  EXPECT_EQ((lines{*lost, *next}), (lines{"outcome_unknown", "next"}));
}

TEST_F(ActorTask, ThatSleepsDoesNotHoldUpAStop) {
  const caf::actor sleeper = spawn_sleeper(/*is_exclusive=*/true);
  for (const char* command : {"a", "b"}) caf::anon_send(sleeper, command);
  io.run();
  EXPECT_TRUE(io.stop().clean);
  EXPECT_EQ(notes, (lines{"a begins", "destroyed", "b begins", "destroyed"}));
}

TEST_F(ActorTask, FitsATypedActorAndReportsAnErrorAsAFailedRequest) {
  using desk =
      caf::typed_actor<caf::replies_to<std::string>::with<std::string>, caf::reacts_to<int>>;
  const desk clerk = io.system().spawn([this](desk::pointer self) -> desk::behavior_type {
    return {exclusive(self,
                      [](std::string text) -> task<result<std::string>> {
                        if (text.empty()) co_return make_error_code(errc::actor_unavailable);
                        co_return text;
                      }),
            interleaved(self, [this](int number) -> task<> {
              co_await io.sleep(1s);
              notes.push_back(std::to_string(number));
            })};
  });
  caf::anon_send(clerk, 7);
  EXPECT_EQ(ask(io, clerk, "ada"), "ada");
  EXPECT_EQ(ask(io, clerk, ""), "request_failed");
  io.advance(1100ms);
  EXPECT_EQ(notes, lines{"7"});
}

TEST_F(ActorTask, CannotLeaveItsActorForASocket) {
  io.on("visit", [this](socket client) {
    caf::anon_send(io.system().spawn([client](caf::event_based_actor* self) -> caf::behavior {
      return {
          exclusive(self, [client](int) -> task<bool> { co_return co_await switch_to(client); })};
    }),
                   1);
  });
  auto client = io.connect();
  client.emit("visit");
  io.run();
  EXPECT_EQ(count_with(log, "cannot switch_to a socket"), 1U);
}

}  // namespace gossamer::testing::supervision
