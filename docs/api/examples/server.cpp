// The examples of docs/api/server.md.
#include "tests/unit/api/site.hpp"

#include <csignal>
#include <future>
#include <poll.h>

namespace gossamer::api {
namespace {

using ApiServer = site;

// -- life -----------------------------------------------------------------------------------------

TEST(ApiServerLife, Constructor) {
  // example: server::server
  gossamer::options options;
  options.path = "/live";
  options.lanes = 2;             // threads for clients; 0, the default: one for each core
  gossamer::server io(options);  // throws std::invalid_argument for a bad value
  // end
  const brief_end quick_stop(io);
  EXPECT_EQ(test::test_client(listen(io)).get("/live/?EIO=4&transport=polling").status, 200U);
  options.lanes = 65;
  EXPECT_THROW(gossamer::server bad(options), std::invalid_argument);
}

TEST_F(ApiServer, Listen) {
  // example: server::listen, bound_address::host, bound_address::port
  const auto bound = io.listen({.host = "127.0.0.1", .port = 0});  // 0: any free port
  if (!bound) {
    std::fputs(bound.error().message().c_str(), stderr);
    return;
  }
  std::printf("listening on %s port %u\n", bound->host.c_str(), bound->port);
  // end
  EXPECT_EQ(bound->host, "127.0.0.1");
  EXPECT_EQ(test::test_client(bound->port).get("/socket.io/?EIO=4&transport=polling").status, 200U);
}

TEST_F(ApiServer, Run) {
  stop_report report;
  report.clean = false;
  // example: server::run
  std::thread stopper([&] { io.stop(); });  // or SIGTERM, or SIGINT
  report = io.run();                        // waits for the stop
  // end
  stopper.join();
  EXPECT_TRUE(report.clean);
  EXPECT_EQ(io.emit("late"), errc::server_stopped);
}

TEST_F(ApiServer, StopSignals) {
  const auto load_data = [] { std::raise(SIGTERM); };
  // example: stop_signals::stop_signals, stop_signals::requested
  const gossamer::stop_signals signals;  // the first line of main
  load_data();                           // a long start may check signals.requested()
  io.run();                              // stops at once if a signal came earlier
  // end
  // example: stop_signals::wait, stop_signals::fd
  pollfd descriptor{signals.fd(), POLLIN, 0};  // for a loop of your own
  signals.wait();                              // or wait here; then call io.stop()
  // end
  EXPECT_TRUE(signals.requested());
  EXPECT_EQ(::poll(&descriptor, 1, 0), 1);
  EXPECT_EQ(io.emit("late"), errc::server_stopped);
}

TEST_F(ApiServer, Stop) {
  const client ada(io);
  // example: server::stop, stop_options::at_most, stop_report::clean
  // example: stop_report::connections, stop_report::deliveries, stop_report::actors
  // example: stop_report::handlers, stop_report::lost
  // Sends the queued events, and then closes the connections.
  const gossamer::stop_report report = io.stop({.at_most = 2s});
  if (!report.clean) {
    std::printf("cut off: %zu clients, %zu events, %zu actors\n", report.connections,
                report.deliveries, report.actors);
    for (const auto& name : report.handlers) std::printf("'%s' still runs\n", name.c_str());
    for (const auto& loss : report.lost) std::printf("lost: %s\n", loss.c_str());
  }
  // end
  EXPECT_TRUE(report.clean);
  EXPECT_EQ(io.emit("late"), errc::server_stopped);
}

TEST_F(ApiServer, Counts) {
  const client ada(io);
  // example: server::counts, server_counts::connections, server_counts::polling_sessions
  // example: server_counts::websocket_sessions, server_counts::sessions
  const gossamer::server_counts counts = io.counts();
  const auto line = std::to_string(counts.sessions()) + " clients (" +
                    std::to_string(counts.websocket_sessions) + " on WebSockets, " +
                    std::to_string(counts.polling_sessions) + " polling) on " +
                    std::to_string(counts.connections) + " connections";
  // end
  EXPECT_EQ(line, "1 clients (1 on WebSockets, 0 polling) on 1 connections");
}

TEST_F(ApiServer, After) {
  std::promise<void> rung;
  // example: server::after, pending_call::cancel
  const auto alarm = io.after(20ms, [&] { rung.set_value(); });  // once
  const auto cancelled_alarm = io.after(10ms, [] { std::abort(); });
  cancelled_alarm.cancel();
  // end
  EXPECT_EQ(rung.get_future().wait_for(20s), std::future_status::ready);
  gossamer::pending_call().cancel();
  stop();
}

TEST_F(ApiServer, ServerSideEmit) {
  std::vector<bool> results;
  std::promise<bool> is_complete;
  // example: server::server_side_emit, server::server_side_emit_with_ack
  // The event goes to the other servers. This server is alone, so the result is complete and empty.
  io.server_side_emit("prices", 1.5, [&](gossamer::broadcast_answers answers) {
    results.push_back(answers.complete && answers.responses.empty());
  });
  io.on_connection([&](gossamer::socket) -> gossamer::task<> {
    const auto answers = co_await io.server_side_emit_with_ack("prices", 1.5);
    is_complete.set_value(answers.complete);
  });
  // end
  EXPECT_THAT(results, ElementsAre(true));
  const client ada(io);
  EXPECT_TRUE(is_complete.get_future().get());
  EXPECT_TRUE(io.server_side_emit("connection")) << "a reserved name";
  stop();
}

// -- namespaces -----------------------------------------------------------------------------------

TEST_F(ApiServer, OfAndSockets) {
  // example: server::of, server::sockets
  io.of("/desk").on("where", [] { return "at the desk"; });
  io.sockets().on("where", [] { return "in the main namespace"; });  // the same as io.of("/")
  // end
  client ada(io, {.nsp = "/desk"}), bob(io);
  EXPECT_EQ(ada.ask(R"(["where"])"), R"(["at the desk"])");
  EXPECT_EQ(bob.ask(R"(["where"])"), R"(["in the main namespace"])");
}

TEST_F(ApiServer, OfPattern) {
  // example: server::of_pattern
  io.of_pattern("/desk-[0-9]+").on("where", [](gossamer::socket client) { return client.nsp(); });
  // end
  client ada(io, {.nsp = "/desk-7"});
  EXPECT_EQ(ada.ask(R"(["where"])"), R"(["/desk-7"])");
  EXPECT_EQ(client(io, {.nsp = "/desk-x"}).refused, R"({"message":"Invalid namespace"})");
}

TEST_F(ApiServer, OfMatching) {
  // example: server::of_matching
  auto desks = io.of_matching([](std::string_view name, const gossamer::handshake& handshake,
                                 const std::function<void(bool)>& answer) {
    // Answer once, now or later.
    answer(name.starts_with("/desk-") && handshake.query("staff").has_value());
  });
  desks.on("where", [](gossamer::socket client) { return client.nsp(); });
  // end
  client ada(io, {.nsp = "/desk-7", .query = "&staff=1"});
  EXPECT_EQ(ada.ask(R"(["where"])"), R"(["/desk-7"])");
  EXPECT_FALSE(client(io, {.nsp = "/desk-8"}).refused.empty());
}

TEST_F(ApiServer, OnNewNamespace) {
  strings names;
  // example: server::on_new_namespace
  io.on_new_namespace([&](const gossamer::nsp& new_nsp) { names.push_back(new_nsp.name()); });
  (void)io.of("/desk");
  // end
  EXPECT_THAT(names, ElementsAre("/desk"));
}

TEST_F(ApiServer, Room) {
  // example: server::room
  const gossamer::room_handle lobby = io.room("/", "lobby");  // A handle creates no room.
  io.on("knock", [lobby] { lobby.emit("somebody knocks"); });
  // end
  io.on("enter", [](gossamer::socket client) { return !client.join("lobby"); });
  client ada(io), bob(io);
  EXPECT_EQ(ada.ask(R"(["enter"])"), "[true]");
  bob.emit(R"(["knock"])");
  EXPECT_EQ(ada.hears(), R"(["somebody knocks"])");
}

// -- the main namespace ---------------------------------------------------------------------------

TEST_F(ApiServer, UseOnOnConnection) {
  std::promise<std::string> last_reason;
  // example: server::use, server::on, server::on_connection
  // example: server::on_disconnecting, server::on_disconnect
  io.use([](gossamer::handshake handshake) -> gossamer::admission {
    if (handshake.auth("name").is_string()) return gossamer::admit();
    return gossamer::refuse("who are you?");
  });
  io.on_connection([](gossamer::socket client) { client.emit("hello"); });
  io.on("add", [](int a, int b) { return a + b; });
  io.on_disconnecting([](gossamer::socket client, gossamer::disconnect_reason) {
    client.to("desk").emit("gone", client.id());  // The socket still has its rooms.
  });
  io.on_disconnect([&](gossamer::socket, gossamer::disconnect_reason reason) {
    last_reason.set_value(std::string(gossamer::text(reason)));
  });
  // end
  client ada(io, {.auth = R"({"name":"ada"})"});
  EXPECT_EQ(ada.hears(), R"(["hello"])");
  EXPECT_EQ(ada.ask(R"(["add",1,2])"), "[3]");
  EXPECT_EQ(client(io).refused, R"({"message":"who are you?"})");
  ada.leaves();
  EXPECT_EQ(last_reason.get_future().get(), "client namespace disconnect");
  stop();
}

// Two clients; ada is in the room "desk".
class ApiServerAll : public site {
 protected:
  ApiServerAll() {
    io.on("enter", [](gossamer::socket client, std::string room) { return !client.join(room); });
  }
  /// Connects the clients. Call this after the example has registered its handlers.
  void arrive() {
    ada.emplace(io);
    bob.emplace(io);
    EXPECT_EQ(ada->ask(R"(["enter","desk"])"), "[true]");
  }
  std::vector<strings> heard() {
    io.sockets().emit("end");
    return {ada->hears_until("end"), bob->hears_until("end")};
  }
  std::optional<client> ada, bob;
};

TEST_F(ApiServerAll, EmitSendWrite) {
  arrive();
  // example: server::emit, server::send, server::write
  io.emit("news", "for everybody", 1);
  io.send("two");  // emit("message", "two")
  io.write("three");
  // end
  const strings events{R"(["news","for everybody",1])", R"(["message","two"])",
                       R"(["message","three"])"};
  EXPECT_THAT(heard(), ElementsAre(events, events));
}

TEST_F(ApiServerAll, ToInExcept) {
  arrive();
  // example: server::to, server::in, server::except
  io.to("desk").emit("one");
  io.in("desk").emit("two");  // another name of to()
  io.except("desk").emit("three");
  // end
  EXPECT_THAT(heard(), ElementsAre(strings{R"(["one"])", R"(["two"])"}, strings{R"(["three"])"}));
}

TEST_F(ApiServerAll, Flags) {
  client dora(io, deflating());
  // example: server::local, server::compress
  io.compress(false).emit("archive", packed);  // uncompressed, even with per_message_deflate
  io.local().emit("here", packed);             // on this node only
  // end
  EXPECT_EQ(dora.hears(), R"(["archive",")" + packed + "\"]");
  EXPECT_EQ(dora.hears(), "deflated");
}

TEST_F(ApiServerAll, Acks) {
  // example: server::timeout, server::emit_with_ack
  io.on("poll", [&io = io](gossamer::socket) -> gossamer::task<std::size_t> {
    (void)co_await io.emit_with_ack("ignored");  // Without a timeout, the wait ends at once.
    const auto answers = co_await io.timeout(5s).emit_with_ack("vote", "tea?");
    co_return answers.responses.size();
  });
  // end
  arrive();
  ada->wire.text(R"(425["poll"])");
  for (auto* member : {&ada, &bob}) {
    EXPECT_EQ((*member)->hears(), R"(["ignored"])");
    EXPECT_EQ((*member)->hears(), R"(["vote","tea?"])");
    (*member)->answers("[true]");
  }
  EXPECT_EQ(ada->wire.frame(), "text:435[2]");
}

TEST_F(ApiServerAll, Many) {
  // example: server::fetch_sockets, server::sockets_join, server::sockets_leave
  io.on("gather", [&io = io](gossamer::socket) -> gossamer::task<std::size_t> {
    io.sockets_join({"garden", "terrace"});
    io.sockets_leave("terrace");
    co_return (co_await io.fetch_sockets()).size();
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["gather"])"), "[2]");
  EXPECT_EQ(io.sockets().room_size("garden"), 2U);
  EXPECT_EQ(io.sockets().room_size("terrace"), 0U);
}

TEST_F(ApiServerAll, DisconnectSockets) {
  arrive();
  // example: server::disconnect_sockets
  io.disconnect_sockets(true);  // Without `true`, the sockets only leave the namespace.
  // end
  EXPECT_TRUE(ada->is_closed());
  EXPECT_TRUE(bob->is_closed());
}

TEST_F(ApiServer, Trace) {
  // example: server::is_traced, server::trace, trace_note::kind, trace_note::user
  // example: trace_note::socket, trace_note::rooms, trace_note::details
  io.on("bid", [&](gossamer::socket client, int amount) {
    if (io.is_traced()) {
      io.trace({.kind = "bid",
                .user = "ada",
                .socket = client.id(),
                .rooms = {"auction:1"},
                .details = {{"amount", amount}}});
    }
    return amount > 10;
  });
  // end
  EXPECT_EQ(client(io).ask(R"(["bid",11])"), "[true]");
  EXPECT_FALSE(io.is_traced());
  stop();
}

}  // namespace
}  // namespace gossamer::api
