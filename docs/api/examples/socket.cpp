// The examples of docs/api/socket.md.
#include "tests/unit/api/site.hpp"

#include <future>
#include <set>

namespace gossamer::api {
namespace {

using ApiSocket = site;

TEST_F(ApiSocket, Id) {
  // example: socket::id
  io.on("who am i", [](gossamer::socket client) { return client.id(); });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["who am i"])"), "[\"" + ada.id + "\"]");
}

TEST_F(ApiSocket, Nsp) {
  // example: socket::nsp
  io.of("/desk").on("where", [](gossamer::socket client) { return client.nsp(); });
  // end
  client ada(io, {.nsp = "/desk"});
  EXPECT_EQ(ada.ask(R"(["where"])"), R"(["/desk"])");
}

// -- sending --------------------------------------------------------------------------------------

TEST_F(ApiSocket, Emit) {
  // example: socket::emit
  io.on_connection([](gossamer::socket client) {
    client.emit("hello", "world", 42, std::vector<int>{1, 2});  // to this client only
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.hears(), R"(["hello","world",42,[1,2]])");
}

TEST_F(ApiSocket, SendAndWrite) {
  // example: socket::send, socket::write
  io.on_connection([](gossamer::socket client) {
    client.send("one", 1);  // emit("message", "one", 1)
    client.write("two");    // write() is another name of send().
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.hears(), R"(["message","one",1])");
  EXPECT_EQ(ada.hears(), R"(["message","two"])");
}

TEST_F(ApiSocket, EmitWithAck) {
  // example: socket::emit_with_ack
  io.on("add", [](gossamer::socket client, int a, int b) -> gossamer::task<std::string> {
    const auto answer = co_await client.emit_with_ack("sum of", a, b);  // result<args>
    if (!answer) co_return answer.error().message();
    co_return "the client says " + std::string(answer->raw(0));
  });
  // end
  client ada(io);
  ada.wire.text(R"(421["add",1,2])");
  EXPECT_EQ(ada.hears(), R"(["sum of",1,2])");
  ada.answers("[3]");
  EXPECT_EQ(ada.wire.frame(), R"(text:431["the client says 3"])");
}

TEST_F(ApiSocket, Ask) {
  // example: socket::ask
  io.on("order", [](gossamer::socket client, std::string product) -> gossamer::task<std::string> {
    const auto confirmation = co_await client.ask<bool>("sure?", product);  // result<bool>
    co_return (confirmation && *confirmation) ? "bought" : "not bought";
  });
  // end
  client ada(io);
  ada.wire.text(R"(421["order","tea"])");
  EXPECT_EQ(ada.hears(), R"(["sure?","tea"])");
  ada.answers("[true]");
  EXPECT_EQ(ada.wire.frame(), R"(text:431["bought"])");
}

TEST_F(ApiSocket, Compress) {
  // example: socket::compress
  io.on("archive", [](gossamer::socket client) {
    client.compress(false).emit("archive", packed);  // An archive would not get smaller.
  });
  // end
  io.on("text", [](gossamer::socket client) { client.emit("text", packed); });
  client ada(io, deflating());
  ada.emit(R"(["text"])");
  EXPECT_EQ(ada.hears(), "deflated");
  ada.emit(R"(["archive"])");
  EXPECT_EQ(ada.hears(), R"(["archive",")" + packed + "\"]");
}

TEST_F(ApiSocket, Timeout) {
  // example: socket::timeout
  io.on("try", [](gossamer::socket client) -> gossamer::task<std::string> {
    const auto answer = co_await client.timeout(20ms).ask<int>("still there?");
    co_return answer ? "yes" : answer.error().message();
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["try"])"), R"(["operation has timed out"])");
}

// -- to others ------------------------------------------------------------------------------------

TEST_F(ApiSocket, Broadcast) {
  // example: socket::broadcast
  io.on("say", [](gossamer::socket sender, std::string text) {
    sender.broadcast().emit("said", text);  // to everybody else in the namespace
    return "done";
  });
  // end
  client ada(io), bob(io);
  EXPECT_EQ(ada.ask(R"(["say","hi"])"), R"(["done"])");
  EXPECT_EQ(bob.hears(), R"(["said","hi"])");
  io.emit("end");
  EXPECT_THAT(ada.hears_until("end"), IsEmpty());
}

TEST_F(ApiSocket, ToAndIn) {
  // example: socket::to, socket::in
  io.on("say", [](gossamer::socket sender, std::string text) {
    sender.to("desk").emit("said", text);             // to everybody else in the room
    sender.in({"desk", "hall"}).emit("heard", text);  // in either room; the same as to()
    return "done";
  });
  // end
  io.on("enter", [](gossamer::socket client, std::string room) { return !client.join(room); });
  client ada(io), bob(io), carol(io);
  for (auto* member : {&ada, &bob}) EXPECT_EQ(member->ask(R"(["enter","desk"])"), "[true]");
  for (auto* member : {&bob, &carol}) EXPECT_EQ(member->ask(R"(["enter","hall"])"), "[true]");
  EXPECT_EQ(ada.ask(R"(["say","hi"])"), R"(["done"])");
  io.emit("end");
  EXPECT_THAT(ada.hears_until("end"), IsEmpty());
  EXPECT_THAT(bob.hears_until("end"), ElementsAre(R"(["said","hi"])", R"(["heard","hi"])"));
  EXPECT_THAT(carol.hears_until("end"), ElementsAre(R"(["heard","hi"])"));
}

TEST_F(ApiSocket, Except) {
  // example: socket::except
  io.on("say", [](gossamer::socket sender, std::string text) {
    sender.except("quiet").emit("said", text);  // everybody else but the members of this room
    return "done";
  });
  // end
  io.on("hush", [](gossamer::socket client) { return !client.join("quiet"); });
  client ada(io), bob(io), carol(io);
  EXPECT_EQ(bob.ask(R"(["hush"])"), "[true]");
  EXPECT_EQ(ada.ask(R"(["say","hi"])"), R"(["done"])");
  io.emit("end");
  EXPECT_THAT(bob.hears_until("end"), IsEmpty());
  EXPECT_THAT(carol.hears_until("end"), ElementsAre(R"(["said","hi"])"));
}

TEST_F(ApiSocket, Local) {
  // example: socket::local
  io.on("say", [](gossamer::socket s, std::string text) {
    s.local().emit("said", text);  // everybody else on this node
  });
  // end
  client ada(io), bob(io);
  ada.emit(R"(["say","hi"])");
  EXPECT_EQ(bob.hears(), R"(["said","hi"])");
}

// -- rooms and life -------------------------------------------------------------------------------

TEST_F(ApiSocket, JoinLeaveAndRooms) {
  // example: socket::join, socket::leave, socket::rooms
  io.on("move", [](gossamer::socket client) {
    client.join("hall");
    client.join({"desk", "kitchen"});
    client.leave("hall");
    return client.rooms();  // The room of the socket's id is first; the rest are in any order.
  });
  // end
  client ada(io);
  EXPECT_THAT(ada.ask(R"(["move"])"), testing::AnyOf("[[\"" + ada.id + R"(","desk","kitchen"]])",
                                                     "[[\"" + ada.id + R"(","kitchen","desk"]])"));
}

