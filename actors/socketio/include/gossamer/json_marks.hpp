// Marks carry the values that JSON lacks through gossamer's internal JSON text, which stays valid.
//
// Formats such as msgpack have values that JSON cannot express. The internal text has what
// JSON.stringify makes of such a value, followed by a mark: tabs that tell a parser what it was.
//
//     null<tab>                    undefined
//     null<tab x2 | x3 | x4 | x5>  NaN | Infinity | -Infinity | an invalid date
//     "2026-11-22T21:00:00.000Z"<tab>          a date
//     {"_placeholder":true,"num":0}<tab>       an ArrayBuffer, where a Buffer has no mark
//     {"_placeholder"<tab x2>:...              a member of that name, and no placeholder
//
// A reader that ignores marks sees null, a string or a binary. Tabs in JSON from outside are only
// white space, so such text passes through `clear` before it becomes arguments.
#pragma once

#include <algorithm>
#include <cstddef>
#include <span>
#include <string_view>

namespace gossamer::socketio::marks {

inline constexpr std::string_view undefined = "null\t";
inline constexpr std::string_view not_a_number = "null\t\t";
inline constexpr std::string_view infinity = "null\t\t\t";
inline constexpr std::string_view minus_infinity = "null\t\t\t\t";
inline constexpr std::string_view invalid_date = "null\t\t\t\t\t";
inline constexpr std::string_view date = "\t";
inline constexpr std::string_view array_buffer = "\t";
/// This mark stands between the name `"_placeholder"` and its colon.
inline constexpr std::string_view no_placeholder = "\t\t";

/// Turns all tabs into spaces. `json` must be valid, so that none of its strings has a raw tab.
inline void clear(std::span<char> json) {
  std::replace(json.begin(), json.end(), '\t', ' ');
}

/// Counts the consecutive tabs that begin at `cursor`.
[[nodiscard]] inline std::size_t tabs_at(const char* cursor, const char* end) {
  const char* begin = cursor;
  while (cursor != end && *cursor == '\t') ++cursor;
  return static_cast<std::size_t>(cursor - begin);
}

}  // namespace gossamer::socketio::marks
