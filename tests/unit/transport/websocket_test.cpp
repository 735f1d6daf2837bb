#include "test_server.hpp"
#include <array>
#include <atomic>
#include <cstdint>
#include <future>
#include <thread>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;

TEST(TransportWebSocket, OpensASession) {
  test_server server;
  auto client = server.connect();
  const auto accepted = client.upgrade(url("websocket"));
  EXPECT_EQ(accepted.status, 101U);
  EXPECT_EQ(accepted.header("Sec-WebSocket-Accept"), "s3pPLMBiTxaQ9kYGzzhZRbK+xOo=");
  const std::string open = client.frame();
  EXPECT_EQ(open, "text:0{\"sid\":\"" + sid_of(open) +
                      "\",\"upgrades\":[],\"pingInterval\":25000,\"pingTimeout\":20000,"
                      "\"maxPayload\":1000000}");
  EXPECT_EQ(server.stats().websocket, 1U);
  EXPECT_EQ(server.stats().polling, 0U);
}

TEST(TransportWebSocket, EchoesTextAndBinary) {
  test_server server;
  auto client = server.connect();
  open_websocket(client);
  client.text("4hello");
  client.binary("\x01\x02");
  client.text("bAQI=");
  EXPECT_EQ(client.frame(), "text:4hello");
  EXPECT_EQ(client.frame(), "binary:\x01\x02");
  EXPECT_EQ(client.frame(), "binary:\x01\x02");
}

TEST(TransportWebSocket, AnswersAWebSocketPing) {
  test_server server;
  auto client = server.connect();
  open_websocket(client);
  client.send(websocket::encode({.code = websocket::opcode::ping, .payload = "x"}));
  EXPECT_EQ(client.frame(), "pong:x");
}

// The session must not accept further messages that could never leave.
TEST(TransportWebSocket, EndsWhenTheClientClosesItsStream) {
  test_server server;
  std::atomic<std::uint32_t> connections{0};
  server.app.on_open = [](engine_session& session) {
    const auto much = shared_frame::make(frame_kind::text, {"4", std::string(30'000'000, 'x')});
    session.send({&much, 1});
  };
  server.app.on_end = [&](engine_session& session) { connections = session.home().connections(); };
  auto client = server.connect();
  client.send(test_client::upgrade_request(url("websocket")));
  client.answer();
  ::shutdown(client.fd(), SHUT_WR);
  EXPECT_EQ(server.app.notes.next(), "closed: transport close");
  EXPECT_EQ(connections, 1U) << "the client still reads earlier messages";
}

// The rows of the golden table for Engine.IO: frame, close code, reason for the application.
TEST(TransportWebSocket, ClosesAsTheReferenceImplementationDoes) {
  struct row {
    std::string_view frame, close, reason;
  };
  const row table[] = {
      {"x", "close:1005", "closed: parse error"},
      {"", "close:1005", "closed: parse error"},
      {"2", "close:1005", "closed: transport error"},
      {"2probe", "close:1005", "closed: transport error"},
      {"b%", "close:1005", "closed: parse error"},
      {"1", "close:1005", "closed: transport close"},
  };
  test_server server;
  for (const row& r : table) {
    auto client = server.connect();
    open_websocket(client);
    client.text(r.frame);
    EXPECT_EQ(client.frame(), r.close) << r.frame;
    EXPECT_EQ(server.app.notes.next(), r.reason) << r.frame;
    EXPECT_TRUE(client.ended());
  }
}

TEST(TransportWebSocket, ClosesAMessageOverTheLimitWith1009) {
  test_server server(with([](auto& o) { o.max_http_buffer_size = 100; }));
  auto client = server.connect();
  open_websocket(client);
  client.text("4" + std::string(99, 'x'));
  EXPECT_EQ(client.frame(), "text:4" + std::string(99, 'x'));
  client.text("4" + std::string(100, 'x'));
  EXPECT_EQ(client.frame(), "close:1009");
  EXPECT_EQ(server.app.notes.next(), "closed: transport error");
  EXPECT_TRUE(server.log.next().starts_with("session opened"));
  EXPECT_EQ(server.log.next(),
            "a client's message is refused, because it exceeds max_http_buffer_size=100");
}

TEST(TransportWebSocket, NoticesThatTheClientHasLeft) {
  test_server server;
  auto client = server.connect();
  open_websocket(client);
  client.hang_up();
  EXPECT_EQ(server.app.notes.next(), "closed: transport close");

  auto polite = server.connect();
  open_websocket(polite);
  polite.send(websocket::encode(
      {.code = websocket::opcode::close, .payload = websocket::close_payload(1000)}));
  EXPECT_EQ(polite.frame(), "close:1000");
  EXPECT_EQ(server.app.notes.next(), "closed: transport close");
}

