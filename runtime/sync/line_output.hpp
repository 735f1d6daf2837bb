// Lines for stdout or stderr, whose reader may be slow, stopped or gone.
//
// A thread writes them, with all signals blocked. So no caller waits, and SIGPIPE ends nobody.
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
/// returns that size. Errors: empty, with SIGPIPE if the reader has gone.
[[nodiscard]] std::optional<std::size_t> write_without_waiting(int fd, std::string_view text);

class line_output {
 public:
  static constexpr std::size_t bytes_max = std::size_t{1} << 20U;

  /// These are never destroyed, because their threads may be blocked at the exit.
  [[nodiscard]] static line_output& standard_output();
  [[nodiscard]] static line_output& standard_error();

  /// `lines` end with a line feed.
  void write(std::string_view lines);
  /// The same, but on the caller's thread if the reader is ready. So it needs no `flush` then.
  void write_through(std::string_view lines);
  /// The same, but it never starts the thread. Returns the rest, for which the reader is not ready.
  std::string_view try_write(std::string_view lines);
  /// Waits until all lines are written, but at most so long.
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
  std::size_t unwritten_bytes_ = 0;  // with those that the thread has taken
  bool has_thread_ = false;
  std::atomic<std::uint64_t> dropped_count_{0};
};

}  // namespace gossamer
