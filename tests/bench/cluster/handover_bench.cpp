// How long a stopping node needs to hand over its sessions, and how long moving entities hold a
// service lane.
//
//     handover_bench [REPETITIONS]
//
// Both nodes are in this process, with one lane each. The time is that of the whole `stop`.
#include "gateway/server/server_inside.hpp"
#include "runtime/base/unique_fd.hpp"

#include "two_nodes.hpp"
#include <algorithm>
#include <arpa/inet.h>
#include <atomic>
#include <fmt/format.h>
#include <gossamer/cluster.hpp>
#include <gossamer/entities.hpp>
#include <sys/socket.h>
#include <vector>

struct account {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(account, (), (text))
constexpr gossamer::event<std::string> set_text{"set"};

namespace {

using namespace std::chrono_literals;
const std::string text(100, 'x');

struct open_server : gossamer::server {
  using server::inside;
  using server::server;
};

/// The most CPU time that a service lane spends between two turns, while this lives.
class turn_meter {
 public:
  explicit turn_meter(open_server& io) { look(state_, io.inside().lanes->service(), 0); }
  ~turn_meter() { state_->runs = false; }
  [[nodiscard]] double longest_ms() const { return state_->longest * 1000; }

 private:
  struct state {
    std::atomic<bool> runs{true};
    std::atomic<double> longest{0};
  };
  static void look(const std::shared_ptr<state>& of, gossamer::lane& on, double before) {
    (void)on.post([of, before](gossamer::lane& here) {
      timespec spent{};
      ::clock_gettime(CLOCK_THREAD_CPUTIME_ID, &spent);
      const double now =
          static_cast<double>(spent.tv_sec) + static_cast<double>(spent.tv_nsec) / 1e9;
      if (before != 0) of->longest = std::max(of->longest.load(), now - before);
      std::this_thread::yield();
      if (of->runs) look(of, here, now);
    });
  }
  const std::shared_ptr<state> state_ = std::make_shared<state>();
};

double ms_of_stop(gossamer::server& io) {
  const auto began = std::chrono::steady_clock::now();
  (void)io.stop();
  return std::chrono::duration<double, std::milli>(std::chrono::steady_clock::now() - began)
      .count();
}

void wait_for_link(const gossamer::server& io) {
  wait_until([&] { return io.cluster().members().size() == 2 && io.cluster().members()[1].linked; },
             1ms);
}

/// Sends a request, and reads until the answer has `wanted` in it. Then resets the connection.
std::string exchange(std::uint16_t port, std::string_view request, std::string_view wanted) {
  const gossamer::unique_fd fd(::socket(AF_INET, SOCK_STREAM, 0));
  const sockaddr_in at{AF_INET, htons(port), {htonl(INADDR_LOOPBACK)}, {}};
  const linger reset{1, 0};
  (void)::setsockopt(fd.get(), SOL_SOCKET, SO_LINGER, &reset, sizeof reset);
  if (::connect(fd.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0) std::exit(1);
  (void)::send(fd.get(), request.data(), request.size(), 0);
  std::string got;
  for (std::array<char, 4096> part{}; got.find(wanted) == std::string::npos;) {
    const auto size = ::recv(fd.get(), part.data(), part.size(), 0);
    if (size <= 0) std::exit(1);
    got.append(part.data(), static_cast<std::size_t>(size));
  }
  return got;
}

/// Each session has a shared room and one of its own, described data, an event of its own, and 100
/// missed broadcasts.
double sessions_ms(std::size_t count) {
  auto how = node("a", {});
  how.connection_state_recovery.emplace().sessions_max = 1'000'000;
  how.ops = {"127.0.0.1", 0};
  gossamer::server a(how);
  a.on_connection([](const gossamer::socket& s) {
    s.join("all");
    s.join("user " + s.id());
    s.set_data(account{text});
    s.emit("welcome", text);
  });
  const auto port = a.listen({.host = "127.0.0.1", .port = 0}).value().port;
  how.cluster = node("b", a.cluster().self().address).cluster;
  gossamer::server b(how);
  (void)b.listen({.host = "127.0.0.1", .port = 0}).value();
  wait_for_link(a);
  using namespace std::string_literals;
  const auto join =
      "GET /socket.io/?EIO=4&transport=websocket HTTP/1.1\r\nHost: a\r\nUpgrade: websocket\r\n"
      "Connection: Upgrade\r\nSec-WebSocket-Version: 13\r\nSec-WebSocket-Key: "
      "AAAAAAAAAAAAAAAAAAAAAA==\r\n\r\n"
      "\x81\x82\0\0\0\0"
      "40"s;
  for (std::size_t i = 0; i < count; ++i) (void)exchange(port, join, "welcome");
  wait_until([&] { return a.counts().sessions() == 0; }, 1ms);
  for (int i = 0; i < 100; ++i) a.to("all").emit("news", text);
  const double ms = ms_of_stop(a);
  // It ends the program unless the other node has all of them.
  (void)exchange(b.ops_address().value().port,
                 "GET /metrics HTTP/1.1\r\nHost: b\r\nConnection: close\r\n\r\n",
                 fmt::format("\ngossamer_recovery_sessions {}\n", count));
  return ms;
}

/// Half of them move when `b` joins, and the others when `a` stops.
double longest_turn_ms(std::size_t count) {
  const auto define = [](gossamer::server& io) {
    return io.entities<account>("account", {.copies = 1})
        .on(set_text, [](account& state, std::string given) { state.text = std::move(given); });
  };
  open_server a(node("a", {}));
  const auto here = define(a);
  (void)a.cluster().join();
  for (std::size_t i = 0; i < count; ++i) {
    run_detached(here.call(std::to_string(i), set_text, text), nullptr, [](const auto&) {});
    if (i % 1000 == 999) wait_until([&] { return here.count() == i + 1; }, 1ms);
  }
  open_server b(node("b", a.cluster().self().address));
  const auto there = define(b);
  const turn_meter of_a(a);
  (void)b.cluster().join();
  const turn_meter of_b(b);
  wait_until([&] { return there.count() > count / 4 && here.count() + there.count() == count; },
             1ms);
  (void)a.stop({200ms});
  wait_until([&] { return there.count() == count; }, 1ms);
  return std::max(of_a.longest_ms(), of_b.longest_ms());
}

template <class Measure>
double median_of(int repetitions, const Measure& measure) {
  std::vector<double> all(static_cast<std::size_t>(repetitions));
  std::ranges::generate(all, measure);
  std::ranges::sort(all);
  return all[all.size() / 2];
}

}  // namespace

int main(int argc, char** argv) {
  const int repetitions = argc > 1 ? std::max(1, std::atoi(argv[1])) : 3;
  for (const std::size_t count : {0, 10'000, 100'000}) {
    report(fmt::format("a stop with {} sessions", count).c_str(),
           median_of(repetitions, [=] { return sessions_ms(count); }), "ms");
  }
  report("longest turn of a service lane, 100000 entities",
         median_of(repetitions, [] { return longest_turn_ms(100'000); }), "ms of CPU");
}
