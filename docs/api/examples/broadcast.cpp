// The examples of docs/api/broadcast.md: broadcast_operator, remote_socket, room_handle.
#include "tests/unit/api/site.hpp"

#include <future>

namespace gossamer::api {
namespace {

// Clients that are in rooms: ada in desk, bob in desk and hall, carol in hall.
class ApiBroadcast : public site {
 protected:
  ApiBroadcast() {
    io.on("enter", [](gossamer::socket client, std::vector<std::string> rooms) {
      client.data()["at"] = rooms[0];
      return !client.join(rooms);
    });
  }
  /// Connects the clients. Call this after the example has registered its handlers.
  void arrive() {
    ada.emplace(io);
    bob.emplace(io);
    carol.emplace(io);
    EXPECT_EQ(ada->ask(R"(["enter",["desk"]])"), "[true]");
    EXPECT_EQ(bob->ask(R"(["enter",["desk","hall"]])"), "[true]");
    EXPECT_EQ(carol->ask(R"(["enter",["hall"]])"), "[true]");
  }
  /// Returns the events that each of the three clients has received.
  std::vector<strings> heard() {
    io.emit("end");
    return {ada->hears_until("end"), bob->hears_until("end"), carol->hears_until("end")};
  }
  std::optional<client> ada, bob, carol;
};
const strings none;

TEST_F(ApiBroadcast, To) {
  arrive();
  // example: broadcast_operator::to, broadcast_operator::in
  io.to("desk").emit("news", 1);
  io.to("desk").to("hall").emit("news", 2);              // members of either room, each once
  io.in({"desk", "hall"}).in("garden").emit("news", 3);  // in() is another name of to()
  // end
  const auto events = heard();
  EXPECT_THAT(events[0], ElementsAre(R"(["news",1])", R"(["news",2])", R"(["news",3])"));
  EXPECT_THAT(events[1], ElementsAre(R"(["news",1])", R"(["news",2])", R"(["news",3])"));
  EXPECT_THAT(events[2], ElementsAre(R"(["news",2])", R"(["news",3])"));
}

TEST_F(ApiBroadcast, Except) {
  arrive();
  // example: broadcast_operator::except
  io.to("desk").except("hall").emit("news", 1);
  // end
  EXPECT_THAT(heard(), ElementsAre(strings{R"(["news",1])"}, none, none));
}

TEST_F(ApiBroadcast, IsAValue) {
  arrive();
  // example: broadcast_operator::broadcast_operator
  const gossamer::broadcast_operator desk = io.to("desk").timeout(5s);  // You can keep an operator.
  desk.emit("news", 1);
  desk.except("hall").emit("news", 2);  // except() returns a changed copy.
  desk.emit("news", 3);
  // end
  const auto events = heard();
  EXPECT_EQ(events[0].size(), 3U);
  EXPECT_THAT(events[1], ElementsAre(R"(["news",1])", R"(["news",3])"));
}

TEST_F(ApiBroadcast, Flags) {
  client dora(io, deflating());
  EXPECT_EQ(dora.ask(R"(["enter",["desk"]])"), "[true]");
  // example: broadcast_operator::local, broadcast_operator::compress
  // The event stays uncompressed, even with per_message_deflate.
  io.to("desk").compress(false).emit("archive", packed);
  io.to("desk").local().emit("here", packed);  // members on this node only
  // end
  EXPECT_EQ(dora.hears(), R"(["archive",")" + packed + "\"]");
  EXPECT_EQ(dora.hears(), "deflated");
}

TEST_F(ApiBroadcast, Emit) {
  arrive();
  // example: broadcast_operator::emit
  if (const auto error = io.to("desk").emit("news", "all of you", 42)) {
    std::puts(error.message().c_str());  // e.g. errc::lane_full
  }
  // end
  EXPECT_THAT(heard()[1], ElementsAre(R"(["news","all of you",42])"));
}

TEST_F(ApiBroadcast, WasPartlySent) {
  arrive();
  // example: was_partly_sent
  const auto error = io.to("desk").emit("news", "once at most");
  const bool may_send_again =
      error == gossamer::errc::lane_full && !gossamer::was_partly_sent(error);
  // end
  EXPECT_FALSE(may_send_again);
  EXPECT_THAT(heard()[1], ElementsAre(R"(["news","once at most"])"));
}

TEST_F(ApiBroadcast, WaitForSpace) {
  arrive();
  // example: server::wait_for_space
  for (const int price : {41, 42}) {
    if (io.wait_for_space(5s)) break;  // The queues are still full, or the server has stopped.
    io.to("desk").emit("price", price);
  }
  // end
  EXPECT_THAT(heard()[1], ElementsAre(R"(["price",41])", R"(["price",42])"));
}

TEST_F(ApiBroadcast, EmitWithCallback) {
  arrive();
  std::promise<int> vote_count;
  // example: broadcast_operator::timeout
  io.to("desk").timeout(5s).emit("vote", "tea?", [&](gossamer::broadcast_answers answers) {
    int yes_count = 0;
    for (const gossamer::args& answer : answers.responses) {
      const auto vote = answer.get<bool>(0);
      if (vote && *vote) ++yes_count;
    }
    // The answers are incomplete if a client has not answered in time.
    vote_count.set_value(answers.complete ? yes_count : -1);
  });
  // end
  EXPECT_EQ(ada->hears(), R"(["vote","tea?"])");
  ada->answers("[true]");
  EXPECT_EQ(bob->hears(), R"(["vote","tea?"])");
  bob->answers("[true]");
  EXPECT_EQ(vote_count.get_future().get(), 2);
  stop();
}

TEST_F(ApiBroadcast, EmitWithAck) {
  // example: broadcast_operator::emit_with_ack
  io.on("poll", [](gossamer::socket client) -> gossamer::task<std::size_t> {
    const auto answers = co_await client.to("hall").timeout(5s).emit_with_ack("vote", "tea?");
    co_return answers.responses.size();  // answers.complete says whether all clients have answered.
  });
  // end
  arrive();
  ada->wire.text(R"(425["poll"])");
  for (auto* member : {&bob, &carol}) {
    EXPECT_EQ((*member)->hears(), R"(["vote","tea?"])");
    (*member)->answers("[true]");
  }
  EXPECT_EQ(ada->wire.frame(), "text:435[2]");
}

TEST_F(ApiBroadcast, Ask) {
  // example: broadcast_operator::ask, typed_answers::responses, typed_answers::malformed
  // example: typed_answers::complete, typed_answers::missing, typed_answers::gone
  static constexpr gossamer::event<std::string, int> bid{"bid"};
  io.on("auction", [](gossamer::socket client) -> gossamer::task<std::string> {
    // The result is a typed_answers<int>.
    const auto bids = co_await client.to("hall").timeout(5s).ask(bid, "a teapot");
    if (!bids.missing.empty() || !bids.gone.empty()) co_return "a node is away";
    if (!bids.complete) co_return "somebody is late";
    int best = 0;
    for (const int amount : bids.responses) best = std::max(best, amount);
    co_return std::to_string(best) + " wins, " + std::to_string(bids.malformed.size()) + " void";
  });
  // end
  arrive();
  ada->wire.text(R"(425["auction"])");
  for (auto* member : {&bob, &carol}) EXPECT_EQ((*member)->hears(), R"(["bid","a teapot"])");
  bob->answers(R"(["a lot"])");
  carol->answers("[7]");
  EXPECT_EQ(ada->wire.frame(), R"(text:435["7 wins, 1 void"])");
}

TEST_F(ApiBroadcast, SocketsJoinAndLeave) {
  arrive();
  // example: broadcast_operator::sockets_join, broadcast_operator::sockets_leave
  io.to("desk").sockets_join({"garden", "terrace"});  // The desk's members join both rooms.
  io.to("hall").sockets_leave("garden");
  // end
  io.to("garden").emit("in the garden");
  io.to("terrace").emit("on the terrace");
  const auto events = heard();
  EXPECT_THAT(events[0], ElementsAre(R"(["in the garden"])", R"(["on the terrace"])"));
  EXPECT_THAT(events[1], ElementsAre(R"(["on the terrace"])"));
}

TEST_F(ApiBroadcast, CloseConnections) {
  arrive();
  // example: broadcast_operator::close_connections, nsp::close_connections
  // example: server::close_connections
  io.to("desk").close_connections();
  io.of("/admin").close_connections();
  io.close_connections();
  // end
  for (auto* member : {&*ada, &*carol}) EXPECT_FALSE(member->is_told_to_leave()) << "but closed";
}

TEST_F(ApiBroadcast, DisconnectSockets) {
  arrive();
  // example: broadcast_operator::disconnect_sockets
  io.to("hall").disconnect_sockets();      // The sockets leave the namespace.
  io.in("desk").disconnect_sockets(true);  // Their connections close too.
  // end
  EXPECT_TRUE(ada->is_closed());
  EXPECT_TRUE(carol->is_told_to_leave());
}

TEST_F(ApiBroadcast, FetchSockets) {
  std::promise<std::size_t> socket_count;
  // example: broadcast_operator::fetch_sockets
  io.on("who is here", [](gossamer::socket client) -> gossamer::task<std::vector<std::string>> {
    std::vector<std::string> ids;
    const auto members = co_await client.to("desk").fetch_sockets();
    for (const auto& member : members) ids.push_back(member.id());
    co_return ids;
  });
  // end
  arrive();
  // example: broadcast_operator::fetch_sockets
  // Outside a coroutine, pass a callback.
  io.to("hall").fetch_sockets([&](const std::vector<gossamer::remote_socket>& sockets) {
    socket_count.set_value(sockets.size());
  });
  // end
  EXPECT_EQ(ada->ask(R"(["who is here"])"), "[[\"" + bob->id + "\"]]");
  EXPECT_EQ(socket_count.get_future().get(), 2U);
  stop();
}

TEST_F(ApiBroadcast, FetchSome) {
  // example: found_sockets::omitted
  io.on("sample", [&](gossamer::socket) -> gossamer::task<std::string> {
    const gossamer::fetch_options options{.limit = 1, .with_handshakes = false};
    const auto sample = co_await io.to("desk").fetch_sockets(options);
    co_return sample.at(0).id() + " and " + std::to_string(sample.omitted) + " more";
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["sample"])"), "[\"" + std::min(ada->id, bob->id) + " and 1 more\"]");
}

TEST_F(ApiBroadcast, CountSockets) {
  // example: broadcast_operator::count_sockets
  // example: nsp::count_sockets, server::count_sockets
  io.on("crowd", [&](gossamer::socket client) -> gossamer::task<std::string> {
    const auto others = co_await client.to("desk").count_sockets();
    const auto total = co_await io.count_sockets();
    co_return std::to_string(others.sockets) + " of " + std::to_string(total.sockets);
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["crowd"])"), R"(["1 of 3"])");
}

TEST_F(ApiBroadcast, CountRemoteSockets) {
  // example: broadcast_operator::count_remote_sockets
  io.on("elsewhere", [&](gossamer::socket) -> gossamer::task<std::size_t> {
    const auto count = co_await io.to("desk").count_remote_sockets();
    co_return count.sockets;
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["elsewhere"])"), "[0]");
}

TEST_F(ApiBroadcast, WhenApplied) {
  // example: broadcast_operator::when_applied, broadcast_operator::when_published
  io.on("kick", [&](gossamer::socket, std::string id) -> gossamer::task<bool> {
    const auto target = io.to(id);
    target.sockets_leave("desk");
    const gossamer::applied_commands leave_result = co_await target.when_applied();
    target.sockets_join("corridor");
    const gossamer::applied_commands join_result = co_await target.when_published();
    const bool is_done = leave_result.complete && join_result.complete;
    co_return is_done;
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["kick","desk"])"), "[true]");
  EXPECT_EQ(io.sockets().room_size("desk"), 0U);
}

TEST_F(ApiBroadcast, OnRemoval) {
  // example: nsp::on_removal
  io.sockets().on_removal(
      [](const gossamer::socket_removal& command, const std::vector<gossamer::socket>& sockets) {
        if (!command.rooms) return;  // A command without rooms is a disconnect.
        for (const auto& member : sockets) member.data()["banned from"] = command.rooms->front();
      });
  // end
  io.on("ban", [](gossamer::socket client) { return client.data()["banned from"]; });
  arrive();
  io.to("desk").sockets_leave("desk");
  EXPECT_EQ(ada->ask(R"(["ban"])"), R"(["desk"])");
}

TEST_F(ApiBroadcast, FoundSockets) {
  // example: found_sockets::complete, found_sockets::missing, found_sockets::gone
  io.on("census", [](gossamer::socket client) -> gossamer::task<std::string> {
    const auto sockets = co_await gossamer::nsp_of(client).fetch_sockets();
    if (sockets.complete) co_return std::to_string(sockets.size()) + " here";
    std::string text = "at least " + std::to_string(sockets.size());
    // These nodes have not answered within 5 s.
    for (const auto& node : sockets.missing) text += ", no answer from " + node;
    // These nodes have ended meanwhile.
    for (const auto& node : sockets.gone) text += ", lost " + node;
    co_return text;
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["census"])"), R"(["3 here"])");
}

// -- remote_socket --------------------------------------------------------------------------------

TEST_F(ApiBroadcast, RemoteSocketState) {
  // example: remote_socket::id, remote_socket::rooms, remote_socket::data_json
  // example: remote_socket::handshake
  io.on("describe", [](gossamer::socket client) -> gossamer::task<std::vector<std::string>> {
    std::vector<std::string> lines;
    const auto members = co_await client.to("desk").fetch_sockets();
    for (const auto& member : members) {
      lines.push_back(member.id() + " in " + std::to_string(member.rooms().size()) + " rooms, " +
                      member.data_json() + " from " + std::string(member.handshake().address()));
    }
    co_return lines;
  });
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["describe"])"),
            "[[\"" + bob->id + R"( in 3 rooms, {\"at\":\"desk\"} from 127.0.0.1"]])");
}

TEST_F(ApiBroadcast, RemoteSocketOperations) {
  arrive();
  // example: remote_socket::emit, remote_socket::join, remote_socket::leave
  io.to("desk").fetch_sockets([](const std::vector<gossamer::remote_socket>& sockets) {
    for (const auto& member : sockets) {
      member.join("garden");
      member.leave("desk");
      member.emit("moved", "garden");
    }
  });
  // end
  EXPECT_EQ(ada->hears(), R"(["moved","garden"])");
  EXPECT_EQ(bob->hears(), R"(["moved","garden"])");
  EXPECT_EQ(io.sockets().room_size("garden"), 2U);
  EXPECT_EQ(io.sockets().room_size("desk"), 0U);
}

TEST_F(ApiBroadcast, RemoteSocketSends) {
  arrive();
  // example: remote_socket::volatile_, remote_socket::compress
  // example: remote_socket::send, remote_socket::write
  io.to("desk").fetch_sockets([](const std::vector<gossamer::remote_socket>& sockets) {
    for (const auto& member : sockets) {
      member.volatile_().emit("cursor", 7);       // may be dropped if the client is busy
      member.compress(false).emit("photo", "x");  // not compressed
      member.send("hello");                       // emit("message", "hello")
      member.write("hello");                      // another name of send()
    }
  });
  // end
  EXPECT_EQ(ada->hears(), R"(["cursor",7])");
  EXPECT_EQ(ada->hears(), R"(["photo","x"])");
  EXPECT_EQ(ada->hears(), R"(["message","hello"])");
  EXPECT_EQ(ada->hears(), R"(["message","hello"])");
}

TEST_F(ApiBroadcast, RemoteSocketDisconnect) {
  arrive();
  // example: remote_socket::disconnect
  io.except("desk").fetch_sockets([](const std::vector<gossamer::remote_socket>& sockets) {
    // disconnect(true) closes the connection too.
    for (const auto& member : sockets) member.disconnect();
  });
  // end
  EXPECT_TRUE(carol->is_told_to_leave());
  EXPECT_THAT(bob->ask(R"(["enter",["desk"]])"), "[true]");
}

TEST_F(ApiBroadcast, RemoteSocketAsks) {
  // example: remote_socket::emit_with_ack, remote_socket::timeout, remote_socket::ask
  io.on("neighbours", [](gossamer::socket client) -> gossamer::task<std::vector<std::string>> {
    std::vector<std::string> names;
    const auto members = co_await client.to("desk").fetch_sockets();
    for (const auto& member : members) {
      const auto name = co_await member.emit_with_ack("name?");  // result<args>
      const auto age = co_await member.timeout(10ms).ask<int>("age?");
      names.push_back(std::string(name->raw(0)) + (age ? "" : ", age unknown"));
    }
    co_return names;
  });
  // end
  arrive();
  ada->wire.text(R"(425["neighbours"])");
  EXPECT_EQ(bob->hears(), R"(["name?"])");
  bob->answers("[7]");
  EXPECT_EQ(ada->wire.frame(), R"(text:435[["7, age unknown"]])");
}

// -- room_handle ----------------------------------------------------------------------------------

TEST_F(ApiBroadcast, RoomHandle) {
  arrive();
  // example: room_handle::nsp, room_handle::name, room_handle::size, room_handle::emit
  const gossamer::room_handle desk = io.room("/", "desk");
  const auto line = desk.nsp() + " " + desk.name() + ": " + std::to_string(desk.size());
  desk.emit("counted", line);
  // end
  EXPECT_THAT(heard()[0], ElementsAre(R"(["counted","/ desk: 2"])"));
}

TEST_F(ApiBroadcast, RoomWatch) {
  // example: room_handle::watch, room_handle::count, room_watch::size
  io.on("how many?",
        [desk = io.room("/", "desk")](gossamer::socket) -> gossamer::task<std::size_t> {
          co_return (co_await desk.count()).sockets;
        });
  if (const auto watch = io.room("/", "desk").watch()) {
    io.on("crowded?", [watch = *watch](gossamer::socket) { return watch.size() > 100; });
  }
  // end
  arrive();
  EXPECT_EQ(ada->ask(R"(["how many?"])"), "[2]");
  EXPECT_EQ(ada->ask(R"(["crowded?"])"), "[false]");
}

TEST_F(ApiBroadcast, RoomNames) {
  arrive();
  // example: room_names
  const std::vector<std::string> rooms{"desk", "hall"};
  io.to("desk").emit("one");            // one room
  io.to(rooms).emit("several");         // a container of rooms
  io.to({"desk", "hall"}).emit("two");  // a list of rooms
  // end
  EXPECT_THAT(heard()[2], ElementsAre(R"(["several"])", R"(["two"])"));
}

}  // namespace
}  // namespace gossamer::api
