// The short programs of several pages of docs/.
#include <gtest/gtest.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <functional>
#include <gossamer/cluster.hpp>
#include <gossamer/parser.hpp>
#include <gossamer/server.hpp>
#include <gossamer/testing.hpp>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <thread>

namespace {

TEST(Pages, Operations) {
  // begin: operations
  gossamer::options how;
  how.ops = gossamer::ops_options{"127.0.0.1", 9464};  // opens with the first `listen`
  gossamer::server io(how);
  io.mount_ops("/internal");  // or on the clients' addresses: /internal/healthz, /internal/metrics
  // end
  EXPECT_FALSE(io.ops_address());
}

TEST(Pages, Parser) {
  // begin: parser
  gossamer::options how;
  how.parser = gossamer::msgpack_parser();  // null, the default: the standard format
  // end
  gossamer::testing::server io(how);
  io.on("add", [](int a, int b) { return a + b; });
  EXPECT_EQ(io.connect().ask<int>("add", 1, 2), 3);
}

class lines final : public gossamer::parser {
 public:
  void encode(const gossamer::outgoing_packet& p, gossamer::message_list& out) const override {
    out.text(std::string(words[int(p.type)]) + " " + std::string(p.nsp) + " " +
             std::string(p.json));
  }
  gossamer::result<std::optional<gossamer::incoming_packet>> decode_text(
      std::string_view line, gossamer::parser_memory_ptr&) const override {
    const auto type = std::find(words.begin(), words.end(), line.substr(0, line.find(' ')));
    if (type == words.end()) return gossamer::make_error_code(gossamer::errc::bad_arguments);
    gossamer::incoming_packet p;
    p.type = gossamer::packet_type(type - words.begin());
    line.remove_prefix(std::min(line.size(), type->size() + 1));
    p.nsp = line.substr(0, line.find(' '));
    line.remove_prefix(std::min(line.size(), p.nsp.size() + 1));
    p.json = line;
    return std::optional(std::move(p));
  }
  gossamer::result<std::optional<gossamer::incoming_packet>> decode_binary(
      const gossamer::bytes&, gossamer::parser_memory_ptr&) const override {
    return gossamer::make_error_code(gossamer::errc::bad_arguments);
  }

 private:
  static constexpr std::array<std::string_view, 5> words{"connect", "disconnect", "event", "ack",
                                                         "error"};
};

TEST(Pages, OwnParser) {
  gossamer::options how;
  how.parser = std::make_shared<lines>();
  gossamer::testing::server io(how);
  io.on_connection([](gossamer::socket s) { s.emit("welcome", 1); });
  EXPECT_EQ(io.connect().expect("welcome").get<int>(), 1);
}

TEST(Pages, Recovery) {
  // begin: recovery
  gossamer::options how;
  how.connection_state_recovery.emplace().max_disconnection_duration = std::chrono::seconds(30);
  // end
  gossamer::testing::server io(how);
  EXPECT_TRUE(io.connect().connected());
}

TEST(Pages, Gaps) {
  gossamer::server io(gossamer::options{});
  // begin: gaps
  io.cluster().on_gap([&io](const gossamer::gap& lost) {
    if (lost.affects_clients) io.local().emit("reload");  // the clients fetch their state again
  });
  // end
  EXPECT_FALSE(io.local().emit("reload"));
}

TEST(Pages, Order) {
  gossamer::testing::server io({.lanes = 2});
  gossamer::socket other;
  io.on("I am other", [&](gossamer::socket s) { other = s; });
  io.on("go", [&] {
    // begin: order
    other.join("desk");             // other lives on another lane
    io.to("desk").emit("welcome");  // reaches it: it counts as a member as soon as join() is called
    // end
  });
  auto ada = io.connect({.lane = 0});
  auto bob = io.connect({.lane = 1});
  ada.emit("I am other");
  io.run();
  bob.emit("go");
  EXPECT_EQ(ada.expect("welcome").size(), 0U);
}

std::string render(const std::string& month) {
  return "report of " + month;
}

struct threads {
  void submit(std::function<void()> work) { last = std::move(work); }
  std::function<void()> last;
};

TEST(Pages, Threads) {
  threads pool;
  gossamer::testing::server io;
  // begin: threads
  io.on("report", [&pool](std::string month, gossamer::ack reply) {
    pool.submit([month, reply] { reply(render(month)); });  // on one of your threads, later
  });
  // end
  auto ada = io.connect();
  const auto report = ada.emit_with_ack("report", "May");
  ASSERT_TRUE(pool.last);
  std::thread(pool.last).join();
  io.run();
  EXPECT_EQ(report.get<std::string>(), "report of May");
}

}  // namespace
