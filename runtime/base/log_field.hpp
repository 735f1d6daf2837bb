// Users' text as the value of a `name=value` field, in a log or on a terminal. Pure.
#pragma once

#include "gossamer/json_string.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <string>
#include <string_view>

namespace gossamer {

/// Takes valid JSON. Terminals also obey U+007F to U+009F, which JSON allows in its strings.
[[nodiscard]] inline std::string without_controls(std::string json) {
  std::erase_if(json, [](char c) { return c == '\r' || c == '\n'; });
  for (auto at = json.find('\x7f'); at != std::string::npos; at = json.find('\x7f', at))
    json.replace(at, 1, "\\u007f");
  for (auto at = json.find('\xc2'); at != std::string::npos; at = json.find('\xc2', at + 1)) {
    if (const auto code = static_cast<unsigned char>(json[at + 1]); code < 0xa0)
      json.replace(at, 2, fmt::format("\\u{:04x}", code));
  }
  return json;
}

/// The text itself if it is one word, and otherwise a JSON string without control characters.
[[nodiscard]] inline std::string log_field(std::string_view text) {
  const auto is_plain = [](char c) {
    return c > ' ' && c < 0x7f && c != '"' && c != '=' && c != ',' && c != '\\';
  };
  if (!text.empty() && std::ranges::all_of(text, is_plain)) return std::string(text);
  std::string quoted;
  append_json_string(quoted, repaired_utf8(text));
  return without_controls(quoted);
}

}  // namespace gossamer
