// The examples of docs/api/waiting.md: time, work that blocks, the way back to a socket.
#include "tests/unit/api/site.hpp"

#include <boost/asio.hpp>

#include <atomic>
#include <future>
#include <gossamer/asio.hpp>
#include <gossamer/waiting.hpp>
#include <map>
#include <thread>

namespace gossamer::api {
namespace {

using ApiWaiting = site;

/// A database whose queries block.
struct database {
  std::string find(const std::string& id) const {
    std::this_thread::sleep_for(20ms);
    return users.at(id);
  }
  std::map<std::string, std::string> users{{"7", "Ada"}};
};

TEST_F(ApiWaiting, Sleep) {
  // example: server::sleep
  io.on("remind", [&](gossamer::socket client, std::string text) -> gossamer::task<> {
    co_await io.sleep(20ms);
    client.emit("reminder", text);
  });
  // end
  client ada(io);
  ada.emit(R"(["remind","tea"])");
  EXPECT_EQ(ada.hears(), R"(["reminder","tea"])");
}

TEST_F(ApiWaiting, Every) {
  const client ada(io);
  std::atomic<int> ticks{0};
  // example: server::every
  const auto clock = io.every(20ms, [&] { io.emit("tick", ++ticks); });
  // end
  EXPECT_TRUE(eventually([&] { return ticks > 2; }));
  clock.cancel();
  stop();
}

TEST_F(ApiWaiting, Blocking) {
  const database users;
  // example: server::blocking
  io.on("who", [&](std::string id) -> gossamer::task<std::string> {
    co_return co_await io.blocking([&] { return users.find(id); });  // on another thread
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["who","7"])"), R"(["Ada"])");
  EXPECT_THAT(ada.ask(R"(["who","8"])"), HasSubstr("internal_error"));  // `at` has thrown
  stop();
}

/// Calls back from a thread of its own, as many libraries do.
struct old_library {
  void find(const std::string& id, std::function<void(std::string)> done) {
    threads.push_back(
        std::async(std::launch::async, [id, done = std::move(done)] { done("user " + id); }));
  }
  std::vector<std::future<void>> threads;
};

TEST_F(ApiWaiting, Completion) {
  old_library library;
  // example: completion
  io.on("find", [&](std::string id) -> gossamer::task<std::string> {
    co_return co_await gossamer::completion<std::string>(
        [&](auto done) { library.find(id, done); });  // `done` is a function<void(std::string)>
  });
  // end
  static_assert(std::is_same_v<completion<int>::callback, std::function<void(int)>>);
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["find","7"])"), R"(["user 7"])");
  stop();
}

TEST_F(ApiWaiting, Asio) {
  namespace asio = boost::asio;
  using asio::ip::tcp;
  asio::io_context context;
  tcp::acceptor acceptor(context, tcp::endpoint(asio::ip::address_v4::loopback(), 0));
  const auto clock_server = acceptor.local_endpoint();
  const auto served = std::async(std::launch::async, [&] {
    tcp::socket peer = acceptor.accept();
    asio::write(peer, asio::buffer("12:30\n", 6));
    acceptor.close();
  });
  // example: use_lane
  io.on("time", [&]() -> gossamer::task<gossamer::result<std::string>> {
    tcp::socket peer{asio::system_executor()};  // Asio's own threads; or an io_context that you run
    const auto connected = co_await peer.async_connect(clock_server, gossamer::use_lane);
    if (!connected) co_return connected.error();
    std::string line;
    const auto size =
        co_await asio::async_read_until(peer, asio::dynamic_buffer(line), '\n', gossamer::use_lane);
    if (!size) co_return size.error();
    co_return line.substr(0, *size - 1);
  });
  // end
  client ada(io);
  EXPECT_EQ(ada.ask(R"(["time"])"), R"(["12:30"])");
  served.wait();
  EXPECT_THAT(ada.ask(R"(["time"])"), HasSubstr("refused"));
  stop();
}

TEST_F(ApiWaiting, SwitchTo) {
  std::promise<gossamer::socket> first_socket;
  // example: switch_to
  io.on("greet", [](std::string name) { return "hello " + name; });
  io.on("visit",
        [future_host = first_socket.get_future().share()]() -> gossamer::task<std::size_t> {
          const gossamer::socket host = future_host.get();
          if (!co_await gossamer::switch_to(host)) co_return 0;  // The socket has gone.
          co_return host.rooms().size();  // allowed here: this is the lane of `host`
        });
  // end
  io.on("host", [&](gossamer::socket client) { first_socket.set_value(client); });
  client ada(io);
  client bob(io);
  ada.emit(R"(["host"])");
  EXPECT_EQ(bob.ask(R"(["visit"])"), "[1]");
}

TEST_F(ApiWaiting, Post) {
  std::promise<gossamer::socket> first_socket;
  io.on("host", [&](gossamer::socket client) { first_socket.set_value(client); });
  client ada(io);
  ada.emit(R"(["host"])");
  const gossamer::socket target = first_socket.get_future().get();
  int shared = 0;
  std::promise<void> changed;
  // example: socket::post, nsp::post
  std::thread worker([&] {
    // The function runs like a handler of the socket.
    target.post([target] { target.emit("rooms", target.rooms().size()); });
    // This function runs like a handler of the namespace, so under single_lane it runs alone.
    io.sockets().post([&] {
      ++shared;
      changed.set_value();
    });
  });
  // end
  EXPECT_EQ(ada.hears(), R"(["rooms",1])");
  changed.get_future().get();
  worker.join();
  EXPECT_EQ(shared, 1);
  stop();
}

}  // namespace
}  // namespace gossamer::api