TEST(TransportWebSocket, ClosesAfterTheQueuedMessages) {
  test_server server;
  auto client = server.connect();
  open_websocket(client);
  client.text("4one");
  client.text("4!close");
  EXPECT_EQ(client.frame(), "text:4one");
  EXPECT_EQ(client.frame(), "close:1005");
  EXPECT_TRUE(client.ended());
  EXPECT_EQ(server.app.notes.next(), "closed: forced close");
}

TEST(TransportWebSocket, PingsClientsAndClosesSilentOnes) {
  test_server server(with([](auto& o) {
    o.ping_interval = 60ms;
    o.ping_timeout = 1s;
  }));
  auto client = server.connect();
  open_websocket(client);
  for (int i = 0; i < 3; ++i) {
    EXPECT_EQ(client.frame(), "text:2");
    client.text("3");
  }
  EXPECT_EQ(client.frame(), "text:2");
  EXPECT_EQ(client.frame(), "close:1005");
  EXPECT_EQ(server.app.notes.next(), "closed: ping timeout");
}

TEST(TransportWebSocket, RefusesUpgradesInPlainText) {
  test_server server;
  struct row {
    std::string target, body;
  };
  const row table[] = {
      {url("abc"), "Transport unknown"},
      {url("websocket", "short"), "Session ID unknown"},
      {url("websocket", "lv_VI97HAXpY6yYWAAAA"), "Session ID unknown"},
      {url("websocket", "lv_VI97HAXpY6yYWAAAB"), "Session ID unknown"},
      {url("websocket", "lv_VI97HAXpY6yYWAAA_"), "Session ID unknown"},
      {"/socket.io/?EIO=3&transport=websocket", "Unsupported protocol version"},
  };
  for (const row& r : table) {
    auto client = server.connect();
    const auto refused = client.upgrade(r.target);
    EXPECT_EQ(refused.status, 400U) << r.target;
    EXPECT_EQ(refused.body, r.body) << r.target;
    EXPECT_EQ(refused.header("Content-Type"), "text/html");
    EXPECT_EQ(refused.header("Connection"), "close");
    EXPECT_TRUE(client.ended());
  }
}

TEST(TransportWebSocket, RefusesABadWebSocketRequest) {
  test_server server;
  auto client = server.connect();
  const auto refused = client.get(url("websocket"),
                                  "Connection: Upgrade\r\nUpgrade: websocket\r\n"
                                  "Sec-WebSocket-Version: 12\r\n"
                                  "Sec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n");
  EXPECT_EQ(refused.status, 426U);
  EXPECT_EQ(refused.header("Sec-WebSocket-Version"), "13");
  EXPECT_EQ(server.stats().sessions(), 0U);
}

// Browsers close a connection if the answer names none of the protocols that they offer.
TEST(TransportWebSocket, NamesTheFirstProtocolThatIsOffered) {
  test_server server;
  const std::string offers = "Sec-WebSocket-Protocol: chat\r\nSec-WebSocket-Protocol: v2, v3\r\n";
  auto direct = server.connect();
  EXPECT_EQ(direct.upgrade(url("websocket"), offers).header("Sec-WebSocket-Protocol"), "chat");
  auto poller = server.connect();
  const std::string sid = open_polling(poller);
  for (int i = 0; i < 3; ++i) {  // on each lane, including the session's
    auto joins = server.connect();
    const auto answer = joins.upgrade(url("websocket", sid), offers);
    EXPECT_EQ(answer.header("Sec-WebSocket-Protocol"), "chat");
  }
  auto without = server.connect();
  EXPECT_EQ(without.upgrade(url("websocket")).header("Sec-WebSocket-Protocol"), "");
  auto wrong = server.connect();
  EXPECT_EQ(wrong.upgrade(url("websocket"), "Sec-WebSocket-Protocol: a b\r\n").status, 400U);
}

// nginx asks like this without `proxy_http_version 1.1`. Bytes after the head are frames as usual.
TEST(TransportWebSocket, IsServedOverHttp10) {
  std::promise<transport::decision> to_decide;
  test_server server(with([&](engine_options& o) {
    o.allow_request = [&](const std::shared_ptr<const handshake_info>& info,
                          const transport::decision& decide) {
      if (!info->query("later")) return decide(true, {});
      to_decide.set_value(decide);
    };
  }));
  for (const std::string more : {"", "&later=1"}) {
    auto client = server.connect();
    std::string asked = test_client::upgrade_request(url("websocket") + more);
    asked.replace(asked.find("HTTP/1.1"), 8, "HTTP/1.0");
    client.send(asked + websocket::encode({.code = websocket::opcode::text, .payload = "4early"}));
    if (!more.empty()) to_decide.get_future().get()(true, {});
    EXPECT_EQ(client.answer().status, 101U);
    client.frame();
    EXPECT_EQ(client.frame(), "text:4early");
  }
}

