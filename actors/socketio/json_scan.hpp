// Checks JSON text and finds positions in it, without building anything.
//
// boost::json::basic_parser would not do: it reports no positions, and refuses very large exponents
// and escaped unpaired surrogates (`"\ud800"`, which JSON.stringify produces). This scanner is
// tested against Boost.JSON on random texts. It is iterative, so nesting costs no stack.
//
// Departure from RFC 8259: raw UTF-8 is not checked here, the transports have done it.
#pragma once

#include "gossamer/args.hpp"

#include <cstddef>
#include <string_view>

namespace gossamer::socketio {

/// More nesting than this is refused whatever the options say.
inline constexpr std::size_t json_depth_ceiling = 4096;

/// The top level of a JSON text. The views point into the text, and are set only for an array. They
/// have no space around them, but keep the tabs after the last item, which may mark it as a value
/// that JSON lacks, such as `undefined`.
struct json_outline {
  json_kind kind = json_kind::none;  // The kind is `none` if the text is invalid.
  std::size_t item_count = 0;        // The number of the array's items.
  std::string_view first;            // The array's first item.
  std::string_view items;            // All items, with their commas.
  std::string_view rest;             // All items but the first.
};

/// Checks that `text` is exactly one JSON value, at most `depth_max` arrays and objects deep, and
/// returns its outline.
[[nodiscard]] json_outline outline_json(std::string_view text, std::size_t depth_max);

/// Returns the offset of the byte at which `outline_json` gives up, or the size of a valid text.
[[nodiscard]] std::size_t json_fault_offset(std::string_view text);

/// Returns the kind of the value that begins at `cursor`, judged by its first character.
[[nodiscard]] json_kind kind_at(const char* cursor, const char* end);

// The next three functions are for text that `outline_json` has accepted. In invalid text, they
// still never read beyond `end`.
[[nodiscard]] const char* skip_space(const char* cursor, const char* end);
/// Takes the position of a string's opening quote, and returns the position after its closing
/// quote.
[[nodiscard]] const char* skip_string(const char* cursor, const char* end);
[[nodiscard]] const char* skip_value(const char* cursor, const char* end);

}  // namespace gossamer::socketio

namespace gossamer {

/// Builds a Boost.JSON tree from valid JSON text.
[[nodiscard]] boost::json::value to_json_value(std::string_view text);

}  // namespace gossamer
