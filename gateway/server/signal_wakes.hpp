// Wakes `server::run` and `stop_signals` when SIGTERM or SIGINT arrives.
#pragma once

#include <cstddef>

namespace gossamer::detail {

/// While this object exists, either signal makes `fd`, an eventfd, readable. A signal wakes all
/// such objects. Destroying the last object restores the previous signal handlers.
/// Runs on: any thread.
/// Limits: 64 objects may exist at once.
/// Errors: the constructor throws std::runtime_error beyond that limit.
class signal_wake {
 public:
  /// While an object of the kind `remembers` exists, a signal also wakes objects that are made
  /// later, and a second signal ends the process.
  enum kind : bool { forgets, remembers };
  explicit signal_wake(int fd, kind mode = forgets);
  signal_wake(const signal_wake&) = delete;
  signal_wake& operator=(const signal_wake&) = delete;
  ~signal_wake();

 private:
  const kind kind_;
  std::size_t slot_ = 0;
};

/// Returns true if a signal has come while an object of the kind `remembers` exists. Any thread.
[[nodiscard]] bool has_remembered_signal() noexcept;

/// Makes an eventfd readable. It is safe on any thread, and in a signal handler.
void wake(int fd) noexcept;

}  // namespace gossamer::detail