TEST(TransportWebSocket, AcceptsAnUpgradeThatAnnouncesChunks) {
  test_server server;
  for (const std::string behind : {"", "0\r\n\r\n"}) {
    auto client = server.connect();
    client.send(test_client::upgrade_request(url("websocket"), "Transfer-Encoding: chunked\r\n") +
                behind);
    EXPECT_EQ(client.answer().status, 101U);
    client.frame();
    client.text("4x");
    EXPECT_EQ(client.frame(), "text:4x");
  }
  auto refused = server.connect();
  refused.send(test_client::upgrade_request("/socket.io/?EIO=4&transport=none",
                                            "Transfer-Encoding: chunked\r\n"));
  EXPECT_EQ(refused.answer().status, 400U);
  EXPECT_TRUE(refused.ended());
}

TEST(TransportWebSocket, AcceptsAndClosesAnUpgradeToPolling) {
  test_server server;
  auto client = server.connect();
  EXPECT_EQ(client.upgrade(url("polling")).status, 101U);
  EXPECT_EQ(client.frame(), "close:1005");
  EXPECT_EQ(server.stats().opened, 0U);
}

// ---- budget ----

engine_options small_budget() {
  engine_options options;
  options.send_soft_bytes = 64U << 10U;
  options.send_hard_bytes = 256U << 10U;
  options.send_cap_bytes = 8U << 20U;
  return options;
}

