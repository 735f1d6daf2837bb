// The examples of docs/api/acks.md: asking a client, answering a client, waiting.
#include "gossamer/guarded.hpp"
#include "tests/unit/api/site.hpp"

#include <future>

namespace gossamer::api {
namespace {

using ApiAcks = site;

// -- answering ------------------------------------------------------------------------------------

TEST_F(ApiAcks, WhatAHandlerReturns) {
  // example: returning
  io.on("add", [](int a, int b) { return a + b; });  // socket.emit("add", 1, 2, answer => ...)
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["add",1,2])"), "[3]");
}

TEST_F(ApiAcks, TypedAck) {
  // example: typed_ack::typed_ack, typed_ack::operator()
  using quote = gossamer::values<double, std::string>;
  constexpr gossamer::event<std::string, quote> price{"price"};
  io.on(price, [](std::string product, gossamer::typed_ack<quote> reply) {
    if (product != "tea") return reply.fail(gossamer::failure{"unknown", "we have only tea"});
    reply(2.5, "EUR");  // reply("2.5") does not compile
  });
  // end
  using maybe = gossamer::values<int, std::optional<int>>;
  io.on("whole",
        [](gossamer::typed_ack<maybe> reply) { reply(gossamer::values(1, std::nullopt)); });
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["whole"])"), "[1,null]");
  EXPECT_EQ(ada.ask(R"(["price","tea"])"), R"([2.5,"EUR"])");
  EXPECT_THAT(ada.ask(R"(["price","rum"])"), HasSubstr("we have only tea"));
}

