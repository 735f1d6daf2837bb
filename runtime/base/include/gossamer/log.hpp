// Writes log lines to a sink that the program chooses. gossamer logs one line for each change of
// state, with fields as key=value.
//
// gossamer has no global logger; each server gets its own. Log the type and size of a payload,
// never its content. A control character in a line is written as `\x0a`, so that a client's text
// cannot add a line.
#pragma once

#include <cstdint>
#include <fmt/core.h>
#include <functional>
#include <memory>
#include <string_view>
#include <utility>

// Programs get `fmt::format` from this header, and newer versions of fmt have it elsewhere.
#if FMT_VERSION >= 110000
#include <fmt/format.h>
#endif

namespace gossamer {

/// The levels are an ordered scale. A logger writes the lines of its own level and above.
enum class log_level : std::uint8_t { debug, info, warn, error, off };

/// Writes one finished line. It is called on any thread, on several at once, and must not block for
/// long. If it throws, only that line is lost; the first such loss in a process is reported on
/// stderr.
using log_sink = std::function<void(log_level, std::string_view line)>;

/// A level and a sink, which copies share. Any thread may use a logger, and logging never throws.
class logger {
 public:
  /// Makes a logger that logs nothing.
  logger() = default;
  logger(log_level level, log_sink sink);
  /// Returns a logger that logs nothing, for programs that want to turn logging off.
  [[nodiscard]] static logger none() { return {}; }

  [[nodiscard]] bool enabled(log_level level) const noexcept {
    return sink_ != nullptr && level >= level_;
  }

  template <class... Args>
  void write(log_level level, fmt::format_string<Args...> format, Args&&... args) const noexcept {
    if (enabled(level)) put(level, format, fmt::make_format_args(args...));
  }
  template <class... Args>
  void debug(fmt::format_string<Args...> format, Args&&... args) const noexcept {
    write(log_level::debug, format, std::forward<Args>(args)...);
  }
  template <class... Args>
  void info(fmt::format_string<Args...> format, Args&&... args) const noexcept {
    write(log_level::info, format, std::forward<Args>(args)...);
  }
  template <class... Args>
  void warn(fmt::format_string<Args...> format, Args&&... args) const noexcept {
    write(log_level::warn, format, std::forward<Args>(args)...);
  }
  template <class... Args>
  void error(fmt::format_string<Args...> format, Args&&... args) const noexcept {
    write(log_level::error, format, std::forward<Args>(args)...);
  }

 private:
  void put(log_level level, fmt::string_view format, fmt::format_args args) const noexcept;

  log_level level_ = log_level::off;
  std::shared_ptr<const log_sink> sink_;
};

/// Returns a sink that writes `LEVEL line` to stderr. It neither waits for the reader nor raises
/// SIGPIPE: up to 1 MiB of lines are queued, and further lines are dropped.
[[nodiscard]] log_sink stderr_sink();

/// Returns the logger that applies unless a program sets another. It writes warnings and errors to
/// stderr.
[[nodiscard]] logger default_logger();

}  // namespace gossamer
