// HTTP over real sockets: exact bytes, order, bodies, keep-alive.
#include "tests/unit/http/test_server.hpp"

#include <gtest/gtest.h>

#include <atomic>
#include <set>
#include <string>
#include <string_view>
#include <unistd.h>
#include <vector>

namespace gossamer::http::test {
namespace {

class HttpLoopback : public loopback {};

TEST_F(HttpLoopback, AnswersWithExactBytes) {
  start([](std::shared_ptr<exchange> x) {
    response out;
    out.headers.add("X-One", "1");
    out.body = "hello";
    x->respond(std::move(out));
  });
  client c(port);
  c.write("GET /a?b HTTP/1.1\r\nHost: x\r\n\r\n");
  const std::string expected =
      "HTTP/1.1 200 OK\r\nX-One: 1\r\nContent-Length: 5\r\nConnection: keep-alive\r\n"
      "Keep-Alive: timeout=75\r\n\r\nhello";
  EXPECT_EQ(c.read(expected.size()), expected);
}

TEST_F(HttpLoopback, KeepsTheConnectionForFurtherRequests) {
  start(echo);
  client c(port);
  for (int i = 0; i < 3; ++i) {
    c.write("POST /n HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\nabc");
    EXPECT_EQ(c.read_answer().body, "POST /n\nabc");
  }
  EXPECT_EQ(http->stats().connections_opened, 1U);
  EXPECT_EQ(http->stats().requests, 3U);
}

TEST_F(HttpLoopback, ReadsARequestThatArrivesByteByByte) {
  start(echo);
  client c(port);
  const std::string request =
      "POST /t HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: "
      "chunked\r\n\r\n3\r\nabc\r\n2;e=1\r\nde\r\n0\r\n"
      "T: 1\r\n\r\n";
  for (const char byte : request) c.write({&byte, 1});
  EXPECT_EQ(c.read_answer().body, "POST /t\nabcde");
}

TEST_F(HttpLoopback, ClosesAfterConnectionClose) {
  start(echo);
  client c(port);
  c.write("GET / HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n");
  const auto got = c.read_answer();
  EXPECT_EQ(got.field("Connection"), "close");
  EXPECT_EQ(c.read_all(), "");
  EXPECT_FALSE(c.was_reset());
}

TEST_F(HttpLoopback, ClosesAfterHttp10UnlessKeepAliveIsAsked) {
  start(echo);
  client old(port);
  old.write("GET / HTTP/1.0\r\n\r\n");
  EXPECT_EQ(old.read_answer().field("Connection"), "close");
  EXPECT_EQ(old.read_all(), "");

  client kept(port);
  for (int i = 0; i < 2; ++i) {
    kept.write("GET / HTTP/1.0\r\nConnection: keep-alive\r\n\r\n");
    EXPECT_EQ(kept.read_answer().field("Connection"), "keep-alive");
  }
}

TEST_F(HttpLoopback, WarnsOnceAMinuteAboutAProxyWithHttp10) {
  std::atomic<int> told{0};
  server_options options;
  options.log = logger(log_level::warn, [&](log_level, std::string_view line) {
    if (line.find("proxy_http_version 1.1") != std::string_view::npos) ++told;
  });
  start(echo, std::move(options));
  for (int i = 0; i < 3; ++i) {
    client c(port);
    c.write("GET / HTTP/1.0\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\r\n");
    EXPECT_EQ(c.read_answer().status(), 200U);
    c.read_all();
  }
  EXPECT_EQ(told.load(), 1);
}

TEST_F(HttpLoopback, SendsNoBodyToHead) {
  start(echo);
  client c(port);
  c.write("HEAD /x HTTP/1.1\r\nHost: x\r\n\r\nGET /y HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(c.read_answer(true).field("Content-Length"), "8");
  EXPECT_EQ(c.read_answer().body, "GET /y\n");
}

TEST_F(HttpLoopback, AnswersPipelinedRequestsInTheirOrder) {
  std::vector<std::shared_ptr<exchange>> held;
  start([&held](std::shared_ptr<exchange> x) {
    held.push_back(std::move(x));
    if (held.size() != 3) return;
    for (const std::size_t i : {2U, 0U, 1U}) echo(held[i]);
    held.clear();
  });
  client c(port);
  c.write(
      "GET /0 HTTP/1.1\r\nHost: x\r\n\r\nGET /1 HTTP/1.1\r\nHost: x\r\n\r\nGET /2 "
      "HTTP/1.1\r\nHost: "
      "x\r\n\r\n");
  for (const auto* wanted : {"GET /0\n", "GET /1\n", "GET /2\n"}) {
    EXPECT_EQ(c.read_answer().body, wanted);
  }
  stop();  // because the handler uses `held`
}

TEST_F(HttpLoopback, StopsReadingAtThePipelineLimitAndContinuesLater) {
  std::vector<std::shared_ptr<exchange>> held;
  std::size_t most = 0;
  server_options options;
  options.pipeline_max = 4;
  start(
      [&](std::shared_ptr<exchange> x) {
        held.push_back(std::move(x));
        most = std::max(most, held.size());
        if (held.size() == 4 || held.back()->req().target == "/last") {
          for (auto& each : held) echo(each);
          held.clear();
        }
      },
      options);
  client c(port);
  std::string all;
  for (int i = 0; i < 99; ++i) all += "GET /n HTTP/1.1\r\nHost: x\r\n\r\n";
  all += "GET /last HTTP/1.1\r\nHost: x\r\n\r\n";
  c.write(all);
  for (int i = 0; i < 99; ++i) ASSERT_EQ(c.read_answer().body, "GET /n\n");
  EXPECT_EQ(c.read_answer().body, "GET /last\n");
  stop();  // ends the lane, so that the test may read what the handler wrote
  EXPECT_EQ(most, 4U);
}

TEST_F(HttpLoopback, SendsContinueBeforeTheBody) {
  start(echo);
  client c(port);
  c.write("PUT / HTTP/1.1\r\nHost: x\r\nContent-Length: 2\r\nExpect: 100-continue\r\n\r\n");
  EXPECT_EQ(c.read(25), "HTTP/1.1 100 Continue\r\n\r\n");
  c.write("ab");
  EXPECT_EQ(c.read_answer().body, "PUT /\nab");
}

TEST_F(HttpLoopback, SendsABigAnswerToASlowReader) {
  const std::string big(8'000'000, 'b');
  start([&big](std::shared_ptr<exchange> x) {
    response out;
    out.shared = shared_frame::make(frame_kind::raw, {big});
    x->respond(std::move(out));
  });
  client c(port, 4096);
  c.write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
  const auto got = c.read_answer();
  EXPECT_EQ(got.body.size(), big.size());
  EXPECT_EQ(got.body, big);
}

TEST_F(HttpLoopback, AnswersLaterOnItsLane) {
  std::promise<std::shared_ptr<exchange>> seen;
  start([&seen](std::shared_ptr<exchange> x) { seen.set_value(std::move(x)); });
  client c(port);
  c.write("GET /later HTTP/1.1\r\nHost: x\r\n\r\n");
  auto held = seen.get_future().get();
  on_lane([&held] {
    echo(held);
    EXPECT_FALSE(held->open());
    held.reset();
  });
  EXPECT_EQ(c.read_answer().body, "GET /later\n");
}

TEST_F(HttpLoopback, Answers500ForADroppedExchangeAndAThrowingHandler) {
  start([](std::shared_ptr<exchange> x) {
    if (x->req().target == "/throw") throw std::runtime_error("handler");
  });
  client c(port);
  c.write("GET /drop HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(c.read_answer().status(), 500U);
  c.write("GET /throw HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(c.read_answer().status(), 500U);
}

TEST_F(HttpLoopback, NotifiesTheHandlerWhenTheClientLeaves) {
  std::promise<std::uint64_t> gone;
  std::promise<std::uint64_t> waiting;
  std::shared_ptr<exchange> held;
  routes.handler->abort = [&](std::uint64_t number) { gone.set_value(number); };
  start([&](std::shared_ptr<exchange> x) {
    x->drop_request();
    held = std::move(x);
    waiting.set_value(held->number());
  });
  client c(port);
  c.write("GET /poll HTTP/1.1\r\nHost: x\r\n\r\n");
  const auto number = waiting.get_future().get();
  c.close();
  EXPECT_EQ(gone.get_future().get(), number);
  on_lane([&held] {
    EXPECT_FALSE(held->open());
    held->respond(plain_response(200));  // does nothing
    held.reset();
  });
}

// When a client leaves, a handler may answer another request of the same connection.
TEST_F(HttpLoopback, LetsAHandlerAnswerOneRequestWhenAnotherIsAborted) {
  std::vector<std::shared_ptr<exchange>> held;
  std::promise<void> both;
  std::promise<void> gone;
  std::set<std::uint64_t> requests;
  std::set<std::uint64_t> aborts;
  routes.handler->abort = [&](std::uint64_t number) {
    aborts.insert(number);
    if (held.empty()) return gone.set_value();
    for (auto& each : held) each->respond(plain_response(200));
    held.clear();
  };
  start([&](std::shared_ptr<exchange> x) {
    requests.insert(x->number());
    held.push_back(std::move(x));
    if (held.size() == 2) both.set_value();
  });
  client c(port);
  c.write("GET /1 HTTP/1.1\r\nHost: x\r\n\r\nGET /2 HTTP/1.1\r\nHost: x\r\n\r\n");
  both.get_future().wait();
  c.close();
  gone.get_future().wait();
  EXPECT_EQ(aborts, requests);
}

TEST_F(HttpLoopback, PassesOnTheHeadBeforeTheBodyArrives) {
  std::promise<std::string> seen;
  routes.handler->head = [&](const std::shared_ptr<exchange>& x) {
    EXPECT_FALSE(x->complete());
    seen.set_value(x->req().target);
  };
  start(echo);
  client c(port);
  c.write("POST /t HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\na");
  EXPECT_EQ(seen.get_future().get(), "/t");
  c.write("bc");
  EXPECT_EQ(c.read_answer().body, "POST /t\nabc");
}

TEST_F(HttpLoopback, HoldsAnEarlyAnswerUntilTheBodyHasArrived) {
  std::promise<void> answered;
  routes.handler->head = [&](const std::shared_ptr<exchange>& x) {
    if (x->complete()) return;
    x->respond(plain_response(401));
    answered.set_value();
  };
  start(echo);
  client c(port);
  c.write("POST /early HTTP/1.1\r\nHost: x\r\nContent-Length: 3\r\n\r\na");
  answered.get_future().wait();
  for (int turn = 0; turn < 2; ++turn) on_lane([] {});
  EXPECT_EQ(http->stats().writes, 0U);
  c.write("bcGET /next HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(c.read_answer().status(), 401U);
  EXPECT_EQ(c.read_answer().body, "GET /next\n");
}

TEST_F(HttpLoopback, ReplacesAnEarlyAnswerIfTheBodyIsRefused) {
  std::promise<void> answered;
  routes.handler->head = [&](const std::shared_ptr<exchange>& x) {
    x->respond(plain_response(401));
    answered.set_value();
  };
  start(echo);
  client c(port);
  c.write("POST /early HTTP/1.1\r\nHost: x\r\nTransfer-Encoding: chunked\r\n\r\n");
  answered.get_future().wait();
  c.write("no chunk\r\n");
  EXPECT_EQ(c.read_answer().status(), 400U);
}

TEST_F(HttpLoopback, SpreadsConnectionsOverTheLanes) {
  start(echo, {}, 3);
  std::vector<client> clients;
  for (int i = 0; i < 9; ++i) {
    clients.emplace_back(port);
    clients.back().write("GET / HTTP/1.1\r\nHost: x\r\n\r\n");
    clients.back().read_answer();
  }
  for (std::size_t i = 0; i < 3; ++i) EXPECT_EQ(lanes->at(i).connections(), 3U);
}

TEST_F(HttpLoopback, ListensOnAUnixPathAndRemovesIt) {
  const std::string path = ::testing::TempDir() + "gossamer_http_" + std::to_string(::getpid());
  listen_options where;
  where.address = "unix:" + path;
  start(echo, {}, 1, where);
  client c = client::to_unix(path);
  c.write("GET /u HTTP/1.1\r\nHost: x\r\n\r\n");
  EXPECT_EQ(c.read_answer().body, "GET /u\n");
  c.close();
  stop();
  EXPECT_NE(::access(path.c_str(), F_OK), 0);
}

}  // namespace
}  // namespace gossamer::http::test
