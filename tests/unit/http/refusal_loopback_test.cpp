// The requests that the HTTP server refuses by itself: status, close without a reset, counter.
#include "tests/unit/http/test_server.hpp"
#include "tests/unit/lanes/waiting.hpp"

#include <gtest/gtest.h>

#include <array>
#include <string>
#include <thread>

namespace gossamer::http::test {
namespace {

class HttpRefusal : public loopback {
 protected:
  std::uint64_t count(refusal why) { return http->stats().refusals[static_cast<std::size_t>(why)]; }
  void expect_refused(client& c, refusal why) {
    const auto got = c.read_answer();
    EXPECT_EQ(got.status(), status_of(why));
    EXPECT_EQ(got.field("Connection"), "close");
    EXPECT_EQ(c.read_all(), "");
    EXPECT_FALSE(c.was_reset());
    EXPECT_EQ(count(why), 1U);
  }
  static server_options quick() {
    server_options options;
    options.headers_timeout = options.http_request_body_timeout = options.keep_alive_timeout =
        milliseconds(60);
    return options;
  }
  /// Connects and writes while the lane waits, so that no time limit ends between the two.
  client opened_with(std::string_view text) {
    std::promise<void> written;
    (void)lanes->at(0).post([until = written.get_future()] { until.wait(); });
    client made(port);
    made.write(text);
    written.set_value();
    return made;
  }
};

TEST_F(HttpRefusal, AnswersGarbageWith400) {
  start(echo);
  client c(port);
  c.write("\x16\x03\x01");
  expect_refused(c, refusal::malformed);
}

TEST_F(HttpRefusal, AnswersAnUnsupportedVersionWith505) {
  start(echo);
  client c(port);
  c.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n");
  expect_refused(c, refusal::bad_version);
}

TEST_F(HttpRefusal, AnswersALargeHeadWith431) {
  start(echo);
  client c(port);
  c.write("GET / HTTP/1.1\r\nHost: x\r\nA: " + std::string(17'000, 'a'));
  expect_refused(c, refusal::head_too_large);
}

TEST_F(HttpRefusal, RefusesABodyByTheLimitOfItsRoute) {
  start(echo);
  client small(port);
  small.write("POST /small HTTP/1.1\r\nHost: x\r\nContent-Length: 11\r\n\r\n");
  expect_refused(small, refusal::body_too_large);
  client large(port);
  large.write("POST /large HTTP/1.1\r\nHost: x\r\nContent-Length: 11\r\n\r\nhello world");
  EXPECT_EQ(large.read_answer().status(), 200U);
}

TEST_F(HttpRefusal, AnswersWhileTheClientStillSends) {
  start(echo);
  client c(port);
  c.write("POST /small HTTP/1.1\r\nHost: x\r\nContent-Length: 500000\r\n\r\n");
  c.write(std::string(500'000, 'b'));
  expect_refused(c, refusal::body_too_large);
}

TEST_F(HttpRefusal, SendsNoContinueForABodyItRefuses) {
  start(echo);
  client c(port);
  c.write("POST /small HTTP/1.1\r\nHost: x\r\nExpect: 100-continue\r\nContent-Length: 11\r\n\r\n");
  expect_refused(c, refusal::body_too_large);
}

TEST_F(HttpRefusal, AnswersEarlierRequestsFirst) {
  std::promise<std::shared_ptr<exchange>> seen;
  start([&seen](std::shared_ptr<exchange> x) { seen.set_value(std::move(x)); });
  client c(port);
  c.write("GET /first HTTP/1.1\r\nHost: x\r\n\r\nBAD\r\n");
  auto held = seen.get_future().get();
  on_lane([&held] {
    echo(held);
    held.reset();
  });
  EXPECT_EQ(c.read_answer().body, "GET /first\n");
  expect_refused(c, refusal::malformed);
}

TEST_F(HttpRefusal, ClosesAClientWhoseHeadArrivesTooSlowly) {
  start(echo, quick());
  client c = opened_with("GET / HTTP/1.1\r\nHo");
  expect_refused(c, refusal::head_timeout);
}

TEST_F(HttpRefusal, ClosesAClientWhoseBodyDoesNotArrive) {
  start(echo, quick());
  client c = opened_with("POST / HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n\r\nab");
  expect_refused(c, refusal::body_timeout);
}

TEST_F(HttpRefusal, ClosesSilentAndIdleConnectionsQuietly) {
  start(echo, quick());
  client silent(port);
  EXPECT_EQ(silent.read_all(), "");
  client idle = opened_with("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  idle.read_answer();
  EXPECT_EQ(idle.read_all(), "");
  EXPECT_FALSE(idle.was_reset());
  EXPECT_EQ(http->stats().idle_closed, 2U);
}

TEST_F(HttpRefusal, WaitsForAHandlerWithoutATimeLimit) {
  std::promise<std::shared_ptr<exchange>> seen;
  start([&seen](std::shared_ptr<exchange> x) { seen.set_value(std::move(x)); }, quick());
  client waiting = opened_with("GET /wait HTTP/1.1\r\nHost: x\r\n\r\n");
  auto held = seen.get_future().get();
  client other(port);  // shows when the time limit for silent clients has passed
  EXPECT_EQ(other.read_all(), "");
  on_lane([&held] {
    EXPECT_TRUE(held->open());
    echo(held);
    held.reset();
  });
  EXPECT_EQ(waiting.read_answer().body, "GET /wait\n");
}

TEST_F(HttpRefusal, ClosesAClientThatReadsNothingOfItsAnswer) {
  server_options options;
  options.write_stall_max = milliseconds(100);
  start(
      [](std::shared_ptr<exchange> x) {
        response out;
        out.body.assign(32'000'000, 'x');
        x->respond(std::move(out));
      },
      options);
  std::array clients{client(port, 4096), client(port, 4096)};
  clients[0].write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  clients[1].write("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  // The clients never read, so the server's counter shows when the server has finished.
  while (http->stats().connections_closed < clients.size())
    std::this_thread::sleep_for(milliseconds(1));
  for (client& c : clients) EXPECT_LT(c.read_all().size(), 32'000'000U);
}

// The kernel takes more of an answer only when much of its buffer is free. So the server writes
// nothing for longer than the limit, although the client reads all the time.
TEST_F(HttpRefusal, KeepsAClientThatReadsItsAnswerSlowly) {
  constexpr std::size_t size = 16'000'000;
  server_options options;
  options.write_stall_max = seconds(2);
  start(
      [](const std::shared_ptr<exchange>& x) {
        response out;
        out.body.assign(size, 'x');
        x->respond(std::move(out));
      },
      options);
  std::array clients{client(port, 32'768), client(port, 32'768)};
  clients[0].write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  clients[1].write("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  constexpr std::size_t piece = 16'384;
  constexpr std::size_t pieces = 60;  // for longer than send_stall_ms
  for (std::size_t i = 0; i < pieces; ++i) {
    for (client& c : clients) EXPECT_EQ(c.read(piece).size(), piece);
    std::this_thread::sleep_for(milliseconds(100));
  }
  constexpr std::size_t rest = size - pieces * piece;
  for (client& c : clients) EXPECT_EQ(c.read(rest).size(), rest);
}

TEST_F(HttpRefusal, RefusesConnectionsOverTheLimit) {
  server_options options;
  options.connections_max = 1;
  gossamer::testing::log_lines log;
  options.log = log.make();
  start(echo, options);
  client first(port);
  first.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(first.read_answer().status(), 200U);
  client second(port);
  expect_refused(second, refusal::server_full);
  EXPECT_NE(log.wait_for("connections are used up: refusing new ones capacity=1"), "");
  first.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(first.read_answer().status(), 200U);
}

}  // namespace
}  // namespace gossamer::http::test
