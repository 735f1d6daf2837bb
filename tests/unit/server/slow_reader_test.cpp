// Clients that do not read: on a WebSocket, without a poll, and with an answer that they do not
// read. The server queues as much for them as the limits allow, and then closes them. Other clients
// are not affected.
#include "runtime/base/log_alias.hpp"
#include "tests/unit/server/heap.hpp"
#include "tests/unit/server/loopback.hpp"

#include <gmock/gmock.h>

#include <atomic>
#include <string>
#include <sys/socket.h>

namespace gossamer::test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

constexpr std::size_t news_bytes = 16U << 10U;
constexpr std::size_t soft_limit = 64U << 10U;
constexpr std::size_t hard_limit = 256U << 10U;
constexpr std::size_t cap = 1U << 20U;
constexpr std::size_t lane_queue = 256U << 10U;
// The memory that the server may use besides the queue of one client: buffers of other clients, and
// frames in flight between lanes. On a busy machine these reach four times their limit.
constexpr std::ptrdiff_t slack = 2 << 20;

// All clients receive `news`, which the bystander requests.
class SlowReader : public ::testing::Test {
 protected:
  SlowReader() {
    io().on("news", [this, news = std::string(news_bytes, 'n')](socket, int count) {
      for (int i = 0; i < count; ++i) io().emit("news", news);
      return count;
    });
    io().on("try", [this](socket s) {
      if (s.volatile_().emit("maybe") == errc::dropped) dropped_ = true;
    });
    io().on("echo", [](socket, std::string text) { return text; });
    io().on_connection([this](socket s) {
      s.on_disconnect([this](socket gone, disconnect_reason why) {
        if (ended_once_.test_and_set()) return;
        ended_.set_value(std::string(gone.id()) + " " + std::string(text(why)));
      });
    });
    server_.listen();
  }
  server& io() { return server_.io; }

  // Requests news until `enough`, and measures the memory after each. Returns the largest value.
  std::ptrdiff_t emit_news_until(socket_client& bystander, const std::function<bool()>& enough) {
    const auto before = live_heap_bytes();
    std::ptrdiff_t most = 0;
    for (int i = 0; i < 5'000 && !enough(); ++i) {
      bystander.emit(R"(["news",1])", "7");
      received_ += bystander.next().starts_with(R"(42["news",")") ? 1 : 0;
      EXPECT_EQ(bystander.answer(), "[1]");
      most = std::max(most, live_heap_bytes() - before);
    }
    return most;
  }
  bool closed() { return ended_future_.wait_for(0s) == std::future_status::ready; }

  int received_ = 0;
  std::atomic<bool> dropped_{false};
  std::promise<std::string> ended_;
  std::future<std::string> ended_future_ = ended_.get_future();
  std::atomic_flag ended_once_;
  // The last member, because its handlers use the others until it has stopped.
  loopback_server server_{[](options& to) {
    to.ping_interval = 1s;
    // On a busy machine, a short timeout would close a client before its queue is full.
    const std::string_view name = ::testing::UnitTest::GetInstance()->current_test_info()->name();
    to.ping_timeout = name.find("PingTimeout") == std::string_view::npos ? 10min : 1'500ms;
    to.lane_inbox_bytes_max = lane_queue;
    to.send_soft_bytes = soft_limit;
    to.send_hard_bytes = hard_limit;
    to.send_cap_bytes = cap;
  }};
};

// Opens a polling session in the main namespace. It does not poll again.
std::string join_by_polling(test_client& by) {
  const auto sid = sid_of(by.get(polling_url).body);
  EXPECT_EQ(by.post(with_sid(polling_url, sid), "40").body, "ok");
  EXPECT_THAT(by.get(with_sid(polling_url, sid)).body, HasSubstr("40{"));
  return sid;
}

