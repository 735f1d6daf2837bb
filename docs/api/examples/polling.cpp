// The examples of docs/api/polling.md: a server inside a loop of one's own.
#include "tests/unit/api/site.hpp"

#include <atomic>
#include <poll.h>

namespace gossamer::api {
namespace {

// A client on its own thread. It asks for one sum, and sets `done` when it has the answer.
class asking_client {
 public:
  explicit asking_client(server& io)
      : thread_([this, port = listen(io)] {
          client ada(port, {});
          answer_ = ada.ask(R"(["add",1,2])");
          done = true;
        }) {}
  ~asking_client() { thread_.join(); }
  std::string answer() const { return answer_; }
  std::atomic<bool> done{false};

 private:
  std::string answer_;
  std::thread thread_;
};

TEST(ApiPolling, Poll) {
  // example: server::poll, options::polled
  gossamer::options options;
  options.polled = true;  // The server has no threads: handlers run inside poll().
  gossamer::server io(options);
  io.on("add", [](int a, int b) { return a + b; });
  // end
  const asking_client ada(io);
  const auto is_running = [&] { return !ada.done; };
  // example: server::poll, options::polled
  while (is_running()) {
    // ... a step of the game, a frame ...
    const bool has_work = io.poll(2ms);  // Takes at most 2 ms, plus one turn.
    if (!has_work) std::this_thread::yield();
  }
  // end
  EXPECT_EQ(ada.answer(), "[3]");
}

TEST(ApiPolling, ServeUntil) {
  gossamer::options options;
  options.polled = true;
  server io(options);
  io.on("add", [](int a, int b) { return a + b; });
  const asking_client ada(io);
  const auto is_running = [&] { return !ada.done; };
  // example: server::serve_until
  auto next_tick = std::chrono::steady_clock::now();
  while (is_running()) {
    next_tick += 50ms;          // 20 steps a second
    io.serve_until(next_tick);  // sleeps while there is nothing to do
  }
  // end
  EXPECT_EQ(ada.answer(), "[3]");
}

TEST(ApiPolling, PollFd) {
  gossamer::options options;
  options.polled = true;
  server io(options);
  io.on("add", [](int a, int b) { return a + b; });
  const asking_client ada(io);
  const auto is_running = [&] { return !ada.done; };
  // example: server::poll_fd
  pollfd descriptor{io.poll_fd(), POLLIN, 0};  // Add your own descriptors.
  while (is_running()) {
    if (!io.poll(5ms)) (void)::poll(&descriptor, 1, 20);  // wait only when nothing is left
  }
  // end
  EXPECT_EQ(ada.answer(), "[3]");
}

}  // namespace
}  // namespace gossamer::api
