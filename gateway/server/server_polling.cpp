// The methods of a polled `server`, whose handlers run on the program's own thread.
#include "gateway/server/server_inside.hpp"
#include "gateway/server/server_parts.hpp"
#include "gossamer/server.hpp"

#include <algorithm>
#include <cstdint>
#include <ctime>
#include <poll.h>

namespace gossamer {
namespace {

// Returns when an fd is readable, a signal arrives or the time is over. A negative fd is ignored.
void wait_readable(int clients_fd, int wake_fd, std::optional<duration> timeout) {
  pollfd fds[] = {{clients_fd, POLLIN, 0}, {wake_fd, POLLIN, 0}};
  timespec limit{};
  if (timeout) {
    const auto ns = std::max<std::int64_t>(0, std::chrono::nanoseconds(*timeout).count());
    limit = {static_cast<std::time_t>(ns / 1'000'000'000), static_cast<long>(ns % 1'000'000'000)};
  }
  (void)::ppoll(fds, wake_fd < 0 ? 1 : 2, timeout ? &limit : nullptr, nullptr);
}

bool woken(int fd) {
  pollfd entry{fd, POLLIN, 0};
  return ::poll(&entry, 1, 0) == 1;
}

// The longest time in `poll` before the deadline or the wake fd is checked again.
constexpr milliseconds slice{5};

}  // namespace

bool server::poll(std::chrono::microseconds budget) {
  refuse_on_lane("server::poll", "it is already running");
  const auto internals = inside();
  constexpr std::chrono::microseconds budget_max = std::chrono::hours(24);
  return internals.engine != nullptr && internals.lanes->driven() &&
         internals.lanes->poll(std::min(budget, budget_max));
}

void server::serve_until(std::chrono::steady_clock::time_point until) {
  for (auto remaining = until - clock::now(); remaining > duration::zero();
       remaining = until - clock::now()) {
    if (poll(std::chrono::ceil<std::chrono::microseconds>(std::min<duration>(remaining, slice)))) {
      continue;
    }
    const int clients_fd = poll_fd();
    if (clients_fd < 0) return;
    wait_readable(clients_fd, -1, until - clock::now());
  }
}

int server::poll_fd() {
  const auto internals = inside();
  return internals.engine == nullptr ? -1 : internals.lanes->poll_fd();
}

// Serves until `stop` or a signal makes the wake fd readable. Another thread may stop the server
// meanwhile, so its parts are used only through `poll` and `poll_fd`. The wake fd lives as long as
// this object.
void server::wait_for_wake() {
  while (!woken(parts_->wake_fd)) {
    if (!poll(slice)) wait_readable(poll_fd(), parts_->wake_fd, std::nullopt);
  }
}

}  // namespace gossamer
