// The examples of volatile packets, which are not sent to a busy client. Ada is busy, because she
// reads nothing. Bob is not busy.
#include <gtest/gtest.h>

#include <gossamer/testing.hpp>
#include <string>

namespace {

class ApiVolatile : public testing::Test {
 protected:
  ApiVolatile() {
    io.on("busy", [this](gossamer::socket client) { ada = client; });
    io.on_connection([](gossamer::socket client) { client.join("desk"); });
    busy_client.emplace(io.connect());
    idle_client.emplace(io.connect());
    busy_client->emit("busy");
    busy_client->freeze();
    ada.emit("fills", std::string(1000, 'a'));
    io.run();
  }
  /// What is sent to both reaches Bob only.
  void expect_that_only_bob_hears(const char* name) {
    io.run();
    idle_client->expect(name);
    busy_client->thaw();
    busy_client->expect("fills");
    EXPECT_EQ(busy_client->waiting(), 0U);
  }
  gossamer::testing::server io;
  gossamer::socket ada;
  std::optional<gossamer::testing::client> busy_client, idle_client;
};

TEST_F(ApiVolatile, Socket) {
  gossamer::error_code error;
  io.on("where", [&](gossamer::socket client) {
    // example: socket::volatile_
    client.volatile_().emit("position", 47.5, 8.5);  // This client is idle, so the event is sent.
    error = ada.volatile_().emit("position", 1.0, 2.0);  // Ada is busy: errc::dropped
    // end
  });
  idle_client->emit("where");
  EXPECT_EQ(error, gossamer::errc::dropped);
  expect_that_only_bob_hears("position");
}

TEST_F(ApiVolatile, SocketOperator) {
  gossamer::error_code error;
  io.on("where", [&](gossamer::socket client) {
    // example: socket_operator::volatile_
    client.compress(false).volatile_().emit("position", 1);
    error = ada.compress(false).volatile_().emit("position", 2);  // errc::dropped
    // end
  });
  idle_client->emit("where");
  EXPECT_EQ(error, gossamer::errc::dropped);
  expect_that_only_bob_hears("position");
}

TEST_F(ApiVolatile, BroadcastOperator) {
  // example: broadcast_operator::volatile_
  io.to("desk").volatile_().emit("position", 1, 2);  // Busy clients do not get this event.
  // end
  expect_that_only_bob_hears("position");
}

TEST_F(ApiVolatile, Nsp) {
  auto desk = io.sockets();
  // example: nsp::volatile_
  desk.volatile_().emit("position", 1, 2);
  // end
  expect_that_only_bob_hears("position");
}

TEST_F(ApiVolatile, Server) {
  // example: server::volatile_
  io.volatile_().emit("position", 1, 2);
  // end
  expect_that_only_bob_hears("position");
}

}  // namespace
