#include "gateway/program/config/program_log.hpp"

#include "runtime/base/utf8.hpp"
#include "runtime/sync/line_output.hpp"

#include <algorithm>
#include <array>
#include <ctime>
#include <fmt/format.h>

namespace gossamer::config {
namespace {

constexpr std::array<std::string_view, 5> level_names{"debug", "info", "warn", "error", "off"};

std::string time_text(std::chrono::system_clock::time_point when) {
  const auto ms = std::chrono::floor<std::chrono::milliseconds>(when.time_since_epoch()).count();
  const std::time_t seconds = ms / 1000;
  std::tm utc{};
  gmtime_r(&seconds, &utc);
  return fmt::format("{:04}-{:02}-{:02}T{:02}:{:02}:{:02}.{:03}Z", utc.tm_year + 1900,
                     utc.tm_mon + 1, utc.tm_mday, utc.tm_hour, utc.tm_min, utc.tm_sec, ms % 1000);
}

void add_escaped(std::string& out, std::string_view text, log_format format) {
  for (const char c : text) {
    if (static_cast<unsigned char>(c) < 0x20 || c == 0x7f) {
      out += fmt::format("\\u{:04x}", static_cast<unsigned>(c));
    } else {
      if (format == log_format::json && (c == '"' || c == '\\')) out += '\\';
      out += c;
    }
  }
}

}  // namespace

std::optional<log_level> read_level(std::string_view name) {
  const auto* const at = std::find(level_names.begin(), level_names.end(), name);
  if (at == level_names.end()) return std::nullopt;
  return static_cast<log_level>(at - level_names.begin());
}

std::string log_line(log_format format, std::chrono::system_clock::time_point when, log_level level,
                     std::string_view message) {
  const bool json = format == log_format::json;
  auto line =
      fmt::format(fmt::runtime(json ? R"({{"time":"{}","level":"{}","message":")" : "{} {} "),
                  time_text(when), level_names.at(static_cast<std::size_t>(level)));
  add_escaped(line, json && !is_utf8(message) ? repaired_utf8(message) : message, format);
  if (json) line += "\"}";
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
