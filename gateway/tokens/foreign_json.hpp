// Reads JSON as other languages write it: with a byte order mark, with null for a member that is
// absent, and with PHP's `[]` for an empty object.
//
// Pure.
#pragma once

#include "gossamer/json.hpp"

#include <optional>
#include <string>
#include <string_view>

namespace gossamer::tokens {

/// The text without a byte order mark, and without white space around it.
[[nodiscard]] std::string_view bare_text(std::string_view text);
/// Returns the object in `text` as standard JSON, or nothing unless `text` is one object in UTF-8.
[[nodiscard]] std::optional<std::string_view> object_text(std::string_view text);
/// Takes the next value only if it is null.
[[nodiscard]] bool take_null(json_reader& reader);
/// Takes the next value only if it is `[]`.
[[nodiscard]] bool take_empty_array(json_reader& reader);

/// Says where a text that `object_text` refuses is wrong, as the end of an error message: `:
/// invalid JSON at line 2, column 7`. Columns count characters from 1.
[[nodiscard]] std::string place_of_fault(std::string_view text);

}  // namespace gossamer::tokens
