// Decodes percent escapes (RFC 3986, 2.1), and `application/x-www-form-urlencoded` as WHATWG URL
// reads it.
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

/// Returns the value of a hexadecimal digit, or -1 for any other character.
[[nodiscard]] constexpr int hex_value(char character) {
  if (character >= '0' && character <= '9') return character - '0';
  if (character >= 'a' && character <= 'f') return character - 'a' + 10;
  if (character >= 'A' && character <= 'F') return character - 'A' + 10;
  return -1;
}

/// Decodes `+` to a space and %XX to a byte. Leaves an invalid escape unchanged. The result may be
/// invalid UTF-8.
[[nodiscard]] std::string form_decoded(std::string_view raw);
/// Decodes %XX to a byte. Returns nothing if a `%` lacks its two hexadecimal digits.
[[nodiscard]] std::optional<std::string> percent_decoded(std::string_view text);

}  // namespace gossamer
