// Joining and sending while handlers of the application interfere: each test is a fault that
// programs met.
#include "gossamer/testing.hpp"

#include <boost/json/value.hpp>
#include <gtest/gtest.h>

#include <chrono>
#include <functional>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer {
namespace {

std::string names_of(testing::client& who) {
  std::string all;
  while (const auto event = who.next()) all += event->name + " ";
  return all;
}

options with_recovery() {
  options how;
  how.connection_state_recovery.emplace();
  return how;
}

TEST(NewNamespace, IsProtectedByMiddlewareThatItsHandlerAdds) {
  testing::server io;
  (void)io.of_matching(
      [](std::string_view, const handshake&, std::function<void(bool)> answer) { answer(true); });
  io.on_new_namespace([](nsp made) {
    made.use([](const handshake&) -> admission { return refuse("members only"); });
  });
  EXPECT_FALSE(io.connect({.nsp = "/room-1"}).connected());
  EXPECT_FALSE(io.connect({.nsp = "/room-1"}).connected());
}

TEST(OnAnyOutgoing, MayEmitWithoutLossOrRepetitionAfterRecovery) {
  for (const bool breaks : {false, true}) {
    testing::server io(with_recovery());
    io.on_connection([&](socket s) {
      if (s.recovered()) return;
      s.emit("hello");
      s.on_any_outgoing([breaks](socket me, std::string_view name, const args_view&) {
        if (name != "news") return;
        (void)me.emit("seen");
        if (breaks) me.close_connection();
      });
    });
    auto ada = io.connect();
    io.emit("news");
    io.run();
    std::string got = names_of(ada);
    if (ada.connected()) ada.drop();
    ada.reconnect();
    EXPECT_TRUE(ada.recovered());
    got += names_of(ada);
    EXPECT_EQ(got, "hello news seen ") << "breaks: " << breaks;
  }
}

TEST(Joining, SaysNothingToAClientThatARoomHandlerDisconnected) {
  testing::server io;
  io.sockets().on_create_room(
      [&](std::string_view room) { io.in(std::string(room)).disconnect_sockets(); });
  bool connected = false;
  io.on_connection([&](socket) { connected = true; });
  auto ada = io.connect();
  EXPECT_FALSE(ada.connected());
  EXPECT_FALSE(connected);
}

TEST(Joining, BeginsAnewWhenTheSessionToRecoverEndsMeanwhile) {
  options how = with_recovery();
  how.connection_state_recovery->bytes_max = 20'000;
  how.connection_state_recovery->skip_middlewares = false;
  testing::server io(how);
  std::optional<next> held;
  bool hold = false;
  io.use([&](const socket&, const next& decide) {
    if (!hold) return decide();
    held = decide;
  });
  bool had_data = false;
  io.on_connection([&](socket s) {
    had_data = !s.data().empty();
    s.data()["visits"] = 1;
    s.emit("hello");
  });
  auto ada = io.connect();
  const std::string first_id(ada.id());
  ada.drop();
  hold = true;
  ada.reconnect();
  for (int i = 0; i < 50; ++i) io.emit("much", std::string(1000, 'x'));
  io.run();
  hold = false;
  ASSERT_TRUE(held);
  (*held)();
  io.run();
  EXPECT_TRUE(ada.connected());
  EXPECT_FALSE(ada.recovered());
  EXPECT_FALSE(had_data);
  EXPECT_NE(ada.id(), first_id);
}

TEST(InOrder, ClosesAClientWhoseWaitingEventsTakeTooMuchMemory) {
  testing::server io;
  io.on("job", in_order([](socket s, std::string) -> task<> {
          (void)co_await s.timeout(std::chrono::minutes(1)).ask<int>("go on?");
        }));
  auto ada = io.connect();
  const std::string big(900'000, 'x');
  for (int i = 0; i < 15; ++i) ada.emit("job", big);
  EXPECT_TRUE(ada.connected());
  for (int i = 0; i < 5 && ada.connected(); ++i) ada.emit("job", big);
  EXPECT_FALSE(ada.connected());
}

TEST(Broadcast, CountsBytesOfClientsWithHandlersForOutgoingEvents) {
  options how;
  how.send_soft_bytes = 100'000;
  how.send_hard_bytes = 100'000;
  how.send_cap_bytes = 500'000;
  testing::server io(how);
  io.on_connection([](socket s) {
    s.on_any_outgoing([](const socket&, std::string_view, const args_view&) {});
  });
  auto ada = io.connect();
  ada.freeze();
  for (int i = 0; i < 20; ++i) io.emit("news", std::string(100'000, 'x'));
  io.run();
  EXPECT_EQ(io.sockets().socket_count(), 0U);
}

TEST(ManyDisconnects, TakeSeveralTurnsButKeepTheirPlaceInTheOrder) {
  for (const bool may_recover : {false, true}) {
    options how = with_recovery();
    how.lanes = 1;
    testing::server io(how);
    std::size_t ended = 0;
    std::size_t ended_at_once = 0;
    std::optional<std::size_t> counted;
    io.on_disconnect([&](socket, disconnect_reason) { ++ended; });
    io.on("clear", [&](socket) -> task<> {
      (void)io.emit("before");
      (void)(may_recover ? io.sockets().all().close_connections()
                         : io.sockets().all().disconnect_sockets(true));
      ended_at_once = ended;
      (void)io.emit("after");
      auto counting = io.sockets().all().count_sockets();
      const counted_sockets found = co_await counting;
      counted = found.sockets;
    });
    std::vector<testing::client> clients;
    while (clients.size() < 600) clients.push_back(io.connect());
    clients.front().emit("clear");
    io.run();
    EXPECT_EQ(ended_at_once, 256U);
    EXPECT_EQ(ended, 600U);
    EXPECT_EQ(counted, 0U);
    for (auto& one : clients) ASSERT_EQ(names_of(one), "before ");
    clients.back().reconnect();
    EXPECT_EQ(names_of(clients.back()), may_recover ? "after " : "");
  }
}

TEST(EventsInOrder, CountTowardsTheBuffersOfTheirUser) {
  options how;
  how.buffer_bytes_max = 1'000'000;
  how.log = logger::none();
  testing::server io(how);
  io.on("login", [](socket s, const std::string& user) { s.charge_to(user); });
  io.on("work", in_order([&](socket, std::string) -> task<> {
          co_await io.sleep(std::chrono::seconds(20));
        }));
  const auto holder = [&](const char* user, std::size_t size_bytes) {
    auto made = io.connect();
    made.emit("login", user);
    made.emit("work", "");
    made.emit("work", std::string(size_bytes, 'x'));
    return made;
  };
  const auto modest = holder("one", 200'000);
  std::vector<testing::client> greedy;
  while (greedy.size() < 20) greedy.push_back(holder("many", 90'000));
  io.advance(std::chrono::seconds(3));
  EXPECT_TRUE(modest.connected());
  EXPECT_EQ(std::ranges::count_if(greedy, &testing::client::connected), 3);
}

TEST(APlaceholderOfAClient, NeverStandsForTheBinaryDataOfAHandler) {
  testing::server io;
  error_code sent;
  io.on("relay", [&](socket s, const boost::json::value& given) {
    sent = s.emit("relayed", given, bytes("secret"));
  });
  auto client = io.connect();
  client.emit("relay", boost::json::value{{"_placeholder", true}, {"num", 0}});
  EXPECT_EQ(sent, errc::bad_arguments);
  EXPECT_EQ(names_of(client), "");
}

TEST(LargeAuthPayloads, CountTowardsTheBuffers) {
  options how;
  how.buffer_bytes_max = 2'000'000;
  how.log = logger::none();
  testing::server io(how);
  std::vector<testing::client> clients;
  for (const std::size_t size : {20'000U, 500'000U, 500'000U, 500'000U})
    clients.push_back(io.connect({.auth = {{"pad", std::string(size, 'x')}}}));
  io.advance(std::chrono::seconds(3));
  EXPECT_TRUE(clients.front().connected());
  EXPECT_EQ(std::ranges::count_if(clients, &testing::client::connected), 3);
}

TEST(AwaySessions, WithLongRoomNamesCountAsSeveral) {
  options how = with_recovery();
  how.lanes = 1;
  how.connection_state_recovery->sessions_max = 4;
  testing::server io(how);
  io.on("enter", [](socket s, const std::string& room) {
    s.charge_to(room);
    s.join(room);
    s.emit("entered");
  });
  std::vector<testing::client> clients;
  for (const std::size_t size : {5U, 5U, 20'000U}) {
    clients.emplace_back(io.connect()).emit("enter", std::string(size, 'r'));
    clients.back().drop();
  }
  for (auto& one : clients) one.reconnect();
  EXPECT_TRUE(clients[0].recovered() && clients[1].recovered());
  EXPECT_FALSE(clients[2].recovered());
}

}  // namespace
}  // namespace gossamer
