// The methods of `server` that run it and stop it.
#include "gateway/server/server_parts.hpp"
#include "gateway/server/signal_wakes.hpp"
#include "gateway/server/stop_sequence.hpp"

#include <algorithm>
#include <cstdio>
#include <cstdlib>
#include <exception>
#include <mutex>

namespace gossamer {

// In a handler `stop` throws, since it would wait for its own lane. The process then ends, because
// it must not continue with half a server.
server::~server() {
  try {
    (void)stop();
  } catch (const std::exception& exception) {
    std::fprintf(stderr, "gossamer: cannot destroy a server: %s\n", exception.what());
    std::abort();
  }
}

stop_report server::run(stop_options options) {
  refuse_on_lane("server::run", "call it on another thread");
  {
    const detail::signal_wake signals(parts_->wake_fd);
    const bool has_no_clients = parts_->cluster->was_told_to_join && !parts_->ready.serves();
    const error_code error = has_no_clients ? start().error() : error_code();
    if (error && error != errc::server_stopped && error != errc::not_supported) {
      stop_report report = stop(options);
      report.clean = false;
      return report;
    }
    wait_for_wake();
  }
  return stop(options);
}

stop_report server::stop(stop_options options) {
  refuse_on_lane("server::stop", "call it on another thread, or let `run` do it by raise(SIGTERM)");
  detail::wake(parts_->wake_fd);
  const std::lock_guard lock(parts_->stopping);
  // The timeout is capped, so that adding it to the clock cannot overflow.
  constexpr milliseconds timeout_max = std::chrono::hours(24 * 365);
  const auto timeout = std::clamp(options.at_most, milliseconds(0), timeout_max);
  if (!parts_->stopped) parts_->stopped = parts::stop_sequence(parts_, timeout).run();
  return *parts_->stopped;
}

}  // namespace gossamer
