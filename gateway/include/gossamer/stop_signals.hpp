// Turns SIGTERM and SIGINT into a request to stop, from the first line of `main` on.
//
//     const gossamer::stop_signals signals;
//     gossamer::server io;
//     (void)io.listen();
//     io.run();  // also returns for a signal that came before this line
//
// Without it, a signal that comes before `server::run` kills the process.
#pragma once

#include <memory>

namespace gossamer {

/// While one exists, the first SIGTERM or SIGINT is remembered, and a second one ends the process
/// at once. The last one restores the previous handlers. Any thread, also after threads have begun.
class stop_signals {
 public:
  /// Errors: throws std::runtime_error if 64 of these and running servers exist, or no descriptor.
  stop_signals();
  stop_signals(const stop_signals&) = delete;
  stop_signals& operator=(const stop_signals&) = delete;
  ~stop_signals();

  /// True once a signal has come.
  [[nodiscard]] bool requested() const;
  /// Returns once a signal has come.
  void wait() const;
  /// For a program's own loop: readable once a signal has come. Do not read it.
  [[nodiscard]] int fd() const;

 private:
  struct state;
  const std::unique_ptr<state> state_;
};

}  // namespace gossamer