TEST_F(ApiSocket, JoinSynced) {
  // example: socket::join_synced
  io.on("enter", [](gossamer::socket client) -> gossamer::task<bool> {
    const auto unconfirmed_nodes = co_await client.join_synced("hall");
    // A broadcast to the room now reaches this client from every node.
    co_return unconfirmed_nodes.empty();
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["enter"])"), "[true]");
}

TEST_F(ApiSocket, Disconnect) {
  // example: socket::disconnect
  io.on("leave", [](gossamer::socket client) { client.disconnect(); });  // this namespace
  // `true` closes the whole connection.
  io.on("go away", [](gossamer::socket client) { client.disconnect(true); });
  // end
  client ada(io), bob(io);
  ada.emit(R"(["leave"])");
  EXPECT_TRUE(ada.is_told_to_leave());
  bob.emit(R"(["go away"])");
  EXPECT_TRUE(bob.is_closed());
}

TEST_F(ApiSocket, CloseConnection) {
  // example: socket::close_connection
  io.on("reconnect", [](gossamer::socket client) {
    client.close_connection();  // no disconnect packet: official clients come back by themselves
  });
  // end
  client ada(io);
  ada.emit(R"(["reconnect"])");
  EXPECT_TRUE(ada.is_closed());
}

TEST_F(ApiSocket, ConnectedAndDisconnected) {
  std::vector<bool> states;
  // example: socket::connected, socket::disconnected
  io.on("leave", [&](gossamer::socket client) {
    states.push_back(client.connected());  // true
    client.disconnect();
    states.push_back(client.disconnected());  // true at once, because this is the client's lane
  });
  // end
  client ada(io);
  ada.emit(R"(["leave"])");
  EXPECT_TRUE(ada.is_told_to_leave());
  stop();
  EXPECT_THAT(states, ElementsAre(true, true));
}

TEST_F(ApiSocket, StopToken) {
  const auto cancelled = std::make_shared<std::promise<void>>();
  // example: socket::stop_token
  io.on("search", [cancelled](gossamer::socket client) {
    // Some thread of yours; it stops when the client has gone.
    std::thread([cancelled, token = client.stop_token()] {
      while (!token.stop_requested()) std::this_thread::yield();
      cancelled->set_value();
    }).detach();
  });
  // end
  {
    client ada(io);
    ada.emit(R"(["search"])");
    ada.leaves();
    EXPECT_EQ(cancelled->get_future().wait_for(20s), std::future_status::ready);
  }
  stop();
}

TEST_F(ApiSocket, Handshake) {
  // example: socket::handshake
  io.on("from", [](gossamer::socket client) { return client.handshake().address(); });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["from"])"), R"(["127.0.0.1"])");
}

