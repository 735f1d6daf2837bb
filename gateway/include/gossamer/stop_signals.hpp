// Turns SIGTERM and SIGINT into a request to stop, from the first line of `main` on.
//
//     const gossamer::stop_signals signals;
//     gossamer::server io;
//     (void)io.listen();
//     io.run();  // also returns for a signal that came before this line
//
// Without a `stop_signals`, a signal that comes before `server::run` kills the process.
#pragma once

#include <memory>

namespace gossamer {

/// While an object of this class exists, the first SIGTERM or SIGINT is remembered, and a second
/// signal ends the process at once. Destroying the last object restores the previous handlers.
/// Runs on: any thread, also after other threads have begun.
class stop_signals {
 public:
  /// Errors: throws std::runtime_error if no file descriptor is left, or if these objects and the
  /// servers in `run` already number 64.
  stop_signals();
  stop_signals(const stop_signals&) = delete;
  stop_signals& operator=(const stop_signals&) = delete;
  ~stop_signals();

  /// True once a signal has come.
  [[nodiscard]] bool requested() const;
  /// Returns once a signal has come.
  void wait() const;
  /// Returns a descriptor for a program's own loop, which becomes readable once a signal has come.
  /// Do not read it.
  [[nodiscard]] int fd() const;

 private:
  struct state;
  const std::unique_ptr<state> state_;
};

}  // namespace gossamer
