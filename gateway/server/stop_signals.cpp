// Remembers SIGTERM or SIGINT in an eventfd, which is never read and so stays readable.
#include "gossamer/stop_signals.hpp"

#include "gateway/server/signal_wakes.hpp"
#include "runtime/base/unique_fd.hpp"

#include <poll.h>
#include <stdexcept>
#include <sys/eventfd.h>

namespace gossamer {

struct stop_signals::state {
  const unique_fd event{::eventfd(0, EFD_CLOEXEC)};
  const detail::signal_wake wake{event.get(), detail::signal_wake::remembers};

  [[nodiscard]] bool is_readable(int timeout_ms) const {
    pollfd entry{event.get(), POLLIN, 0};
    return ::poll(&entry, 1, timeout_ms) == 1;
  }
};

stop_signals::stop_signals() : state_(std::make_unique<state>()) {
  if (!state_->event) throw std::runtime_error("gossamer: stop_signals: no file descriptor");
}

stop_signals::~stop_signals() = default;

bool stop_signals::requested() const {
  return state_->is_readable(0);
}

void stop_signals::wait() const {
  while (!state_->is_readable(-1)) {
  }
}

int stop_signals::fd() const {
  return state_->event.get();
}

}  // namespace gossamer