TEST_F(ApiSocket, TransportAndRevision) {
  // example: socket::transport, socket::revision
  io.on("how", [](gossamer::socket client) {
    const bool is_websocket = client.transport() == gossamer::transport_kind::websocket;
    return std::string(is_websocket ? "websocket" : "polling") + ", Engine.IO " +
           std::to_string(client.revision());
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["how"])"), R"(["websocket, Engine.IO 4"])");
}

TEST(ApiSocketRecovered, IsTrueForAClientThatMissedNothing) {
  auto options = two_lanes();
  options.connection_state_recovery.emplace();
  server io(options);
  // example: socket::recovered
  io.on_connection([](gossamer::socket client) {
    // A recovered client has its id, rooms and data, and has been sent the events that it missed.
    if (client.recovered()) return;
    client.join("desk");
    client.emit("welcome");
  });
  // end
  io.on("came back?", [](gossamer::socket client) { return client.recovered(); });
  std::string ticket;
  {
    client ada(io);
    const auto event = ada.hears();  // ["welcome","<offset>"]
    const auto offset = ada.connected.find("\"pid\":\"") + 7;
    ticket = R"({"pid":")" +
             ada.connected.substr(offset, ada.connected.find('"', offset) - offset) +
             R"(","offset":)" + event.substr(11, event.size() - 12) + "}";
    ada.wire.hang_up();
    EXPECT_TRUE(eventually([&] { return io.sockets().socket_count() == 0; }));
  }
  io.to("desk").emit("missed");
  client ada(io, {.auth = ticket});
  EXPECT_THAT(ada.hears(), testing::StartsWith(R"(["missed")"));
  EXPECT_EQ(ada.ask(R"(["came back?"])"), "[true]");
  EXPECT_THAT(ada.waiting(), IsEmpty()) << "no second welcome";
}

// -- data -----------------------------------------------------------------------------------------

TEST_F(ApiSocket, JsonData) {
  // example: socket::data
  io.on("name", [](gossamer::socket client, std::string name) { client.data()["name"] = name; });
  io.on("who",
        [](gossamer::socket client) { return std::string(client.data()["name"].as_string()); });
  // end
  client ada(io);
  ada.emit(R"(["name","ada"])");
  EXPECT_EQ(ada.ask(R"(["who"])"), R"(["ada"])");
}

TEST_F(ApiSocket, TypedData) {
  // example: socket::data<T>, socket::set_data
  struct visit {
    std::string name;
    int clicks = 0;
  };
  io.on("name", [](gossamer::socket client, std::string name) { client.set_data(visit{name}); });
  io.on("click", [](gossamer::socket client) { return ++client.data<visit>().clicks; });
  // end
  client ada(io);
  ada.emit(R"(["name","ada"])");
  EXPECT_EQ(ada.ask(R"(["click"])"), "[1]");
  EXPECT_EQ(ada.ask(R"(["click"])"), "[2]");
}

TEST_F(ApiSocket, FindData) {
  // example: socket::find_data
  struct login {
    std::string name;
  };
  io.on("who", [](gossamer::socket client) {
    const auto stored_login = client.find_data<login>();  // null if nobody has stored a login
    return stored_login ? stored_login->name : "nobody";
  });
  // end
  io.on("login", [](gossamer::socket client, std::string name) { client.set_data(login{name}); });
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["who"])"), R"(["nobody"])");
  ada.emit(R"(["login","ada"])");
  EXPECT_EQ(ada.ask(R"(["who"])"), R"(["ada"])");
}

}  // namespace
}  // namespace gossamer::api
