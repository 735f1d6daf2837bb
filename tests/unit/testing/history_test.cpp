#include <gtest/gtest.h>

#include <gossamer/history.hpp>
#include <gossamer/testing.hpp>

namespace gossamer::testing {
namespace {

using namespace std::chrono_literals;

struct history_app {
  static options with_recovery() {
    options how;
    how.lanes = 2;
    how.cluster.listen = "memory";
    how.connection_state_recovery.emplace();
    return how;
  }
  explicit history_app(const world& in, std::size_t bytes_max = 100'000'000)
      : io(in, with_recovery()), past(io, {.rooms = {"r*"}, .bytes_max = bytes_max}) {
    io.on_connection([](const socket& s) { s.join("r"); });
    io.on("last", [this](const socket& s, std::size_t count) { (void)room.replay_last(s, count); });
  }
  void publish(int first, int last, std::size_t padding = 0) {
    for (int i = first; i <= last; ++i) (void)room.publish("n", i, std::string(padding, 'x'));
    io.advance(100ms);
  }
  server io;
  const history past;
  const history_room room = past.of("r");
};

void expect_entries(client& reader, int first, int last) {
  for (int i = first; i <= last; ++i) ASSERT_EQ(reader.expect("n").get<int>(), i);
  EXPECT_EQ(reader.waiting(), 0U);
}

TEST(RoomHistory, FollowsASessionWhileAllNodesAreReplaced) {
  world all;
  auto node = std::make_unique<history_app>(all);
  client ada = node->io.connect();
  for (int i = 0; i < 9; i += 3) {
    node->publish(i, i);
    auto next = std::make_unique<history_app>(all);
    ada.drop();
    next->publish(i + 1, i + 1);
    node = std::move(next);
    node->publish(i + 2, i + 2);
    ada.reconnect(node->io);
    all.advance(100ms);
    ASSERT_TRUE(ada.recovered());
  }
  expect_entries(ada, 0, 8);
  client bob = node->io.connect();
  bob.emit("last", 100);
  expect_entries(bob, 0, 8);
}

TEST(RoomHistory, DeliversABurstThatIsLargerThanTheRoom) {
  world all;
  history_app a(all);
  history_app b(all);
  client ada = a.io.connect();
  client bob = b.io.connect();
  a.publish(1, 1000);
  expect_entries(ada, 1, 1000);
  expect_entries(bob, 1, 1000);
}

TEST(RoomHistory, ReplaysAtThePaceOfASlowClient) {
  history_app node{world()};
  node.publish(1, 90, 60'000);
  std::optional<socket> member;
  node.io.on_connection([&](const socket& s) { member = s; });
  client ada = node.io.connect();
  ada.freeze();
  member->post([&] { (void)node.room.replay_last(*member, 100); });
  node.io.advance(10s);
  node.publish(91, 92);
  ada.thaw();
  node.io.advance(2s);
  expect_entries(ada, 1, 92);
}

TEST(RoomHistory, StopsWhenAHandlerOfOutgoingEventsRemovesTheMembers) {
  history_app node{world()};
  node.publish(1, 5);
  node.io.on_connection([&](const socket& s) {
    s.on_any_outgoing(
        [&](socket, std::string_view, const args_view&) { node.io.to("r").sockets_leave("r"); });
  });
  client ada = node.io.connect({.lane = 0});
  client bob = node.io.connect({.lane = 0});
  node.publish(6, 7);
  EXPECT_EQ(ada.waiting() + bob.waiting(), 1U);
  client eve = node.io.connect();
  eve.emit("last", 7);
  expect_entries(eve, 1, 1);
}

TEST(RoomHistory, ResetsNoQuietReaderWhenFullNodesAreReplaced) {
  constexpr std::size_t bytes_max = 100'000;
  world all;
  auto first = std::make_unique<history_app>(all, bytes_max);
  history_app second(all, bytes_max);
  client moving = first->io.connect();
  client staying = second.io.connect();
  second.publish(1, 1);
  for (int i = 0; i < 1500; ++i) (void)second.past.of("r" + std::to_string(i)).publish("other");
  all.advance(7s);
  first.reset();
  moving.reconnect(second.io);
  second.publish(2, 2);
  expect_entries(moving, 1, 2);
  expect_entries(staying, 1, 2);
}

TEST(RoomHistory, SendsAResetBeforeItRepeatsEntries) {
  history_app node{world()};
  node.publish(1, 1);
  client ada = node.io.connect();
  node.publish(2, 2);
  ada.emit("last", 1);
  expect_entries(ada, 2, 2);
  ada.emit("last", 2);
  (void)ada.expect("gossamer:reset");
  expect_entries(ada, 1, 2);
}

TEST(RoomHistory, KeepsBinaryArguments) {
  history_app node{world()};
  (void)node.room.publish("file", bytes("\xff\x01"));
  node.io.run();
  client ada = node.io.connect();
  ada.emit("last", 1);
  EXPECT_EQ(ada.expect("file").get<bytes>(), bytes("\xff\x01"));
}

TEST(RoomHistory, RefusesBadOptionsAndASecondHistoryOfANamespace) {
  history_app node{world()};
  EXPECT_THROW(history(node.io, {.rooms = {"a"}}), std::logic_error);
  EXPECT_THROW(history(node.io, {.rooms = {"a*b"}, .nsp = "/x"}), std::invalid_argument);
  EXPECT_THROW(history(node.io, {.rooms = {"a"}, .copies = 0, .nsp = "/x"}), std::invalid_argument);
  const history other(node.io, {.rooms = {"r"}, .nsp = "/x"});
  const client ada = node.io.connect();
  (void)other.of("r").publish("n", 1);
  node.io.run();
  EXPECT_EQ(ada.waiting(), 0U);
}

}  // namespace
}  // namespace gossamer::testing
