// Checks JSON text and finds positions in it, without building anything.
//
// Own scanner instead of boost::json::basic_parser: that one reports no positions, refuses escaped
// unpaired surrogates (`"\ud800"`, which JSON.stringify produces) and very large exponents. It is
// tested against Boost.JSON on random texts. Iterative: nesting costs no stack.
//
// Departure from RFC 8259: raw UTF-8 is not checked here, the transports have done it.
#pragma once

#include "gossamer/args.hpp"

#include <cstddef>
#include <string_view>

namespace gossamer::socketio {

/// More nesting than this is refused whatever the options say.
inline constexpr std::size_t json_depth_ceiling = 4096;

/// The top of a valid JSON text. Views into the text, without space around them, but with the tabs
/// that follow the last item: marks (json_marks.hpp).
struct json_outline {
  json_kind kind = json_kind::none;  // none: not valid
  std::size_t item_count = 0;        // of an array
  std::string_view first;            // its first item
  std::string_view items;            // all its items, with the commas
  std::string_view rest;             // all its items but the first
};

/// Is `text` exactly one JSON value, no more than `depth_max` arrays and objects deep?
[[nodiscard]] json_outline outline_json(std::string_view text, std::size_t depth_max);

/// The offset of the byte at which `outline_json` gives up, or the size of a valid text.
[[nodiscard]] std::size_t json_fault_offset(std::string_view text);

/// What kind of value starts here.
[[nodiscard]] json_kind kind_at(const char* cursor, const char* end);

// The following walk over text that `outline_json` has accepted. On other text they stay inside it.
[[nodiscard]] const char* skip_space(const char* cursor, const char* end);
/// `cursor` is the opening quote; returns what follows the closing one.
[[nodiscard]] const char* skip_string(const char* cursor, const char* end);
[[nodiscard]] const char* skip_value(const char* cursor, const char* end);

}  // namespace gossamer::socketio

namespace gossamer {

/// Valid JSON text as a value.
[[nodiscard]] boost::json::value to_json_value(std::string_view text);

}  // namespace gossamer
