// Several servers in one world as nodes of one cluster.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <coroutine>
#include <gossamer/testing.hpp>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::testing {
namespace {

using namespace std::chrono_literals;

options node(const std::string& name) {
  options how;
  how.cluster.name = name;
  how.cluster.listen = "memory";
  return how;
}

class TestNodes : public ::testing::Test {
 protected:
  TestNodes() {
    for (server* const io : {&a, &*b}) {
      io->on("join", [](socket s, const std::string& room) { s.join(room); });
    }
  }
  world all;
  server a{all, node("a")};
  std::optional<server> b{std::in_place, all, node("b")};
};

TEST_F(TestNodes, AreOneServer) {
  auto ada = a.connect();
  auto bob = b->connect();
  bob.emit("join", "hall");
  (void)a.to("hall").emit("hello", 1);
  all.run();
  EXPECT_EQ(bob.expect("hello").get<int>(), 1);
  EXPECT_EQ(ada.waiting(), 0U);
  EXPECT_EQ(a.sockets().cluster_socket_count(), 2U);
}

TEST_F(TestNodes, NeverBothMissTheJoinThatTheOtherMadeBeforeItsRequest) {
  std::size_t found = 0;
  for (server* const io : {&a, &*b}) {
    io->on("meet", [&found](socket s, std::string own, std::string other) -> task<> {
      s.join(own);
      auto counting = s.to(other).count_sockets();
      const counted_sockets counted = co_await counting;
      found += counted.sockets;
    });
  }
  auto ada = a.connect();
  auto bob = b->connect();
  for (const auto& rooms : {std::pair("same", "same"), std::pair("left", "right")}) {
    found = 0;
    // Both events are sent before either server runs.
    ada.on(rooms.first, [&, rooms](const auto&) {
      ada.emit("meet", rooms.first, rooms.second);
      bob.emit("meet", rooms.second, rooms.first);
    });
    (void)a.local().emit(rooms.first);
    all.advance(1s);
    EXPECT_EQ(found, 2U) << rooms.first;
  }
}

constexpr gossamer::event<values<int, std::string>(std::string, int)> offer{"offer"};

TEST_F(TestNodes, AskClientsWithTypedEvents) {
  auto bob = b->connect();
  bob.emit("join", "hall");
  std::vector<int> prices;
  (void)a.after(0ms, [&]() -> task<> {
    const auto found = co_await a.in({"hall", "annex"}).fetch_sockets();
    const auto answer = co_await found.at(0).ask(offer, "tea", 1);
    const auto [price, currency] = answer.value();
    prices.push_back(price);
    const auto many = co_await a.timeout(1s).emit_with_ack(offer, "tea", 2);
    prices.push_back(many.responses.at(0).get<int>(0).value());
    found.at(0).emit(offer, "tea", 3, [&](const result<values<int, std::string>>& got) {
      prices.push_back(std::get<0>(got.value()));
    });
    a.timeout(1s).emit(offer, "tea", 4, [&](const broadcast_answers& got) {
      prices.push_back(got.responses.at(0).get<int>(0).value());
    });
  });
  all.advance(20ms);
  for (int i = 0; i < 4; ++i) {
    const auto asked = bob.expect("offer");
    asked.answer(10 * asked.get<int>(1), "EUR");
    all.advance(100ms);
  }
  EXPECT_THAT(prices, ::testing::ElementsAre(10, 20, 30, 40));
}

TEST_F(TestNodes, TellEachOtherTypedEvents) {
  constexpr gossamer::event<> bell{"bell"};
  int bells = 0;
  b->sockets().on_server_event(bell, [&] { ++bells; });
  b->sockets().on_server_event(
      offer, [&](const std::string& what, int count) -> task<values<int, std::string>> {
        co_await b->sleep(10ms);
        co_return values(2 * count, what);
      });
  std::string answer;
  a.server_side_emit(bell);
  a.server_side_emit(offer, "tea", 2, [&](const broadcast_answers& got) {
    answer = got.responses.at(0).get<std::string>(1).value();
  });
  all.advance(1s);
  EXPECT_EQ(bells, 1);
  EXPECT_EQ(answer, "tea");
}

TEST_F(TestNodes, OweTheAcksThatDoNotComeInTime) {
  auto bob = b->connect();
  std::optional<broadcast_answers> answers;
  (void)a.timeout(2s).emit("alive?", [&](broadcast_answers found) { answers = std::move(found); });
  all.advance(1s);
  EXPECT_FALSE(answers);
  all.advance(2s);
  ASSERT_TRUE(answers);
  EXPECT_FALSE(answers->complete);
  EXPECT_THAT(answers->missing, ::testing::ElementsAre("b"));
}

TEST_F(TestNodes, StopWaitingForANodeThatHasEnded) {
  struct never {
    [[nodiscard]] bool await_ready() const { return false; }
    void await_suspend(std::coroutine_handle<> it) { waiting = it; }
    [[nodiscard]] int await_resume() const { return 0; }
    std::coroutine_handle<>& waiting;
  };
  std::optional<broadcast_answers> answers;
  std::coroutine_handle<> waiting;
  b->sockets().on_server_event(
      "work", [&](const args&) -> task<int> { co_return co_await never{waiting}; });
  (void)a.server_side_emit("work", [&](broadcast_answers found) { answers = std::move(found); });
  all.run();
  EXPECT_FALSE(answers);
  b.reset();
  all.run();
  ASSERT_TRUE(answers);
  EXPECT_TRUE(answers->complete);
  EXPECT_THAT(answers->gone, ::testing::ElementsAre("b"));
  waiting.resume();
}

}  // namespace
}  // namespace gossamer::testing
