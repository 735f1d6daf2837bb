// The examples of docs/api/listeners.md: handlers of one socket.
#include "gossamer/guarded.hpp"
#include "tests/unit/api/site.hpp"

#include <gossamer/event_names.hpp>

namespace gossamer::api {
namespace {

using ApiListeners = site;

TEST_F(ApiListeners, CatchAllWithAck) {
  // example: is_reserved_event_name
  io.sockets().on_any(
      [](gossamer::socket, std::string_view event, gossamer::args arguments, gossamer::ack answer) {
        const auto name = arguments.get<std::string>(0);
        answer(event, name && gossamer::is_reserved_event_name(*name));
      });
  // end
  client ada(io);
  ada.emit(R"(["without an ack"])");
  EXPECT_EQ(ada.ask(R"(["a","disconnect"])"), R"(["a",true])");
  EXPECT_EQ(ada.ask(R"(["b","order"])"), R"(["b",false])");
}

TEST_F(ApiListeners, On) {
  // example: socket::on
  io.on_connection([](gossamer::socket client) {
    client.on("add", [](int a, int b) { return a + b; });  // for this socket only
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["add",1,2])"), "[3]");
}

TEST_F(ApiListeners, Once) {
  // example: socket::once
  io.on_connection([](gossamer::socket client) {
    client.once("ready", [](gossamer::socket sender) { sender.emit("go"); });
  });
  // end
  client ada(io);
  ada.emit(R"(["ready"])");
  ada.emit(R"(["ready"])");
  EXPECT_EQ(ada.hears(), R"(["go"])");
  EXPECT_EQ(ada.ask(R"(["sync"])"), "[1]");
  EXPECT_THAT(ada.waiting(), IsEmpty());
}

TEST_F(ApiListeners, OffAndListenerCount) {
  // example: socket::off, socket::listener_count
  io.on_connection([](gossamer::socket client) {
    const auto first = client.on("tick", [] {});
    client.on("tick", [] {});
    client.off(first);   // removes this handler
    client.off("tock");  // removes all handlers of the event
  });
  io.on("count", [](gossamer::socket client) { return client.listener_count("tick"); });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["count"])"), "[1]");
}

TEST_F(ApiListeners, OnAnyAndPrependAny) {
  // example: socket::on_any, socket::prepend_any
  io.on_connection([](gossamer::socket client) {
    client.on_any(
        [](gossamer::socket sender, std::string_view event, const gossamer::args& arguments) {
          sender.emit("second", event, arguments.size());
        });
    client.prepend_any([](gossamer::socket sender, std::string_view, const gossamer::args&) {
      sender.emit("first");  // runs before the existing catch-all handlers
    });
  });
  // end
  client ada(io);
  ada.emit(R"(["say","a","b"])");
  EXPECT_EQ(ada.hears(), R"(["first"])");
  EXPECT_EQ(ada.hears(), R"(["second","say",2])");
}

TEST_F(ApiListeners, OffAnyAndListenersAny) {
  // example: socket::off_any, socket::listeners_any
  const auto handler = [](gossamer::socket, std::string_view, const gossamer::args&) {};
  io.on("try", [handler](gossamer::socket client) {
    const auto first = client.on_any(handler);
    client.on_any(handler);
    client.on_any(handler);
    const auto count_before = client.listeners_any();
    client.off_any(first);
    const auto count_after = client.listeners_any();
    client.off_any();
    return std::vector{count_before, count_after, client.listeners_any()};  // [3, 2, 0]
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["try"])"), "[[3,2,0]]");
}

TEST_F(ApiListeners, OnAnyOutgoing) {
  strings log;
  // example: socket::on_any_outgoing, socket::prepend_any_outgoing
  io.on_connection([&](gossamer::socket client) {
    client.on_any_outgoing(
        [&](gossamer::socket, std::string_view event, const gossamer::args_view& arguments) {
          log.push_back(std::string(event) + " " + std::string(arguments.items()));
        });
    client.prepend_any_outgoing([&](gossamer::socket, std::string_view,
                                    const gossamer::args_view&) { log.emplace_back("sending"); });
    client.emit("hello", 1, 2);
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.hears(), R"(["hello",1,2])");
  stop();
  EXPECT_THAT(log, ElementsAre("sending", "hello 1,2"));
}

TEST_F(ApiListeners, OffAnyOutgoing) {
  // example: socket::off_any_outgoing, socket::listeners_any_outgoing
  const auto handler = [](gossamer::socket, std::string_view, const gossamer::args_view&) {};
  io.on("try", [handler](gossamer::socket client) {
    const auto first = client.on_any_outgoing(handler);
    client.on_any_outgoing(handler);
    client.on_any_outgoing(handler);
    const auto count_before = client.listeners_any_outgoing();
    client.off_any_outgoing(first);
    const auto count_after = client.listeners_any_outgoing();
    client.off_any_outgoing();
    return std::vector{count_before, count_after, client.listeners_any_outgoing()};  // [3, 2, 0]
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["try"])"), "[[3,2,0]]");
}

TEST_F(ApiListeners, OnDisconnectingAndOnDisconnect) {
  gossamer::guarded<strings> log;
  const auto note = [&](std::string line) {
    log.with([&](strings& lines) { lines.push_back(std::move(line)); });
  };
  // example: socket::on_disconnecting, socket::on_disconnect
  io.on_connection([note](gossamer::socket client) {
    client.join("desk");
    client.on_disconnecting([note](gossamer::socket leaver, gossamer::disconnect_reason) {
      note("leaves " + leaver.rooms().back());  // the rooms are still there
    });
    client.on_disconnect([note](gossamer::socket, gossamer::disconnect_reason reason) {
      note(std::string(gossamer::text(reason)));
    });
  });
  // end
  {
    const client ada(io);
    ada.leaves();
    EXPECT_TRUE(
        eventually([&] { return log.with([](auto& lines) { return lines.size() == 2; }); }));
  }
  stop();
  EXPECT_THAT(log.with([](auto& lines) { return lines; }),
              ElementsAre("leaves desk", "client namespace disconnect"));
}

TEST_F(ApiListeners, Use) {
  // example: socket::use
  io.on_connection([](gossamer::socket client) {
    client.use([](gossamer::socket, std::string_view event, const gossamer::args&,
                  gossamer::next proceed) {
      if (event == "secret")
        return proceed(gossamer::refuse("not for you"));  // the client is not told
      proceed();
    });
  });
  // end
  io.on("secret", [](gossamer::socket client) { client.emit("told"); });
  io.on("open", [] { return "told"; });
  client ada(io);
  ada.emit(R"(["secret"])");
  EXPECT_EQ(ada.ask(R"(["open"])"), R"(["told"])");
  EXPECT_THAT(ada.waiting(), IsEmpty());
}

TEST_F(ApiListeners, OnError) {
  // example: socket::on_error
  io.on_connection([](gossamer::socket client) {
    client.use([](gossamer::socket, std::string_view, const gossamer::args& arguments,
                  gossamer::next next) {
      if (arguments.size() > 2) return next(gossamer::refuse("too many arguments"));
      next();
    });
    client.on_error([](gossamer::socket sender, const gossamer::failure& error) {
      sender.emit("refused", error.message);
    });
  });
  // end
  client ada(io);
  ada.emit(R"(["say",1,2,3])");
  EXPECT_EQ(ada.hears(), R"(["refused","too many arguments"])");
}

}  // namespace
}  // namespace gossamer::api
