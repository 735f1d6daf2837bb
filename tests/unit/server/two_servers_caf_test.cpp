// Several servers in one process: on one actor system, on two, and one after the other.
#include "tests/unit/server/heap.hpp"
#include "tests/unit/server/loopback.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/group_manager.hpp>
#include <caf/send.hpp>
#include <gmock/gmock.h>

#include <atomic>
#include <csignal>
#include <future>
#include <gossamer/actors.hpp>
#include <memory>
#include <stdexcept>
#include <string>
#include <thread>
#include <vector>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

options quiet(std::size_t lanes) {
  options how;
  how.lanes = lanes;
  how.log = logger(log_level::off, [](log_level, std::string_view) {});
  return how;
}
std::uint16_t port_of(server& io) {
  return io.listen({.host = "127.0.0.1", .port = 0}).value().port;
}

// Each server runs its handlers one at a time. They disconnect sockets of the other server.
TEST(TwoServers, MayDisconnectEachOthersSockets) {
  caf::actor_system_config config;
  configure(config, {.lanes = 2});
  caf::actor_system system(config);
  // They need no lock, because handlers run one at a time.
  std::vector<socket> in_east;
  std::vector<socket> in_west;
  std::atomic<int> ended{0};
  server east(system, quiet(2));
  server west(system, quiet(2));
  east.sockets().single_lane();
  west.sockets().single_lane();
  east.on_connection([&](socket s) {
    in_east.push_back(s);
    s.on_disconnect([&](const socket&, disconnect_reason) { ++ended; });
    s.on("go", [&] {
      for (auto& one : in_west) (void)one.disconnect();
    });
  });
  west.on_connection([&](socket s) {
    in_west.push_back(s);
    s.on_disconnect([&](const socket&, disconnect_reason) {
      ++ended;
      for (auto& one : in_east) (void)one.disconnect();
    });
  });
  const auto east_port = port_of(east);
  const auto west_port = port_of(west);
  std::vector<std::unique_ptr<socket_client>> clients;
  for (int i = 0; i < 4; ++i) {
    clients.push_back(std::make_unique<socket_client>(east_port));
    clients.push_back(std::make_unique<socket_client>(west_port));
  }
  clients.front()->emit(R"(["go"])");
  EXPECT_TRUE(eventually([&] { return ended == 8; }));
}

TEST(TwoServers, CountOnlyTheirOwnClients) {
  caf::actor_system_config config;
  configure(config, {.lanes = 1});
  caf::actor_system system(config);
  server crowded(system, quiet(1));
  auto how = quiet(1);
  how.connections_max = 1;
  server small(system, how);
  const auto port = port_of(crowded);
  const socket_client first(port);
  const socket_client second(port);
  const auto small_port = port_of(small);
  const socket_client third(small_port);
  EXPECT_EQ(small.counts().connections, 1U);
  EXPECT_ANY_THROW(socket_client{small_port});
}

TEST(TwoServers, MayStopWhileTheQueueOfTheOtherIsFull) {
  std::promise<void> entered;
  std::promise<void> may_go_on;
  auto narrow = quiet(1);
  narrow.lane_inbox_bytes_max = 64U << 10U;
  server slow(narrow);
  slow.on("hold", [&] {
    entered.set_value();
    may_go_on.get_future().wait();
  });
  auto feeder = std::make_unique<server>(quiet(1));
  std::atomic<bool> fed{false};
  feeder->on("forward", [to = slow.sockets(), &fed]() mutable {
    const std::string big(50U << 10U, 'x');
    for (int i = 0; i < 3; ++i) (void)to.emit("big", big);
    fed = true;
  });
  socket_client held(port_of(slow));
  held.emit(R"(["hold"])");
  entered.get_future().wait();
  {
    socket_client feeds(port_of(*feeder));
    feeds.emit(R"(["forward"])");
    EXPECT_TRUE(eventually([&] { return fed.load(); }));
  }
  (void)feeder->stop({100ms});
  feeder.reset();
  may_go_on.set_value();
  EXPECT_THAT(held.next(), HasSubstr("big"));  // its lane has woken the lanes that still exist
}

