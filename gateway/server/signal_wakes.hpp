// Wakes `server::run` and `stop_signals` when SIGTERM or SIGINT arrives.
#pragma once

#include <cstddef>

namespace gossamer::detail {

/// While it exists, either signal makes `fd`, an eventfd, readable. A signal wakes all that exist.
/// The last one to be destroyed restores the previous signal handlers.
/// Runs on: any thread.
/// Limits: 64 at once.
/// Errors: one more throws std::runtime_error.
class signal_wake {
 public:
  /// While one `remembers`, later ones are woken by an earlier signal, and a second signal ends the
  /// process.
  enum kind : bool { forgets, remembers };
  explicit signal_wake(int fd, kind mode = forgets);
  signal_wake(const signal_wake&) = delete;
  signal_wake& operator=(const signal_wake&) = delete;
  ~signal_wake();

 private:
  const kind kind_;
  std::size_t slot_ = 0;
};

/// Makes an eventfd readable. Any thread; safe in a signal handler.
void wake(int fd) noexcept;

}  // namespace gossamer::detail
