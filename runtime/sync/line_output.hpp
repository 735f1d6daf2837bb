// Writes lines to stdout or stderr, whose reader may be slow, stopped or gone.
//
// A thread with all signals blocked writes the lines. So no caller waits, and SIGPIPE does not end
// the process.
//
// Runs on: any thread.
// Limits: `bytes_max` wait. Further lines, and those that cannot be written, are dropped and
// counted.
#pragma once

#include "runtime/base/time.hpp"

#include <atomic>
#include <condition_variable>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

/// Writes as much as the reader of a pipe, socket, terminal or file takes without a wait, and
/// returns that size. Errors: returns nothing, and raises SIGPIPE if the reader has gone.
[[nodiscard]] std::optional<std::size_t> write_without_waiting(int fd, std::string_view text);

class line_output {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20U;

  /// The two outputs are never destroyed, because their threads may be blocked at the exit.
  [[nodiscard]] static line_output& standard_output();
  [[nodiscard]] static line_output& standard_error();

  /// Queues lines for the writing thread. `lines` must end with a line feed.
  void write(std::string_view lines);
  /// Like `write`, but writes on the caller's thread if the reader is ready. No `flush` is needed
  /// then.
  void write_through(std::string_view lines);
  /// Writes what the reader is ready for, and returns the rest. It never starts the writing thread.
  std::string_view try_write(std::string_view lines);
  /// Waits until all lines are written, or the timeout has passed.
  void flush(duration timeout);

  [[nodiscard]] std::uint64_t dropped_count() const { return dropped_count_; }

 private:
  explicit line_output(int fd) : fd_(fd) {}

  void work();
  void write_all(std::string_view lines);
  void drop(std::string_view lines);

  const int fd_;
  std::mutex mutex_;
  std::condition_variable changed_;
  std::string waiting_;
  /// The bytes in `waiting_`, and those that the thread has taken.
  std::size_t unwritten_bytes_ = 0;
  bool has_thread_ = false;
  std::atomic<std::uint64_t> dropped_count_{0};
};

}  // namespace gossamer