// A server knows its own lanes by their numbers. A lane of another server must not be mistaken for
// one of them.
TEST(TwoServers, MayEmitFromEachOthersHandlers) {
  auto keeps = quiet(1);
  keeps.connection_state_recovery = connection_state_recovery_options{};
  server news(keeps);
  server desk(quiet(3));
  desk.on("publish",
          [to = news.sockets()](int number) mutable { return !to.emit("news", number); });
  socket_client hears(port_of(news));
  const auto port = port_of(desk);
  for (int i = 0; i < 6; ++i) {  // on each lane
    socket_client says(port);
    says.emit("[\"publish\"," + std::to_string(i) + "]", "7");
    EXPECT_EQ(says.answer(), "[true]");
    EXPECT_THAT(hears.next(), HasSubstr("news\"," + std::to_string(i)));
  }
}

TEST(TwoServers, MayStopWhileTheOtherSchedulesACall) {
  server stays(quiet(1));
  for (int round = 0; round < 50; ++round) {
    auto ends = std::make_unique<server>(quiet(1));
    std::promise<void> asked;
    (void)stays.after(0ms, [&] {
      (void)ends->after(1ms, [] {});
      asked.set_value();
    });
    asked.get_future().wait();
    (void)ends->stop({1s});
    EXPECT_EQ(ends->emit("x"), errc::server_stopped);
    ends.reset();
    EXPECT_FALSE(stays.emit("x"));
  }
}

TEST(Server, MayBeCountedWhileItStartsToListen) {
  server io(quiet(1));
  std::atomic<bool> over{false};
  std::jthread counts([&] {
    while (!over) (void)io.counts();
  });
  for (int i = 0; i < 50; ++i) (void)port_of(io);
  over = true;
  const socket_client visitor(port_of(io));
  EXPECT_GE(io.counts().connections, 1U);
}

TEST(Groups, EndWithTheServerEvenForAParentNamespace) {
  server io(quiet(2));
  auto parent = io.of_pattern("/desk-[0-9]");
  const auto member = io.system().spawn(
      [](caf::event_based_actor* self, const caf::group& room) -> caf::behavior {
        self->join(room);
        return {[](const room_event&) {}, [](int number) { return number; }};
      },
      room_of(parent, "lobby"));
  (void)member;
  EXPECT_TRUE(io.stop({20s}).clean);
}

TEST(TwoServers, LeakNothingOnOneActorSystem) {
  caf::actor_system_config config;
  configure(config, {.lanes = 2});
  caf::actor_system system(config);
  std::ptrdiff_t objects = 0;
  constexpr int rounds = 40;
  for (int round = 0; round < rounds; ++round) {
    auto how = quiet(2);
    how.connection_state_recovery = connection_state_recovery_options{};
    auto io = std::make_unique<server>(system, std::move(how));
    io->on_connection([](socket s) { s.join("hall"); });
    io->on("echo", [](std::string text) { return text; });
    (void)io->after(1h, [] {});
    {
      socket_client ada(port_of(*io));
      EXPECT_EQ(ada.echo("hello"), R"(["hello"])");
    }
    EXPECT_TRUE(io->stop({5s}).clean);
    io.reset();
    if (round == 4) objects = live_heap_objects();  // after everything that is created only once
  }
  EXPECT_LT(live_heap_objects() - objects, rounds);
}

TEST(TwoServers, StopAtTheSameSignal) {
  server east(quiet(1));
  server west(quiet(1));
  std::promise<void> waiting;
  std::atomic<int> ended{0};
  const auto old = std::signal(SIGTERM, SIG_IGN);  // for signals before both servers wait
  {
    std::jthread first([&] { (void)east.run(), ++ended; });
    std::jthread second([&] { (void)west.run(), ++ended; });
    EXPECT_TRUE(eventually([&] {
      std::raise(SIGTERM);
      return ended == 2;
    }));
  }
  (void)east.run();                               // returns at once when called again
  EXPECT_EQ(std::signal(SIGTERM, old), SIG_IGN);  // as it was before
}

