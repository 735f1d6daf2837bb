// Four threads call everything that is documented as safe for any thread, while the server starts,
// serves, stops and is destroyed.
#include "tests/unit/server/any_thread_calls.hpp"
#include "tests/unit/server/loopback.hpp"

#include <caf/event_based_actor.hpp>

#include <array>
#include <atomic>
#include <memory>
#include <thread>
#include <utility>
#include <vector>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;

constexpr std::size_t callers = 4;

// A busy server, and the threads that make all calls.
class called_server {
 public:
  called_server() {
    auto& io = io_;
    stage_.actor = io.system()
                       .spawn([](caf::event_based_actor*) -> caf::behavior {
                         return {[](int value) { return value; }};
                       })
                       .address();
    io.use([this](const socket&, next proceed) { stage_.nexts.add(std::move(proceed)); });
    io.on_connection([this](socket s) {
      (void)s.join("hall");
      stage_.last.with([&](socket& last) { last = s; });
    });
    io.on("job", [this](ack reply) { stage_.acks.add(std::move(reply)); });
    io.http().get("/later", [this](const http::routed_request&, http::responder& answer) {
      stage_.responders.add(answer);
    });
    all_ = io.sockets();
    room_.emplace(io.room("/", "hall"));
    for (std::size_t i = 0; i < callers; ++i) threads_.emplace_back([this, i] { call_all(i); });
  }
  ~called_server() {
    leave_server();
    server_.reset();
    await_rounds();
    over_ = true;
  }
  called_server(const called_server&) = delete;
  called_server& operator=(const called_server&) = delete;

  std::uint16_t listen() { return server_->listen({.host = "127.0.0.1", .port = 0}).value().port; }
  stop_report stop() { return server_->stop({1s}); }
  error_code emit() { return server_->emit("x"); }
  /// Waits until every thread has made every call once more.
  void await_rounds() {
    std::array<std::uint64_t, callers> before{};
    for (std::size_t i = 0; i < callers; ++i) before[i] = rounds_[i];
    for (std::size_t i = 0; i < callers; ++i) {
      ASSERT_TRUE(eventually([&] { return rounds_[i] >= before[i] + 2; }));
    }
  }
  /// After this no thread uses the server itself.
  void leave_server() {
    with_server_ = false;
    await_rounds();
  }

 private:
  void call_all(std::size_t which) {
    const auto of_server = calls_of_server();
    const auto of_handles = calls_of_handles();
    while (!over_) {
      view now{&io_, all_, stage_.last.with([](socket& s) { return s; }), *room_, stage_};
      if (with_server_) call_each(of_server, now);
      call_each(of_handles, now);
      ++rounds_[which];
    }
  }
  static void call_each(const std::vector<call>& calls, view& now) {
    for (const auto& [name, make] : calls) make(now);
  }

  static options settings() {
    options how;
    how.lanes = 2;
    how.log = logger(log_level::off, [](log_level, std::string_view) {});
    return how;
  }

  scene stage_;
  std::unique_ptr<server> server_ = std::make_unique<server>(settings());
  server& io_ = *server_;
  nsp all_{detail::nsp_ref()};
  std::optional<room_handle> room_;
  std::atomic<bool> with_server_{true};
  std::atomic<bool> over_{false};
  std::array<std::atomic<std::uint64_t>, callers> rounds_{};
  std::vector<std::jthread> threads_;
};

// Clients that connect, send events and leave, until the server refuses them.
void visit(std::uint16_t port, const std::atomic<bool>& over) {
  for (bool is_open = true; is_open && !over;) {
    try {
      is_open = false;
      test_client wire(port);
      is_open = true;
      wire.upgrade(websocket_url);
      (void)wire.frame();
      wire.text("40");
      for (int i = 0; i < 20; ++i) wire.text("421[\"job\"]");
      test_client asks(port);
      asks.request("GET", "/later");
      for (int i = 0; i < 20; ++i) (void)wire.frame();
    } catch (const std::runtime_error&) {  // the server closed the connection
    }
  }
}

TEST(AnyThread, MayCallEverythingUntilTheServerIsGone) {
  for (int round = 0; round < 3; ++round) {
    called_server called;
    std::atomic<bool> over{false};
    const auto port = called.listen();
    std::vector<std::jthread> visitors;
    for (int i = 0; i < 2; ++i) visitors.emplace_back([&] { visit(port, over); });
    called.await_rounds();
    called.await_rounds();
    (void)called.stop();
    called.await_rounds();
    EXPECT_EQ(called.emit(), errc::server_stopped);
    over = true;
  }
}

}  // namespace
}  // namespace gossamer::test