TEST_F(ApiAcks, Ack) {
  std::thread worker;
  // example: ack::operator()
  io.on("report", [&](int month, gossamer::ack reply) {
    worker = std::thread([month, reply] {  // Any thread may answer, at any later time.
      reply("month " + std::to_string(month), true);
      reply("again");  // Does nothing: only the first call counts.
    });
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["report",5])"), R"(["month 5",true])");
  worker.join();
  stop();
}

TEST_F(ApiAcks, AckFail) {
  // example: ack::fail
  io.on("open", [](std::string name, gossamer::ack reply) {
    if (name.empty()) return reply.fail(gossamer::failure{"no_name", "a name, please"});
    reply(true);
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["open",""])"),
            R"([{"error":{"code":"no_name","message":"a name, please"}}])");
}

TEST_F(ApiAcks, AckWanted) {
  // example: ack::wanted, ack::operator bool
  io.on("save", [](gossamer::socket client, std::string, gossamer::ack reply) {
    if (!reply.wanted()) client.emit("please", "ask for an answer");  // the same as `if (!reply)`
    reply(true);  // Does nothing if the client wants no ack.
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["save","x"])"), "[true]");
  ada.emit(R"(["save","x"])");
  EXPECT_EQ(ada.hears(), R"(["please","ask for an answer"])");
}

// -- asking ---------------------------------------------------------------------------------------

TEST_F(ApiAcks, EmitWithCallback) {
  // example: socket_operator::emit
  io.on_connection([](gossamer::socket client) {
    client.timeout(5s).emit("name?", [client](gossamer::result<gossamer::args> answer) {
      // Runs once, on the client's lane, with the answer, errc::ack_timeout or errc::disconnected.
      if (!answer) return;
      const auto name = answer->get<std::string>(0);
      if (name) client.emit("hello", *name);
    });
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.hears(), R"(["name?"])");
  ada.answers(R"(["ada"])");
  EXPECT_EQ(ada.hears(), R"(["hello","ada"])");
}

TEST_F(ApiAcks, Flags) {
  // example: socket_operator::compress
  io.on_connection([](gossamer::socket client) {
    const gossamer::socket_operator with_timeout = client.timeout(5s);
    with_timeout.compress(false).emit("archive", packed);  // a changed copy
    with_timeout.emit("text", packed);                     // The original still compresses.
  });
  // end
  client ada(io, deflating());
  EXPECT_EQ(ada.hears(), R"(["archive",")" + packed + "\"]");
  EXPECT_EQ(ada.hears(), "deflated");
}

TEST_F(ApiAcks, SendAndWrite) {
  // example: socket_operator::send, socket_operator::write
  io.on_connection([](gossamer::socket client) {
    const gossamer::socket_operator uncompressed = client.compress(false);
    uncompressed.send("one");   // emit("message", "one")
    uncompressed.write("two");  // write() is another name of send().
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.hears(), R"(["message","one"])");
  EXPECT_EQ(ada.hears(), R"(["message","two"])");
}

TEST_F(ApiAcks, FlagsThenOthers) {
  // example: socket_operator::broadcast, socket_operator::to, socket_operator::in
  // example: socket_operator::except, socket_operator::local
  io.on("say", [](gossamer::socket sender, std::string text) {
    const auto others = sender.volatile_();  // the flags go with the broadcast
    others.broadcast().emit("all others", text);
    others.to("desk").emit("desk", text);
    others.in("desk").emit("desk again", text);
    others.except("desk").emit("not the desk", text);
    others.local().emit("on this node", text);
    return "done";
  });
  // end
  io.on("enter", [](gossamer::socket client, std::string room) { return !client.join(room); });
  client ada(io), bob(io), carol(io);
  EXPECT_EQ(bob.ask(R"(["enter","desk"])"), "[true]");
  EXPECT_EQ(ada.ask(R"(["say","hi"])"), R"(["done"])");
  EXPECT_EQ(bob.hears(), R"(["all others","hi"])");
  EXPECT_EQ(bob.hears(), R"(["desk","hi"])");
  EXPECT_EQ(bob.hears(), R"(["desk again","hi"])");
  EXPECT_EQ(bob.hears(), R"(["on this node","hi"])");
  EXPECT_EQ(carol.hears(), R"(["all others","hi"])");
  EXPECT_EQ(carol.hears(), R"(["not the desk","hi"])");
}

TEST_F(ApiAcks, Timeout) {
  // example: socket_operator::timeout, socket_operator::ask
  io.on("dice", [](gossamer::socket client) -> gossamer::task<std::string> {
    const auto roll = co_await client.timeout(5s).ask<int>("throw");  // result<int>
    if (roll) co_return "a " + std::to_string(*roll);
    if (roll.error() == gossamer::errc::ack_timeout) co_return "too slow";
    if (roll.error() == gossamer::errc::bad_arguments) co_return "that is no number";
    co_return "gone";  // errc::disconnected
  });
  // end
  client ada(io);
  for (const auto& [answer, expected] :
       {std::pair("[6]", "a 6"), {R"(["x"])", "that is no number"}}) {
    ada.wire.text(R"(427["dice"])");
    EXPECT_EQ(ada.hears(), R"(["throw"])");
    ada.answers(answer);
    EXPECT_EQ(ada.wire.frame(), "text:437[\"" + std::string(expected) + "\"]");
  }
}

TEST_F(ApiAcks, EmitWithAck) {
  // example: socket_operator::emit_with_ack
  io.on("measure", [](gossamer::socket client) -> gossamer::task<std::string> {
    const auto answer = co_await client.timeout(5s).emit_with_ack("size?");  // result<args>
    if (!answer) co_return answer.error().message();
    const auto width = answer->get<int>(0), height = answer->get<int>(1);
    if (!width || !height) co_return "two numbers, please";
    co_return "area " + std::to_string(*width * *height);
  });
  // end
  client ada(io);
  ada.wire.text(R"(427["measure"])");
  EXPECT_EQ(ada.hears(), R"(["size?"])");
  ada.answers("[3,4]");
  EXPECT_EQ(ada.wire.frame(), R"(text:437["area 12"])");
}

// -- coroutines -----------------------------------------------------------------------------------

namespace steps {
// example: task::task
// A part of a handler. It starts when it is awaited, on the same lane.
gossamer::task<int> total(gossamer::socket client, std::vector<std::string> parts) {
  int sum = 0;
  for (const auto& part : parts) {
    const auto price = co_await client.timeout(5s).ask<int>("price of", part);
    // The caller's co_await rethrows this exception.
    if (!price) throw std::runtime_error("no price for " + part);
    sum += *price;
  }
  co_return sum;
}
// end
}  // namespace steps

TEST_F(ApiAcks, Task) {
  // example: awaiting
  io.on("buy", [](gossamer::socket client, std::vector<std::string> parts) -> gossamer::task<int> {
    // An exception is logged, and the client gets an error.
    co_return co_await steps::total(client, parts);
  });
  // end
  client ada(io);
  ada.wire.text(R"(427["buy",["tea","milk"]])");
  EXPECT_EQ(ada.hears(), R"(["price of","tea"])");
  ada.answers("[3]");
  EXPECT_EQ(ada.hears(), R"(["price of","milk"])");
  ada.answers("[1]");
  EXPECT_EQ(ada.wire.frame(), "text:437[4]");
}

TEST_F(ApiAcks, InOrder) {
  // example: in_order
  io.on("order",
        gossamer::in_order([](gossamer::socket client, int quantity) -> gossamer::task<int> {
          (void)co_await client.timeout(5s).ask<bool>("sure?", quantity);
          co_return quantity;  // Only now does this socket's next "order" start.
        }));
  // end
  client ada(io);
  ada.wire.text(R"(421["order",1])");
  ada.wire.text(R"(422["order",2])");
  EXPECT_EQ(ada.hears(), R"(["sure?",1])");
  ada.answers("[true]");
  EXPECT_EQ(ada.wire.frame(), "text:431[1]");
  EXPECT_EQ(ada.hears(), R"(["sure?",2])");
  ada.answers("[true]");
  EXPECT_EQ(ada.wire.frame(), "text:432[2]");
}

// -- what goes wrong ------------------------------------------------------------------------------

TEST_F(ApiAcks, Outcome) {
  // example: outcome, failure::failure, failure::code, failure::message
  io.on("divide", [](int a, int b) -> gossamer::outcome<int> {
    if (b == 0) return gossamer::failure{"by_zero", "not by zero"};
    return a / b;
  });
  io.on("half", [](int number) -> gossamer::outcome<int> {
    gossamer::failure error;  // The client gets {"error":{"code":...,"message":...}}.
    error.code = "odd";
    error.message = std::to_string(number) + " is odd";
    if (number % 2 != 0) return error;
    return number / 2;
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["divide",6,3])"), "[2]");
  EXPECT_EQ(ada.ask(R"(["half",3])"), R"([{"error":{"code":"odd","message":"3 is odd"}}])");
  EXPECT_EQ(ada.ask(R"(["divide",6,0])"),
            R"([{"error":{"code":"by_zero","message":"not by zero"}}])");
  EXPECT_EQ(
      ada.ask(R"(["divide","six",2])"),
      R"([{"error":{"code":"bad_arguments","message":"divide[0]: expected integer, got string"}}])");
}

TEST_F(ApiAcks, ErrorCodes) {
  // example: errc, make_error_code, gossamer_category
  const auto reserved_error = io.emit("disconnect");  // a name that Socket.IO keeps for itself
  const auto socket_error = gossamer::socket().emit("hello");
  const bool is_disconnected =
      socket_error == gossamer::errc::disconnected &&
      socket_error == gossamer::make_error_code(gossamer::errc::disconnected) &&
      socket_error.category() == gossamer::gossamer_category();
  // end
  EXPECT_TRUE(reserved_error);
  EXPECT_TRUE(is_disconnected);
  EXPECT_EQ(socket_error.message(), "the socket is disconnected");
}

TEST_F(ApiAcks, DisconnectReason) {
  gossamer::guarded<std::string> last_reason;
  // example: disconnect_reason, text
  io.sockets().on_disconnect([&](gossamer::socket, gossamer::disconnect_reason reason) {
    if (reason == gossamer::disconnect_reason::transport_close) return;  // a cable was pulled
    last_reason.with([&](std::string& line) { line = gossamer::text(reason); });
  });
  // end
  const client ada(io);
  ada.leaves();
  EXPECT_TRUE(
      eventually([&] { return last_reason.with([](auto& line) { return !line.empty(); }); }));
  stop();
  EXPECT_EQ(last_reason.with([](auto& line) { return line; }), "client namespace disconnect");
}

}  // namespace
}  // namespace gossamer::api
