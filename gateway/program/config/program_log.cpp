// Formats the program's log lines as text or JSON, and passes them to stderr without blocking.
#include "gateway/program/config/program_log.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/sync/line_output.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/chrono.h>
#include <fmt/format.h>

namespace gossamer::config {
namespace {

std::string time_text(std::chrono::system_clock::time_point time) {
  const auto ms = std::chrono::floor<std::chrono::milliseconds>(time.time_since_epoch()).count();
  return fmt::format("{:%FT%T}.{:03}Z", fmt::gmtime(std::time_t{ms / 1000}), ms % 1000);
}

void add_escaped(std::string& output, std::string_view text, log_format format) {
  for (const char character : text) {
    if (static_cast<unsigned char>(character) < 0x20 || character == 0x7f) {
      output += fmt::format("\\u{:04x}", static_cast<unsigned>(character));
    } else {
      if (format == log_format::json && (character == '"' || character == '\\')) output += '\\';
      output += character;
    }
  }
}

}  // namespace

std::optional<log_level> read_level(std::string_view name) {
  const auto* const found = std::find(level_names.begin(), level_names.end(), name);
  if (found == level_names.end()) return std::nullopt;
  return static_cast<log_level>(found - level_names.begin());
}

std::string log_line(log_format format, std::chrono::system_clock::time_point time, log_level level,
                     std::string_view message) {
  const bool is_json = format == log_format::json;
  auto line =
      fmt::format(fmt::runtime(is_json ? R"({{"time":"{}","level":"{}","message":")" : "{} {} "),
                  time_text(time), level_names.at(static_cast<std::size_t>(level)));
  add_escaped(line, is_json && !is_utf8(message) ? repaired_utf8(message) : message, format);
  if (is_json) line += "\"}";
  return line;
}

log_sink stderr_log(log_format format) {
  return [format](log_level level, std::string_view message) {
    line_output::standard_error().write(
        log_line(format, std::chrono::system_clock::now(), level, message) + '\n');
  };
}

void flush_log() {
  line_output::standard_error().flush(seconds(1));
  line_output::standard_output().flush(milliseconds(100));
}

}  // namespace gossamer::config