// The error of a call in a handler that would wait for the handler's own lane.
std::string complaint_of(const std::function<void()>& call) {
  try {
    call();
  } catch (const std::logic_error& refused) {
    return refused.what();
  }
  return "not refused";
}

TEST(ServerInAHandler, RefusesCallsThatWouldWaitForTheHandler) {
  server io(quiet(1));
  std::promise<std::vector<std::string>> told;
  (void)io.after(0ms, [&] {
    told.set_value({complaint_of([&] { (void)io.stop(); }), complaint_of([&] { (void)io.run(); }),
                    complaint_of([&] { (void)io.listen({.host = "127.0.0.1", .port = 0}); }),
                    complaint_of([&] { (void)io.poll(); })});
  });
  const auto lines = told.get_future().get();
  EXPECT_THAT(lines[0], HasSubstr("server::stop was called in a handler"));
  EXPECT_THAT(lines[1], HasSubstr("server::run was called in a handler"));
  EXPECT_THAT(lines[2], HasSubstr("server::listen was called in a handler"));
  EXPECT_THAT(lines[3], HasSubstr("server::poll was called in a handler"));
  EXPECT_TRUE(io.stop({milliseconds(60'000)}).clean);
}

TEST(SocketDeathTest, AbortsOnACallFromAnotherThread) {
  ::testing::FLAGS_gtest_death_test_style = "threadsafe";
  EXPECT_DEATH(
      {
        std::promise<socket> joined;
        server io(quiet(1));
        io.on_connection([&](socket s) { joined.set_value(s); });
        const socket_client ada(port_of(io));
        (void)joined.get_future().get().rooms();
      },
      "gossamer: rooms, .*was called on another thread");
}

// A child namespace may end after it was found by name and before it is used.
TEST(Groups, CanBeFoundWhileChildNamespacesComeAndGo) {
  auto how = quiet(2);
  how.cleanup_empty_child_namespaces = true;
  server io(how);
  io.of_pattern("/child-[0-9]").on_connection([](socket s) { s.join("lobby"); });
  const auto port = port_of(io);
  std::atomic<bool> over{false};
  std::vector<std::jthread> lookers;
  for (int i = 0; i < 2; ++i) {
    lookers.emplace_back([&] {
      while (!over) {
        const auto found = io.system().groups().get("room", "/child-1,lobby");
        if (found && *found) (void)to_string(*found);
      }
    });
  }
  for (int round = 0; round < 200; ++round) {
    test_client wire(port);
    wire.upgrade(websocket_url);
    (void)wire.frame();
    wire.text("40/child-" + std::to_string(round % 3) + ",");
    EXPECT_THAT(wire.frame(), HasSubstr("text:40/child-"));
  }
  over = true;
}

// A program's actors on the server's system end with the server, after all messages from the last
// handlers.
TEST(Server, EndsTheActorsOnItsSystem) {
  std::vector<int> heard;
  server io(quiet(2));
  const auto counts = io.system().spawn([&heard](caf::event_based_actor*) -> caf::behavior {
    return {[&heard](int number) { heard.push_back(number); }};
  });
  const auto idle = io.system().spawn([](caf::event_based_actor* self) -> caf::behavior {
    self->spawn([](caf::event_based_actor*) -> caf::behavior { return {[](int) {}}; });
    return {[](int) {}};
  });
  io.on("keeps a handle", [counts] { caf::anon_send(counts, 0); });
  io.sockets().on_disconnect([counts](const socket&, disconnect_reason) {
    for (int i = 1; i <= 100; ++i) caf::anon_send(counts, i);
  });
  socket_client ada(port_of(io));
  const auto report = io.stop({20s});
  EXPECT_TRUE(report.clean) << report.actors;
  EXPECT_EQ(heard.size(), 100U);
}

}  // namespace
}  // namespace gossamer::test
