// Formats a log line, and escapes its control characters so that a client's text cannot add lines.
#include "gossamer/log.hpp"

#include <algorithm>
#include <atomic>
#include <cstdio>
#include <fmt/format.h>
#include <iterator>
#include <string>

namespace gossamer {
namespace {

bool is_control(char character) {
  return static_cast<unsigned char>(character) < 0x20 || character == 0x7f;
}

}  // namespace

logger::logger(log_level level, log_sink sink)
    : level_(level), sink_(sink ? std::make_shared<const log_sink>(std::move(sink)) : nullptr) {}

void logger::put(log_level level, fmt::string_view format, fmt::format_args args) const noexcept {
  try {
    fmt::memory_buffer line;
    fmt::vformat_to(std::back_inserter(line), format, args);
    const std::string_view text(line.data(), line.size());
    if (std::none_of(text.begin(), text.end(), is_control)) return (*sink_)(level, text);
    std::string escaped;
    for (const char character : text) {
      escaped +=
          is_control(character) ? fmt::format("\\x{:02x}", character) : std::string(1, character);
    }
    (*sink_)(level, escaped);
  } catch (...) {
    static std::atomic_flag has_warned;
    if (!has_warned.test_and_set())
      std::fputs("gossamer: a log sink threw, its line is lost\n", stderr);
  }
}

}  // namespace gossamer
