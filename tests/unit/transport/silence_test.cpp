// Clients that are silent, and clients that only seem to be: sessions over real connections, in
// virtual time.
#include "runtime/base/log_alias.hpp"
#include "runtime/lanes/manual_clock.hpp"

#include "test_server.hpp"
#include <algorithm>
#include <memory>
#include <netinet/tcp.h>
#include <poll.h>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;

constexpr auto ping_interval = 25s;
constexpr auto ping_timeout = 20s;

/// A server whose lanes run only when the test runs them.
class still_server {
 public:
  explicit still_server(std::size_t lanes = 2)
      : lanes_(how(lanes)), routes_(heads_), http_(lanes_, routes_) {
    lanes_.start();
    engine_options options;
    options.allow_eio3 = true;
    options.ping_interval = ping_interval;
    options.ping_timeout = ping_timeout;
    options.log = logger(log_level::debug, [this](log_level, std::string_view line) {
      log.write(std::string(line));
    });
    routes_.served = engine::make(http_, app, std::move(options));
    http::listen_options where;
    where.address = "127.0.0.1";
    port_ = http_.listen(where).value().port;
    run();
  }
  ~still_server() {
    lanes_.stop(10s);
    http_.stop_listening();
    routes_.served.reset();
  }

  void run() {
    while (lanes_.poll(0s)) {
    }
  }
  /// The time jumps, as for a process that was stopped. Everything that is due happens in the next
  /// `run`.
  void jump(duration by) { time_->advance_to(time_->now() + by); }
  /// The time passes, and everything that is due happens at its time.
  void pass(duration by) {
    const auto until = time_->now() + by;
    for (; time_->now() < until; jump(std::min<duration>(100ms, until - time_->now()))) run();
    run();
  }

  [[nodiscard]] test_client connect() {
    test_client made(port_);
    const int on = 1;  // the kernel uses real time, so nothing may wait for it
    ::setsockopt(made.fd(), IPPROTO_TCP, TCP_NODELAY, &on, sizeof on);
    run();
    return made;
  }
  [[nodiscard]] static bool has_come(const test_client& to) {
    pollfd ready{to.fd(), POLLIN, 0};
    return ::poll(&ready, 1, 0) != 0;
  }
  http_answer answer(test_client& of) {
    while (!has_come(of)) run();
    return of.answer();
  }
  http_answer get(test_client& by, const std::string& target) {
    by.request("GET", target);
    return answer(by);
  }
  std::string open(test_client& by) { return sid_of(get(by, url("polling")).body); }
  void open_on_websocket(test_client& by) {
    by.send(test_client::upgrade_request(url("websocket")));
    EXPECT_EQ(answer(by).status, 101U);
    EXPECT_EQ(by.frame().substr(0, 6), "text:0");
  }
  engine_stats stats() { return routes_.served->stats(); }
  /// Includes sessions that are closed for the application, and WebSockets that still send.
  std::size_t holders() {
    std::size_t sum = stats().polling;
    for (std::size_t i = 0; i < lanes_.size(); ++i) sum += lanes_.at(i).connections();
    return sum;
  }

  echo_acceptor app;
  journal log;

 private:
  lane_options how(std::size_t lanes) {
    lane_options options;
    options.lanes = lanes;
    options.drive = lane_drive::stepped;
    options.time = time_;
    options.seed = 7;
    return options;
  }
  std::shared_ptr<manual_clock> time_ = std::make_shared<manual_clock>();
  journal heads_;
  lane_group lanes_;
  engine_routes routes_;
  http::server http_;
  std::uint16_t port_ = 0;
};

TEST(TransportSilence, PingsClientsAndClosesSilentOnes) {
  still_server server;
  auto client = server.connect();
  const std::string sid = server.open(client);
  server.pass(ping_interval + 1s);
  EXPECT_EQ(server.get(client, url("polling", sid)).body, "2");
  server.pass(ping_timeout + 1s);
  EXPECT_EQ(server.app.notes.next(), "closed: ping timeout");
  EXPECT_EQ(server.log.next().substr(0, 14), "session opened");
  EXPECT_EQ(server.log.next(),
            "session closed sid=" + log_alias(sid) + " reason=ping_timeout transport=polling");
}

TEST(TransportSilence, ClosesOnlyTheProbeAtTheUpgradeTimeout) {
  still_server server;
  auto client = server.connect();
  const std::string sid = server.open(client);
  auto websocket = server.connect();
  websocket.send(test_client::upgrade_request(url("websocket", sid)));
  ASSERT_EQ(server.answer(websocket).status, 101U);
  websocket.text("2probe");
  while (!still_server::has_come(websocket)) server.run();
  ASSERT_EQ(websocket.frame(), "text:3probe");
  server.pass(engine_options().upgrade_timeout + 1s);
  EXPECT_EQ(websocket.frame(), "close:1005");
  client.send("POST " + url("polling", sid) +
              " HTTP/1.1\r\nHost: a\r\nContent-Length: 6\r\n\r\n4alive");
  EXPECT_EQ(server.answer(client).body, "ok");
  EXPECT_EQ(server.get(client, url("polling", sid)).body, "4alive");
}

