// Base64 (RFC 4648). Each caller decides for itself which padding and blanks it tolerates.
#pragma once

#include "gossamer/bytes.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

enum class base64_alphabet {
  standard,  // ends with `+` and `/`
  url,       // ends with `-` and `_`
};

/// The size of the base64 of so many bytes, with padding.
[[nodiscard]] constexpr std::size_t base64_size(std::size_t raw_size) {
  return (raw_size + 2) / 3 * 4;
}

/// Appends `raw` as base64 with padding.
void append_base64(std::string& output, std::string_view raw,
                   base64_alphabet alphabet = base64_alphabet::standard);

/// True if every character is in the standard alphabet, which does not include the padding.
[[nodiscard]] bool has_only_standard_base64(std::string_view digits);

/// Decodes digits of both alphabets, and ignores the spare bits of the last one. Empty for any
/// other character, including padding, and for an impossible length.
[[nodiscard]] std::optional<bytes> decode_unpadded_base64(std::string_view digits);

}  // namespace gossamer
