// Encodes and decodes base64 (RFC 4648). The decoder takes bare digits, so that each caller can
// decide which padding and blanks it tolerates.
#pragma once

#include "gossamer/bytes.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

enum class base64_alphabet {
  standard,  // The last two digits are `+` and `/`.
  url,       // The last two digits are `-` and `_`.
};

/// Returns the length of the padded base64 for `raw_size` bytes.
[[nodiscard]] constexpr std::size_t base64_size(std::size_t raw_size) {
  return (raw_size + 2) / 3 * 4;
}

/// Appends `raw` as base64 with padding.
void append_base64(std::string& output, std::string_view raw,
                   base64_alphabet alphabet = base64_alphabet::standard);

/// True if every character is in the standard alphabet, which does not include the padding.
[[nodiscard]] bool has_only_standard_base64(std::string_view digits);

/// Decodes digits of both alphabets, and ignores the spare bits of the last digit. Returns nothing
/// for any other character, including padding, and for an impossible length.
[[nodiscard]] std::optional<bytes> decode_unpadded_base64(std::string_view digits);

}  // namespace gossamer