TEST(TransportBudget, ClosesAClientAtTheCap) {
  test_server server(small_budget());
  std::promise<bool> volatile_refused;
  server.app.orders = [&](engine_session& session, std::string_view) {
    const auto frame = shared_frame::make(frame_kind::text, {"4", std::string(100'000, 'x')});
    auto status = send_status::queued;
    bool refused = false;
    for (int i = 0; i < 200 && status != send_status::closed; ++i) {
      status = session.send({&frame, 1});
      refused = refused || !session.ready_for_volatile();
      if (status == send_status::over_limit) session.check_budget();
    }
    EXPECT_EQ(status, send_status::closed);
    volatile_refused.set_value(refused);
  };
  auto client = server.connect();
  open_websocket(client);
  client.text("4!flood");
  EXPECT_TRUE(volatile_refused.get_future().get());
  EXPECT_EQ(server.app.notes.next(), "closed: transport error");
  const auto& closed = server.stats().closed;
  EXPECT_EQ(closed[static_cast<std::size_t>(engineio::close_cause::slow_client)], 1U);
}

TEST(TransportBudget, ClosesAStalledClientWithoutFurtherMessages) {
  auto options = small_budget();
  options.send_cap_bytes = 64U << 20U;
  options.send_stall = 50ms;
  test_server server(options);
  server.app.orders = [&](engine_session& session, std::string_view) {
    // More than the system buffers for a client that does not read.
    const auto frame = shared_frame::make(frame_kind::text, {"4", std::string(1'000'000, 'x')});
    auto status = send_status::queued;
    for (int i = 0; i < 30; ++i) status = session.send({&frame, 1});
    EXPECT_EQ(status, send_status::over_limit);
    session.check_budget();
  };
  auto client = server.connect();
  open_websocket(client);
  client.text("4!flood");
  EXPECT_EQ(server.app.notes.next(), "closed: transport error");
  const auto& closed = server.stats().closed;
  EXPECT_EQ(closed[static_cast<std::size_t>(engineio::close_cause::slow_client)], 1U);
}

// The kernel asks for further bytes only when a third of its buffer is free, which takes these
// clients longer than `send_stall`.
TEST(TransportBudget, KeepsClientsThatReadSlowly) {
  auto options = small_budget();
  options.send_cap_bytes = 64U << 20U;
  options.send_stall = 2s;
  test_server server(options);
  server.app.orders = [](engine_session& session, std::string_view) {
    const auto frame = shared_frame::make(frame_kind::text, {"4", std::string(100'000, 'x')});
    for (int i = 0; i < 300; ++i) session.send({&frame, 1});
    session.check_budget();
  };
  auto opener = server.connect();
  const std::string sid = open_polling(opener);
  auto relayed = server.connect();
  relayed.send("GET /other/ HTTP/1.1\r\nHost: a\r\n\r\n" +
               test_client::upgrade_request(url("websocket", sid)));
  for (const unsigned status : {404U, 101U}) ASSERT_EQ(relayed.answer().status, status);
  ASSERT_EQ(server.stats().websockets_relayed, 1U);
  relayed.text("2probe");
  ASSERT_EQ(relayed.frame(), "text:3probe");
  relayed.text("5");
  auto direct = server.connect();
  open_websocket(direct);
  for (test_client* client : {&relayed, &direct}) client->text("4!flood");

  std::array<char, 8192> piece{};
  for (int i = 0; i < 200; ++i) {
    for (const test_client* client : {&relayed, &direct})
      ASSERT_GT(::recv(client->fd(), piece.data(), piece.size(), MSG_WAITALL), 0);
    std::this_thread::sleep_for(25ms);  // This paces the readers.
  }
  const auto& closed = server.stats().closed;
  EXPECT_EQ(closed[static_cast<std::size_t>(engineio::close_cause::slow_client)], 0U);
}

TEST(TransportBudget, AcceptsOneLargeMessageOnAnEmptyQueue) {
  test_server server(small_budget());
  std::promise<std::vector<send_status>> results;
  server.app.orders = [&](engine_session& session, std::string_view) {
    const auto big = shared_frame::make(frame_kind::text, {"4", std::string(1'000'000, 'x')});
    const auto small = shared_frame::make(frame_kind::text, {"4s"});
    std::vector<send_status> got;
    got.push_back(session.send({&big, 1}));
    session.check_budget();
    got.push_back(session.send({&small, 1}));
    session.check_budget();
    results.set_value(got);
  };
  auto client = server.connect();
  open_websocket(client);
  client.text("4!big");
  EXPECT_EQ(results.get_future().get(),
            (std::vector<send_status>{send_status::queued, send_status::over_limit}));
  EXPECT_EQ(client.frame().size(), 5U + 1 + 1'000'000);
  EXPECT_EQ(client.frame(), "text:4s");
}

TEST(TransportBudget, ClosesAStalledPollingClientAtTheHardLimit) {
  auto options = small_budget();
  options.send_stall = 0ms;
  test_server server(options);
  server.app.orders = [&](engine_session& session, std::string_view) {
    const auto frame = shared_frame::make(frame_kind::text, {"4", std::string(200'000, 'x')});
    EXPECT_FALSE(session.ready_for_volatile()) << "no poll is waiting";
    EXPECT_EQ(session.send({&frame, 1}), send_status::queued);
    session.check_budget();
    EXPECT_EQ(session.send({&frame, 1}), send_status::over_limit);
    session.check_budget();
  };
  auto client = server.connect();
  const std::string sid = open_polling(client);
  EXPECT_EQ(client.post(url("polling", sid), "4!flood").status, 200U);
  EXPECT_EQ(server.app.notes.next(), "closed: transport error");
}

// The large answer has left the server, as it does when a proxy buffers it.
TEST(TransportBudget, KeepsAPollingClientThatMayStillReadALargeAnswer) {
  auto options = small_budget();
  options.send_stall = 0ms;
  test_server server(options);
  server.app.orders = [&](engine_session& session, std::string_view count) {
    const auto frame = shared_frame::make(frame_kind::text, {"4", std::string(250'000, 'x')});
    for (int i = 0; i < count.front() - '0'; ++i) session.send({&frame, 1});
    session.check_budget();
  };
  auto client = server.connect();
  const std::string sid = open_polling(client);
  for (const char* const order : {"4!1", "4!3"}) {
    EXPECT_EQ(client.post(url("polling", sid), order).status, 200U);
    EXPECT_GT(client.get(url("polling", sid)).body.size(), 250'000U) << order;
  }
}

TEST(TransportBudget, AcceptsVolatileMessagesWhileAPollWaits) {
  test_server server;
  std::promise<bool> ready;
  server.app.orders = [&](engine_session& session, std::string_view) {
    ready.set_value(session.ready_for_volatile());
    const auto frame = shared_frame::make(frame_kind::text, {"4vol"});
    session.send({&frame, 1});
  };
  auto opener = server.connect();
  auto poller = server.connect();
  const std::string sid = open_polling(opener);
  // Both requests use one connection, so the poll arrives first.
  poller.request("GET", url("polling", sid));
  poller.request("POST", url("polling", sid), "4!volatile");
  EXPECT_TRUE(ready.get_future().get());
  EXPECT_EQ(poller.answer().body, "4vol");
}

}  // namespace
}  // namespace gossamer::test
