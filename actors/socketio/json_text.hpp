// The small pieces of JSON text: strings and numbers, to and from C++. Writing strings, and what
// text is inside the program: json_string.hpp.
#pragma once

#include "gossamer/json_string.hpp"

#include <string>
#include <string_view>

namespace gossamer::socketio {

// The forms of a lossless_scope.
inline constexpr std::string_view nan_text = R"({"_number":"NaN"})";
inline constexpr std::string_view infinity_text = R"({"_number":"Infinity"})";
inline constexpr std::string_view minus_infinity_text = R"({"_number":"-Infinity"})";

/// What is between the quotes of a JSON string.
[[nodiscard]] inline std::string_view unquoted(std::string_view json) {
  return json.size() < 2 ? std::string_view() : json.substr(1, json.size() - 2);
}
/// Appends the text that a JSON string means; `raw` is without the quotes.
void append_decoded(std::string& output, std::string_view raw);

/// Appends a number as JavaScript prints it: `1`, `0.1`, `1e+21`, `Infinity`.
void append_js_number(std::string& output, double value);
/// As JSON.stringify does: `null` for NaN and the infinities.
void append_json_number(std::string& output, double value);

/// The value of a JSON number, infinite beyond the range of a double.
[[nodiscard]] double parse_json_number(std::string_view raw);

}  // namespace gossamer::socketio
