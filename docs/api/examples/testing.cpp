// The examples of docs/api/testing.md: a program's tests without ports, threads and waiting.
#include <gtest/gtest.h>

#include <atomic>
#include <chrono>
#include <gossamer/http.hpp>
#include <gossamer/testing.hpp>
#include <string>
#include <thread>

using namespace std::chrono_literals;

namespace {

TEST(ApiTesting, AServerAndItsClients) {
  // example: testing::server, testing::server::connect, testing::client::ask, testing::client::emit
  // example: testing::client::expect, testing::event::get, testing::event::size
  gossamer::testing::server io;
  io.on("say", [](gossamer::socket sender, std::string text) {
    sender.broadcast().emit("said", text);
    return text.size();
  });
  auto ada = io.connect();
  auto bob = io.connect({.auth = {{"name", "Bob"}}, .headers = {{"x-token", "42"}}});
  EXPECT_EQ(ada.ask<int>("say", "hello"), 5);
  ada.emit("say", "again");
  EXPECT_EQ(bob.expect("said").get<std::string>(0), "hello");  // the next event, in order
  EXPECT_EQ(bob.expect("said").size(), 1U);
  // end
}

TEST(ApiTesting, TimeStandsStill) {
  // example: testing::server::advance, testing::server::time, testing::world::now
  // example: testing::world::advance
  gossamer::testing::server io;
  int ring_count = 0;
  (void)io.after(1h, [&] { ++ring_count; });
  io.advance(59min);
  EXPECT_EQ(ring_count, 0);
  const auto start = io.time().now();
  io.time().advance(1min);  // Like io.advance(). A world may have several servers.
  EXPECT_EQ(ring_count, 1);
  EXPECT_EQ(io.time().now() - start, 1min);
  // end
}

TEST(ApiTesting, WhatTheServerDoes) {
  // example: testing::server::run, testing::world::run, testing::client::waiting
  // example: testing::client::next, testing::client::forget_events
  gossamer::testing::server io;
  auto ada = io.connect();
  io.emit("news", 1);
  io.emit("news", 2);
  io.run();  // executes the two queued emits
  EXPECT_EQ(ada.waiting(), 2U);
  const auto first = ada.next();  // empty if no event waits
  EXPECT_EQ(first->name, "news");
  ada.forget_events();
  io.emit("news", 3);
  io.time().run();  // the same as io.run()
  EXPECT_EQ(ada.expect("news").get<int>(), 3);
  // end
}

TEST(ApiTesting, Answers) {
  // example: testing::client::emit_with_ack, testing::pending_answer::arrived
  // example: testing::pending_answer::arguments, testing::pending_answer::get
  // example: testing::event::wants_answer, testing::event::answer
  gossamer::testing::server io;
  io.on("later", [&io](gossamer::ack reply) { (void)io.after(1s, [reply] { reply(7, "x"); }); });
  io.on("ask me", [](gossamer::socket client) -> gossamer::task<bool> {
    const auto confirmation = co_await client.ask<bool>("sure?");
    co_return (confirmation && *confirmation);
  });
  auto ada = io.connect();
  const auto late_ack = ada.emit_with_ack("later");
  EXPECT_FALSE(late_ack.arrived());
  io.advance(1100ms);
  EXPECT_EQ(late_ack.get<int>(), 7);
  EXPECT_EQ(late_ack.arguments().size(), 2U);
  const auto pending_ack = ada.emit_with_ack("ask me");
  const auto question = ada.expect("sure?");
  if (question.wants_answer()) question.answer(true);
  EXPECT_TRUE(pending_ack.get<bool>());
  // end
}

TEST(ApiTesting, State) {
  // example: testing::client::connected, testing::client::id, testing::client::refused
  // example: testing::client::disconnect_reason, testing::client::recovered
  // example: testing::connect_refusal::message, testing::connect_refusal::data
  gossamer::testing::server io;
  io.use([](gossamer::handshake handshake) -> gossamer::admission {
    if (handshake.query("token") == "42") return gossamer::admit();
    return gossamer::refuse("no token", {{"retry", false}});
  });
  io.on("leave", [](gossamer::socket client) { client.disconnect(); });
  auto ada = io.connect({.query = "&token=42"});
  auto stranger = io.connect();
  EXPECT_TRUE(ada.connected() && !ada.id().empty() && !ada.recovered());
  EXPECT_EQ(stranger.refused()->message, "no token");
  EXPECT_EQ(stranger.refused()->data.at("retry"), false);
  ada.emit("leave");
  EXPECT_EQ(ada.disconnect_reason(), "io server disconnect");
  // end
}

TEST(ApiTesting, EndsAndComesBack) {
  // example: testing::client::disconnect, testing::client::close, testing::client::drop
  // example: testing::client::reconnect, testing::client::on
  gossamer::testing::server io;
  std::string last_reason;
  io.sockets().on_disconnect([&](gossamer::socket, gossamer::disconnect_reason reason) {
    last_reason = gossamer::text(reason);
  });
  auto ada = io.connect();
  int greetings = 0;
  ada.on("hello", [&](const gossamer::testing::event&) {
    ++greetings;
  });  // these events no longer reach expect()
  ada.disconnect();
  EXPECT_EQ(last_reason, "client namespace disconnect");
  ada.reconnect();
  ada.drop();  // as if a cable was pulled; close() is the client's own end
  EXPECT_EQ(last_reason, "transport close");
  ada.reconnect();
  io.emit("hello");
  io.run();
  EXPECT_EQ(greetings, 1);
  ada.close();
  EXPECT_FALSE(ada.connected());
  // end
}

TEST(ApiTesting, FreezesAndThaws) {
  // example: testing::client::freeze, testing::client::thaw
  gossamer::testing::server io;
  auto ada = io.connect();
  ada.freeze();  // The client neither reads nor writes, like a phone in a tunnel.
  io.emit("news");
  io.run();
  EXPECT_EQ(ada.waiting(), 0U);
  ada.thaw();
  ada.expect("news");
  // end
}

TEST(ApiTesting, Namespaces) {
  // example: testing::client::join, testing::client::send_raw
  gossamer::testing::server io;
  io.of("/desk").on("where", [](gossamer::socket client) { return client.nsp(); });
  auto ada = io.connect();
  auto at_desk = ada.join("/desk");  // on the same connection
  EXPECT_EQ(at_desk.ask<std::string>("where"), "/desk");
  ada.send_raw("2[1,2,3");  // A malformed packet closes the connection.
  EXPECT_FALSE(ada.connected());
  // end
}

TEST(ApiTesting, SeveralServers) {
  // example: testing::world, testing::world::run_until, testing::connect_options::nsp
  // example: testing::connect_options::auth, testing::connect_options::headers
  // example: testing::connect_options::query, testing::connect_options::answers_pings
  // example: testing::connect_options::lane
  gossamer::testing::world world;
  gossamer::testing::server first(world), second(world);  // with one clock
  gossamer::testing::connect_options options;
  options.nsp = "/";
  options.auth = {{"name", "Ada"}};
  options.headers = {{"x-token", "42"}};
  options.query = "&room=tea";
  options.answers_pings = false;  // closed at the ping timeout
  options.lane = 0;
  const auto ada = first.connect(options);
  world.advance(1min);
  EXPECT_FALSE(ada.connected());
  // run_until waits in real time, here for another thread.
  std::atomic<bool> done{false};
  std::thread worker([&] { done = true; });
  EXPECT_TRUE(world.run_until([&] { return done.load(); }));
  worker.join();
  // end
}

TEST(ApiTesting, Routes) {
  // example: testing::server::request, testing::request_options::headers
  // example: testing::request_options::body, testing::request_options::json
  gossamer::testing::server io;
  io.http().post("/sum", [](std::vector<int> numbers) { return numbers.at(0) + numbers.at(1); });
  EXPECT_EQ(io.request("POST", "/sum", {.json = boost::json::array{1, 2}}).body, "3");
  const gossamer::http::response response =
      io.request("POST", "/sum", {.headers = {{"Content-Type", "text/csv"}}, .body = "1,2"});
  EXPECT_EQ(response.status, 415U);
  // end
}

TEST(ApiTesting, RoutesThatWait) {
  // example: testing::server::start_request, testing::pending_response::arrived
  // example: testing::pending_response::get
  gossamer::testing::server io;
  io.http().get("/tea", [&io]() -> gossamer::task<std::string> {
    co_await io.sleep(3s);
    co_return "ready";
  });
  const auto tea = io.start_request("GET", "/tea");
  EXPECT_FALSE(tea.arrived());
  io.advance(4s);
  EXPECT_EQ(tea.get().body, "ready");
  // end
}

TEST(ApiTesting, Failures) {
  // example: testing::server::crash, testing::server::freeze, testing::server::thaw
  // example: testing::world::partition, testing::world::heal
  gossamer::options options;
  options.cluster.listen = "memory";
  gossamer::testing::world world;
  gossamer::testing::server a(world, options), b(world, options), c(world, options);
  auto ada = a.connect();
  world.partition({a});  // b and c are the other side.
  b.emit("news");
  world.advance(10s);
  EXPECT_EQ(ada.waiting(), 0U);
  world.heal();
  world.advance(15s);
  ada.expect("news");
  a.freeze();  // like SIGSTOP
  const auto late_client = a.connect();
  EXPECT_FALSE(late_client.connected());
  a.thaw();
  EXPECT_TRUE(late_client.connected());
  a.crash();  // like kill -9
  EXPECT_EQ(ada.disconnect_reason(), "transport close");
  // end
}

}  // namespace
