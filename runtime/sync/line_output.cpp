// Writes log lines so that a full pipe or a stopped terminal never blocks the server, and
// implements the default log sink.
#include "runtime/sync/line_output.hpp"

#include "gossamer/log.hpp"
#include "runtime/base/unique_fd.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <climits>
#include <csignal>
#include <fcntl.h>
#include <fmt/format.h>
#include <poll.h>
#include <thread>
#include <unistd.h>
#include <utility>

namespace gossamer {

namespace {

/// Blocks all signals of the calling thread, and discards a SIGPIPE that it causes meanwhile.
class blocked_signals {
 public:
  blocked_signals() {
    sigset_t all_signals;
    sigfillset(&all_signals);
    pthread_sigmask(SIG_BLOCK, &all_signals, &before_);
  }
  blocked_signals(const blocked_signals&) = delete;
  blocked_signals& operator=(const blocked_signals&) = delete;
  ~blocked_signals() {
    sigset_t broken_pipe;
    sigemptyset(&broken_pipe);
    sigaddset(&broken_pipe, SIGPIPE);
    const timespec at_once{};
    sigtimedwait(&broken_pipe, nullptr, &at_once);
    pthread_sigmask(SIG_SETMASK, &before_, nullptr);
  }

 private:
  sigset_t before_{};
};

bool await_writable(int fd, int timeout_ms) {
  pollfd descriptor{fd, POLLOUT, 0};
  return ::poll(&descriptor, 1, timeout_ms) == 1;
}

}  // namespace

// A pipe that is writable takes PIPE_BUF bytes, but a terminal perhaps only one. O_NONBLOCK on `fd`
// would affect the shell too, so a terminal is opened again.
std::optional<std::size_t> write_without_waiting(int fd, std::string_view text) {
  const bool is_terminal = ::isatty(fd) == 1;
  const unique_fd reopened(!is_terminal ? -1
                                        : ::open(("/proc/self/fd/" + std::to_string(fd)).c_str(),
                                                 O_WRONLY | O_NONBLOCK | O_NOCTTY | O_CLOEXEC));
  const std::size_t piece_max = is_terminal && !reopened ? 1 : PIPE_BUF;
  std::size_t written_bytes = 0;
  while (written_bytes < text.size() && await_writable(fd, 0)) {
    const auto written = ::write(reopened ? reopened.get() : fd, text.data() + written_bytes,
                                 std::min(text.size() - written_bytes, piece_max));
    if (written < 0 && errno != EAGAIN && errno != EINTR) return std::nullopt;
    if (written <= 0) break;
    written_bytes += static_cast<std::size_t>(written);
  }
  return written_bytes;
}

line_output& line_output::standard_output() {
  static auto* const instance = new line_output(STDOUT_FILENO);
  return *instance;
}

line_output& line_output::standard_error() {
  static auto* const instance = new line_output(STDERR_FILENO);
  return *instance;
}

void line_output::write(std::string_view lines) {
  const std::lock_guard lock(mutex_);
  if (unwritten_bytes_ + lines.size() > bytes_max) return drop(lines);
  if (!has_thread_) {
    const blocked_signals signal_guard;
    std::thread([this] { work(); }).detach();
    has_thread_ = true;
  }
  waiting_ += lines;
  unwritten_bytes_ += lines.size();
  changed_.notify_all();
}

void line_output::write_through(std::string_view lines) {
  if (const std::string_view rest = try_write(lines); !rest.empty()) write(rest);
}

std::string_view line_output::try_write(std::string_view lines) {
  const std::lock_guard lock(mutex_);
  if (unwritten_bytes_ != 0) return lines;
  const blocked_signals signal_guard;
  const auto written = write_without_waiting(fd_, lines);
  if (!written) drop(lines);
  return lines.substr(written.value_or(lines.size()));
}

void line_output::flush(duration timeout) {
  std::unique_lock lock(mutex_);
  changed_.wait_for(lock, timeout, [this] { return unwritten_bytes_ == 0; });
}

void line_output::work() {
  for (std::unique_lock lock(mutex_);; changed_.notify_all()) {
    changed_.wait(lock, [this] { return !waiting_.empty(); });
    const std::string lines = std::exchange(waiting_, {});
    lock.unlock();
    write_all(lines);
    lock.lock();
    unwritten_bytes_ -= lines.size();
  }
}

// A pipe keeps up to PIPE_BUF bytes together, so lines do not mix with those of other writers.
void line_output::write_all(std::string_view lines) {
  while (!lines.empty()) {
    const std::size_t last = std::min(lines.rfind('\n', PIPE_BUF - 1), lines.size() - 1);
    const auto written = ::write(fd_, lines.data(), last + 1);
    if (written < 0 && (errno == EINTR || (errno == EAGAIN && await_writable(fd_, -1)))) continue;
    if (written <= 0) return drop(lines);
    lines.remove_prefix(static_cast<std::size_t>(written));
  }
}

void line_output::drop(std::string_view lines) {
  dropped_count_ += static_cast<std::uint64_t>(std::ranges::count(lines, '\n'));
}

// -- the sink of <gossamer/log.hpp> ---------------------------------------------------------------

log_sink stderr_sink() {
  return [](log_level level, std::string_view line) {
    static constexpr std::array<const char*, 5> names{"debug", "info", "warn", "error", "off"};
    line_output::standard_error().write_through(
        fmt::format("{} {}\n", names[static_cast<std::size_t>(level)], line));
  };
}

logger default_logger() {
  return {log_level::warn, stderr_sink()};
}

}  // namespace gossamer
