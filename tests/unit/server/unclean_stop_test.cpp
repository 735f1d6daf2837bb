// A server whose stop has less time than its work takes. It reports what it left, and the remaining
// work stays harmless.
#include "runtime/base/random.hpp"
#include "tests/unit/server/loopback.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <cstdlib>
#include <future>
#include <memory>
#include <thread>
#include <vector>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::IsEmpty;

// The data of the server's handlers is never destroyed, because handlers still run after an unclean
// stop.
struct notes {
  std::promise<socket> joined;
  std::promise<void> entered;
  std::promise<void> may_go_on;
};

TEST(UncleanStop, ReportsWhatItLeft) {
  auto& kept = *new notes;
  socket_client* client = nullptr;
  stop_report report;
  socket who;
  {
    options one_lane;
    one_lane.lanes = 1;
    one_lane.log = logger(log_level::off, [](log_level, std::string_view) {});
    server io(one_lane);
    io.on_connection([&kept](socket s) {
      s.join("lobby");
      s.on_any_outgoing([](const socket&, std::string_view, const args_view&) {
        std::this_thread::sleep_for(10ms);
      });
      kept.joined.set_value(s);
    });
    const auto port = io.listen({.host = "127.0.0.1", .port = 0}).value().port;
    // Half of a POST has arrived.
    test_client polling(port);
    const auto sid = sid_of(polling.get(polling_url).body);
    test_client posting(port);
    posting.send("POST " + with_sid(polling_url, sid) +
                 " HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n40");
    client = new socket_client(port);
    who = kept.joined.get_future().get();
    for (int i = 0; i < 5'000; ++i) (void)who.emit("tick", i);
    report = io.stop({50ms});
    (void)io.after(0ms, [] {});  // safe, because its lanes still exist
    (void)io.counts();
  }
  EXPECT_FALSE(report.clean);
  EXPECT_GT(report.deliveries, 0U);
  EXPECT_EQ(who.emit("late"), errc::disconnected);
  EXPECT_TRUE(client->wire.ended());  // the connection was closed
  delete client;
}

TEST(UncleanStop, NamesTheHandlerThatBlocksItsLane) {
  auto& kept = *new notes;
  options two_lanes;
  two_lanes.lanes = 2;
  two_lanes.log = logger(log_level::off, [](log_level, std::string_view) {});
  auto io = std::make_unique<server>(two_lanes);
  io->on("order", [&kept](const socket& s) {
    kept.entered.set_value();
    kept.may_go_on.get_future().wait();
    (void)s.emit("done");  // safe, because the server's memory is unchanged
  });
  socket_client client(io->listen({.host = "127.0.0.1", .port = 0}).value().port);
  client.emit(R"(["order"])");
  kept.entered.get_future().wait();
  const auto report = io->stop({50ms});
  io.reset();
  EXPECT_FALSE(report.clean);
  EXPECT_THAT(report.handlers, ElementsAre("order"));
  EXPECT_EQ(report.connections, 1U);
  kept.may_go_on.set_value();
  EXPECT_TRUE(client.wire.ended());  // after its lane has ended
}

// -- at any moment, under any load ----------------------------------------------------------------

class loaded_server {
 public:
  explicit loaded_server(std::uint64_t seed) : random_(seed) {
    options how;
    how.lanes = 1 + random_.below(3);
    how.lane_inbox_bytes_max = random_.below(2) == 0 ? 64U << 10U : 64U << 20U;
    how.log = logger(log_level::off, [](log_level, std::string_view) {});
    io_ = std::make_unique<server>(how);
    const auto pause = std::chrono::microseconds(random_.below(3) * 500);
    io_->on_connection([](socket s) { s.join({"hall", s.id()}); });
    io_->on("work", [pause](socket s, int number) {
      std::this_thread::sleep_for(pause);
      s.to("hall").emit("worked", number);
      return number;
    });
    io_->on("ask", [](socket s) -> task<void> { (void)co_await s.ask<int>("never answered"); });
    port_ = io_->listen({.host = "127.0.0.1", .port = 0}).value().port;
    for (auto n = 1 + random_.below(6); n != 0; --n) {
      clients_.push_back(std::make_unique<socket_client>(port_));
    }
  }
  void load() {
    for (auto n = random_.below(3'000); n != 0; --n) {
      clients_[random_.below(clients_.size())]->emit(R"(["work",1])", "7");
    }
    clients_.front()->emit(R"(["ask"])");
    for (auto n = random_.below(2'000); n != 0; --n) (void)io_->emit("news", 1);
    if (random_.below(2) == 0) return;
    test_client polling(port_);
    const auto sid = sid_of(polling.get(polling_url).body);
    posting_ = std::make_unique<test_client>(port_);
    posting_->send("POST " + with_sid(polling_url, sid) +
                   " HTTP/1.1\r\nHost: x\r\nContent-Length: 20\r\n\r\n40");
  }
  stop_report stop() {
    std::this_thread::sleep_for(std::chrono::microseconds(random_.below(20'000)));
    const auto report = io_->stop({milliseconds(1 + random_.below(100))});
    EXPECT_EQ(io_->emit("late"), errc::server_stopped);
    io_.reset();
    return report;
  }

 private:
  seeded_random random_;
  std::unique_ptr<server> io_;
  std::uint16_t port_ = 0;
  std::vector<std::unique_ptr<socket_client>> clients_;
  std::unique_ptr<test_client> posting_;
};

TEST(UncleanStop, IsSafeAtAnyMomentUnderAnyLoad) {
  constexpr int rounds = 50;
  const char* told = std::getenv("GOSSAMER_STOPS_PART");  // tests/run.sh --long runs more parts
  const int first = told == nullptr ? 0 : rounds * std::atoi(told);
  for (int seed = first; seed < first + rounds; ++seed) {
    loaded_server server(static_cast<std::uint64_t>(seed));
    server.load();
    const auto report = server.stop();
    if (!report.clean) continue;
    EXPECT_EQ(report.deliveries + report.connections + report.actors, 0U) << "seed " << seed;
    EXPECT_THAT(report.handlers, IsEmpty()) << "seed " << seed;
  }
}

}  // namespace
}  // namespace gossamer::test
