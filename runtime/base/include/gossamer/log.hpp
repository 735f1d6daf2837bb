// Log lines: one line per change of state, as key=value, written to a sink that the program
// chooses.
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

namespace gossamer {

enum class log_level : std::uint8_t { debug, info, warn, error, off };

/// Writes one finished line. It is called on any thread, on several at once, and must not block for
/// long. If it throws, only that line is lost; the first such loss in a process is reported on
/// stderr.
using log_sink = std::function<void(log_level, std::string_view line)>;

/// A level and a sink. Any thread. Copies share the sink. Never throws.
class logger {
 public:
  /// Logs nothing.
  logger() = default;
  logger(log_level level, log_sink sink);
  /// The same, for programs that want to turn logging off.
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

/// A sink that writes `LEVEL line` to stderr. It neither waits for the reader nor raises SIGPIPE:
/// up to 1 MiB wait, and further lines are dropped.
[[nodiscard]] log_sink stderr_sink();

/// The logger of a program that does not set one: warnings and errors on stderr.
[[nodiscard]] logger default_logger();

}  // namespace gossamer
