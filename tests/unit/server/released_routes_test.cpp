// HTTP handlers as released programs may write them.
#include "gateway/http/exchange.hpp"
#include "gossamer/guarded.hpp"
#include "gossamer/waiting.hpp"
#include "tests/unit/server/loopback.hpp"

#include <gtest/gtest.h>

namespace gossamer::test {
namespace {

/// Waits for a blocking thread, and answers whether it is then on its lane again.
struct waiting_handler final : http::request_handler {
  explicit waiting_handler(server& of) : io(of) {}
  void on_body(std::shared_ptr<http::exchange> incoming) override {
    run_detached(answer(std::move(incoming)), nullptr, [](const auto&) {});
  }
  task<> answer(std::shared_ptr<http::exchange> incoming) {
    lane* const home = lane::current();
    co_await completion<>([&](auto done) { (void)io.after(milliseconds(0), done); });
    http::response made;
    made.body = lane::current() == home ? "same lane" : "another lane";
    (void)home->post([incoming, made]() mutable { incoming->respond(std::move(made)); });
  }
  server& io;
};

TEST(ReleasedRoutes, AMountedHandlerIsACallbackOfItsLane) {
  loopback_server node([](options&) {});
  node.io.http().mount("/own", 0, std::make_shared<waiting_handler>(node.io));
  const auto port = node.listen();
  std::array clients{test_client(port), test_client(port)};  // one on each lane
  for (auto& client : clients) EXPECT_EQ(client.get("/own").body, "same lane");
}

TEST(ReleasedRoutes, AHandlerThatKeepsItsResponderAnswersLater) {
  loopback_server node([](options&) {});
  node.io.http().get("/later", [&](const auto&, auto& response) {
    (void)node.io.after(milliseconds(0), [response]() mutable { response.send("the answer"); });
    return std::string("a result that means nothing");
  });
  node.io.http().get("/now", [](const auto&, auto&) { return std::string("the result"); });
  test_client client(node.listen());
  EXPECT_EQ(client.get("/later").body, "the answer");
  EXPECT_EQ(client.get("/now").body, "the result");
}

TEST(ReleasedRoutes, ThatWaitAreBoundedAfterTheirClientsHaveGone) {
  std::atomic<int> waiting_count = 0;
  loopback_server node([](options& settings) { settings.buffer_bytes_max = 32U << 20U; });
  node.io.http().post("/slow", [&](const http::routed_request&, http::responder&) -> task<> {
    co_await completion<>([&](auto done) {
      (void)node.io.after(std::chrono::hours(1), done);
      ++waiting_count;
    });
  });
  node.io.http().get("/now", [](const auto&, auto&) { return std::string("the result"); });
  // The client's share is half of the 16 MiB for unfinished work.
  const auto port = node.listen();
  const std::string body(950'000, 'x');
  for (int count = 1; count <= 8; ++count) {
    const test_client client(port);
    client.request("POST", "/slow", body);
    ASSERT_TRUE(eventually([&] { return waiting_count == count; }));
  }
  test_client client(port);
  const http_answer refusal = client.post("/slow", body);
  EXPECT_EQ(refusal.status, 503U);
  EXPECT_TRUE(refusal.body.contains("overloaded"));
  EXPECT_EQ(client.get("/now").body, "the result");
}

/// Answers the responders that it is given when the test says so.
struct waiting_room {
  std::string add(http::responder response) {
    waiting.with([&](auto& all) { all.push_back(std::move(response)); });
    return "a ticket";
  }
  /// The answer to a GET whose responder ends by `end`.
  template <class End>
  std::string get(std::uint16_t port, const std::string& path, End end) {
    test_client client(port);
    client.send("GET " + path + " HTTP/1.1\r\nHost: h\r\n\r\n");
    EXPECT_TRUE(eventually([&] { return waiting.with([](auto& all) { return !all.empty(); }); }));
    // The handler has returned when its lane, the only one, serves another request.
    EXPECT_EQ(test_client(port).get("/none").status, 404U);
    waiting.with([&](auto& all) { end(std::exchange(all, {}).front()); });
    return client.answer().body;
  }
  guarded<std::vector<http::responder>> waiting;
};

TEST(ReleasedRoutes, AHandlerThatGivesItsResponderAwayAnswersLater) {
  waiting_room room;
  loopback_server node([](options& to) { to.lanes = 1; });
  auto& app = node.io.http();
  app.get("/moved", [&](const auto&, auto& response) { return room.add(std::move(response)); });
  app.get("/by-value", [&](const http::routed_request&, http::responder response) {
    return room.add(std::move(response));
  });
  app.get("/task",
          [&](const auto&, auto& response) -> task<std::string> { co_return room.add(response); });
  app.get("/task-moved", [&](http::routed_request, http::responder response) -> task<std::string> {
    co_await completion<>([&](auto done) { done(); });
    co_return room.add(std::move(response));
  });
  const auto port = node.listen();
  for (const char* const path : {"/moved", "/by-value", "/task", "/task-moved"}) {
    EXPECT_EQ(room.get(port, path, [](auto kept) { kept.send("later"); }), "later") << path;
    EXPECT_EQ(room.get(port, path, [](const auto&) {}), "a ticket") << path;
  }
}

TEST(ReleasedRoutes, ACoroutineThatKeepsOnlyItsRequestAnswersWithItsResult) {
  guarded<std::vector<http::routed_request>> kept;
  loopback_server node([](options&) {});
  node.io.http().get("/", [&](http::routed_request request, http::responder) -> task<std::string> {
    kept.with([&](auto& all) { all.push_back(request); });
    co_return "the result";
  });
  EXPECT_EQ(test_client(node.listen()).get("/").body, "the result");
  kept.with([](auto& all) { all.clear(); });
}

}  // namespace
}  // namespace gossamer::test