TEST_F(SlowReader, IsClosedAtTheLimitOfItsQueue) {
  socket_client bystander(server_.port);
  socket_client slow(server_.port);
  const auto most = emit_news_until(bystander, [&] { return closed(); });

  ASSERT_TRUE(closed());
  EXPECT_THAT(ended_future_.get(), HasSubstr("transport error"));
  const auto line = server_.log.wait_for("reason=slow_client");
  EXPECT_THAT(line, HasSubstr("sid=" + log_alias(slow.sid)));
  EXPECT_GT(most, static_cast<std::ptrdiff_t>(hard_limit));
  EXPECT_LT(most, static_cast<std::ptrdiff_t>(cap) + slack);
  EXPECT_TRUE(eventually([&] { return io().counts().connections == 1; }));
  EXPECT_EQ(io().sockets().socket_count(), 1U);
  EXPECT_EQ(bystander.echo("still here"), R"(["still here"])");
  EXPECT_GT(received_, 0);
}

TEST_F(SlowReader, GetsNoVolatilePacketsBeforeItIsClosed) {
  socket_client bystander(server_.port);
  socket_client slow(server_.port);
  slow.emit(R"(["try"])");
  ASSERT_EQ(slow.next(), R"(42["maybe"])");
  // From here on the client only writes.
  (void)emit_news_until(bystander, [&] {
    slow.emit(R"(["try"])");
    return dropped_ || closed();
  });
  EXPECT_TRUE(dropped_);
  EXPECT_FALSE(closed());
}

TEST_F(SlowReader, IsClosedAtThePingTimeoutIfItDoesNotPoll) {
  socket_client bystander(server_.port);
  test_client slow(server_.port);
  const auto sid = join_by_polling(slow);
  (void)emit_news_until(bystander, [&, rounds = 0]() mutable { return ++rounds > 10; });
  EXPECT_FALSE(closed());
  ASSERT_TRUE(eventually([&] { return bystander.next_by_now(), closed(); }));
  EXPECT_THAT(ended_future_.get(), HasSubstr("ping timeout"));
  EXPECT_THAT(server_.log.wait_for("reason=ping_timeout"), HasSubstr("sid=" + log_alias(sid)));
  EXPECT_EQ(slow.get(with_sid(polling_url, sid)).status, 400U);
  EXPECT_EQ(io().counts().polling_sessions, 0U);
}

TEST_F(SlowReader, IsClosedAtTheLimitOfItsQueueIfItDoesNotPoll) {
  socket_client bystander(server_.port);
  test_client slow(server_.port);
  const auto sid = join_by_polling(slow);
  const auto most = emit_news_until(bystander, [&] { return closed(); });
  ASSERT_TRUE(closed());
  EXPECT_THAT(server_.log.wait_for("reason=slow_client"), HasSubstr("sid=" + log_alias(sid)));
  EXPECT_LT(most, static_cast<std::ptrdiff_t>(cap) + slack);
  EXPECT_EQ(bystander.echo("still here"), R"(["still here"])");
}

TEST_F(SlowReader, IsClosedAtThePingTimeoutDuringAPoll) {
  socket_client bystander(server_.port);
  test_client slow(server_.port);
  const auto sid = join_by_polling(slow);
  // The next poll gets everything that waits in one answer. It is larger than the socket's buffers.
  (void)emit_news_until(bystander, [&, rounds = 0]() mutable { return ++rounds > 40; });
  ASSERT_FALSE(closed());
  const int little = 4096;
  ::setsockopt(slow.fd(), SOL_SOCKET, SO_RCVBUF, &little, sizeof little);
  slow.request("GET", with_sid(polling_url, sid));
  ASSERT_TRUE(eventually([&] { return bystander.next_by_now(), closed(); }));
  EXPECT_THAT(ended_future_.get(), HasSubstr("ping timeout"));
  EXPECT_EQ(io().counts().polling_sessions, 0U);
  EXPECT_EQ(bystander.echo("still here"), R"(["still here"])");
}

}  // namespace
}  // namespace gossamer::test