TEST(TransportSilence, RefusesAPollAfterTheDeadline) {
  still_server server;
  auto client = server.connect();
  const std::string sid = server.open(client);
  client.request("GET", url("polling", sid));
  while (!still_server::has_come(client)) server.pass(1ms);
  EXPECT_EQ(client.answer().body, "2");
  // The timer that closes the session has not run when the request comes.
  server.jump(ping_timeout);
  const auto late = server.get(client, url("polling", sid));
  EXPECT_EQ(late.status, 400U);
  EXPECT_EQ(late.body, R"({"code":1,"message":"Session ID unknown"})");
  EXPECT_EQ(server.app.notes.next(), "closed: ping timeout");
}

// More clients than a lane reads from in one turn, on both transports, over connections of both
// lanes.
TEST(TransportSilence, KeepsClientsThatAnsweredWhileTheProcessWasStopped) {
  constexpr std::size_t count = 100;
  still_server server;
  std::vector<test_client> sockets;
  std::vector<test_client> pollers;
  std::vector<std::string> sids;
  for (std::size_t i = 0; i < count; ++i) {
    sockets.push_back(server.connect());
    server.open_on_websocket(sockets.back());
    pollers.push_back(server.connect());
    sids.push_back(server.open(pollers.back()));
    pollers.back().request("GET", url("polling", sids.back()));
  }
  server.pass(ping_interval);
  std::vector<test_client> posters;
  for (std::size_t i = 0; i < count; ++i) posters.push_back(server.connect());
  for (std::size_t i = 0; i < count; ++i) {
    ASSERT_EQ(sockets[i].frame_by_now(), "text:2");
    ASSERT_EQ(server.answer(pollers[i]).body, "2");
    sockets[i].text("3");
    // Over a connection of the other lane or of the same one.
    posters[(i + 1) % count].request("POST", url("polling", sids[i]), "3");
  }
  server.jump(10min);
  server.run();
  server.pass(1s);
  const auto now = server.stats();
  EXPECT_EQ(now.websocket, count);
  EXPECT_EQ(now.polling, count);
}

TEST(TransportSilence, ClosesClientsThatDidNotAnswer) {
  still_server server;
  auto socket = server.connect();
  server.open_on_websocket(socket);
  auto poller = server.connect();
  (void)server.open(poller);
  server.pass(ping_interval);
  server.jump(10min);
  server.run();
  server.pass(ping_timeout + 1s);
  EXPECT_EQ(server.stats().websocket + server.stats().polling, 0U);
}

// A closed client may read its queue for 30 s. If the queue is long and the client reads nothing,
// the time is shorter.
TEST(TransportSilence, LimitsHowLongAClosedClientHoldsItsQueue) {
  still_server server;
  server.app.orders = [](engine_session& session, std::string_view size) {
    const auto part = shared_frame::make(frame_kind::text, {"4", std::string(900'000, 'x')});
    for (int i = 0; i < (size == "much" ? 30 : 1); ++i) (void)session.send({&part, 1});
    session.close(disconnect_reason::forced_close);
  };
  const auto held_for = [&](auto&& open, auto&& say) {
    auto client = server.connect();
    open(client);
    const auto before = server.holders();
    say(client);
    int held = 0;
    for (; server.holders() == before && held < 60; ++held) server.pass(1s);
    return held;
  };
  std::string sid;
  const auto polling = [&](test_client& by) { sid = server.open(by); };
  const auto websocket = [&](test_client& by) { server.open_on_websocket(by); };
  const auto post = [&](std::string_view what) {
    return [&, what](test_client& by) {
      by.request("POST", url("polling", sid), what);
      EXPECT_EQ(server.answer(by).status, 200U);
    };
  };
  const auto text = [&](test_client& by) {
    by.text("4!much");
    server.run();
  };
  EXPECT_LE(held_for(polling, post("4!much")), 8);
  EXPECT_GE(held_for(polling, post("4!little")), 25);
  EXPECT_LE(held_for(websocket, text), 12);
}

TEST(TransportSilence, AcceptsPartOfALongMessageAsASignOfLife) {
  still_server server;
  auto client = server.connect();
  server.open_on_websocket(client);
  const std::string whole =
      websocket::encode({.code = websocket::opcode::text, .payload = "4" + std::string(1000, 'x')});
  for (std::size_t at = 0; at < whole.size(); at += 100) {
    client.send(std::string_view(whole).substr(at, 100));
    server.pass(15s);
  }
  EXPECT_EQ(client.frame_by_now(), "text:2");
  EXPECT_EQ(client.frame_by_now(), "text:4" + std::string(1000, 'x'));
  server.pass(ping_timeout + 1s);
  EXPECT_EQ(server.app.notes.next(), "closed: ping timeout");
}

}  // namespace
}  // namespace gossamer::test
