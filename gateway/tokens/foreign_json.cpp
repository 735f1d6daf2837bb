// Accepts the JSON that backends and issuers really send, and says where a text is wrong.
#include "gateway/tokens/foreign_json.hpp"

#include "actors/socketio/json_scan.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::tokens {

std::string_view bare_text(std::string_view text) {
  // PHP prints a byte order mark for each included file that has one, so there may be several.
  for (text = stripped(text); without_utf8_mark(text).size() != text.size();)
    text = stripped(without_utf8_mark(text));
  return text;
}

std::optional<std::string_view> object_text(std::string_view text) {
  text = bare_text(text);
  if (!is_utf8(text) || !is_json(text)) return std::nullopt;
  if (text.starts_with('{')) return text;
  json_reader reader(text);
  return take_empty_array(reader) ? std::optional<std::string_view>("{}") : std::nullopt;
}

bool take_null(json_reader& reader) {
  return reader.next() == json_kind::null && !reader.take().empty();
}

bool take_empty_array(json_reader& reader) {
  if (reader.next() != json_kind::array) return false;
  const auto begin = reader.position();
  if (reader.each_item([](std::size_t) { return false; })) return true;
  reader.rewind(begin);
  return false;
}

std::string place_of_fault(std::string_view text) {
  text = without_utf8_mark(text);
  const std::string_view bare = bare_text(text);
  if (bare.empty()) return ": it is empty";
  std::size_t offset = bare.starts_with('{') ? socketio::json_fault_offset(bare) : 0;
  const char* problem = offset == 0             ? "expected {"
                        : offset == bare.size() ? "unexpected end"
                                                : "invalid JSON";
  if (const std::string_view prefix = bare.substr(0, offset); !is_utf8(prefix)) {
    const std::string repaired = repaired_utf8(prefix);
    offset = static_cast<std::size_t>(std::ranges::mismatch(prefix, repaired).in1 - prefix.begin());
    problem = "invalid UTF-8";
  }
  const std::string_view before(text.data(), bare.data() + offset);
  const auto begins_character = [](unsigned char c) { return (c & 0xc0U) != 0x80U; };
  return fmt::format(
      ": {} at line {}, column {}", problem, 1 + std::ranges::count(before, '\n'),
      1 + std::ranges::count_if(before.substr(before.rfind('\n') + 1), begins_character));
}

}  // namespace gossamer::tokens
