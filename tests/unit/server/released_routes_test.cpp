// HTTP handlers as released programs may write them.
#include "gateway/http/exchange.hpp"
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

}  // namespace
}  // namespace gossamer::test
