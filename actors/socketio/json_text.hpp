// Decodes JSON strings, and reads and writes numbers as JavaScript does. gossamer/json_string.hpp
// writes strings, and describes the encoding of text inside the program.
#pragma once

#include "gossamer/json_string.hpp"

#include <string>
#include <string_view>

namespace gossamer::socketio {

// In a program's own messages between nodes (`lossless_scope`), these objects stand for the numbers
// that JSON lacks.
inline constexpr std::string_view nan_text = R"({"_number":"NaN"})";
inline constexpr std::string_view infinity_text = R"({"_number":"Infinity"})";
inline constexpr std::string_view minus_infinity_text = R"({"_number":"-Infinity"})";

/// Returns the text between the quotes of a JSON string, with its escapes unchanged.
[[nodiscard]] inline std::string_view unquoted(std::string_view json) {
  return json.size() < 2 ? std::string_view() : json.substr(1, json.size() - 2);
}
/// Appends a JSON string with its escapes decoded. `raw` is the text between the quotes.
void append_decoded(std::string& output, std::string_view raw);

/// Appends a number as JavaScript prints it: `1`, `0.1`, `1e+21`, `Infinity`.
void append_js_number(std::string& output, double value);
/// Appends a number as JSON.stringify does, which writes `null` for NaN and the infinities.
void append_json_number(std::string& output, double value);

/// Returns the value of a JSON number, which is infinite beyond the range of a double.
[[nodiscard]] double parse_json_number(std::string_view raw);

}  // namespace gossamer::socketio
