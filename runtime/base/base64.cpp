// Encodes and decodes base64 in groups of three bytes. The decoder's table has the digits of both
// the standard and the URL alphabet, and -1 for other characters.
#include "runtime/base/base64.hpp"

#include <array>
#include <cstdint>

namespace gossamer {
namespace {

constexpr std::string_view standard_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789+/";
constexpr std::string_view url_digits =
    "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_";

constexpr std::array<std::int8_t, 256> make_digit_values() {
  std::array<std::int8_t, 256> table{};
  for (auto& value : table) value = -1;
  for (std::size_t i = 0; i < standard_digits.size(); ++i) {
    table[static_cast<unsigned char>(standard_digits[i])] = static_cast<std::int8_t>(i);
  }
  table['-'] = 62;
  table['_'] = 63;
  return table;
}

constexpr auto digit_values = make_digit_values();

std::int32_t base64_value_of(char character) {
  return digit_values[static_cast<unsigned char>(character)];
}

// Decodes up to four characters. Returns false if a character is in neither alphabet.
bool decode_group(std::string_view group, char* output) {
  std::uint32_t bits = 0;
  for (const char character : group) {
    const std::int32_t value = base64_value_of(character);
    if (value < 0) return false;
    bits = bits << 6 | static_cast<std::uint32_t>(value);
  }
  bits <<= 6 * (4 - group.size());
  for (std::size_t i = 0; i + 1 < group.size(); ++i) {
    output[i] = static_cast<char>(bits >> (16 - 8 * i) & 0xffU);
  }
  return true;
}

}  // namespace

void append_base64(std::string& output, std::string_view raw, base64_alphabet alphabet) {
  const auto digits = alphabet == base64_alphabet::url ? url_digits : standard_digits;
  output.reserve(output.size() + base64_size(raw.size()));
  for (std::size_t offset = 0; offset < raw.size(); offset += 3) {
    const std::string_view group = raw.substr(offset, 3);
    std::uint32_t bits = 0;
    for (std::size_t i = 0; i < 3; ++i) {
      bits = bits << 8 | (i < group.size() ? static_cast<unsigned char>(group[i]) : 0U);
    }
    for (std::size_t i = 0; i < 4; ++i) {
      output += i <= group.size() ? digits[bits >> (18 - 6 * i) & 63U] : '=';
    }
  }
}

bool has_only_standard_base64(std::string_view digits) {
  return digits.find_first_not_of(standard_digits) == std::string_view::npos;
}

std::optional<bytes> decode_unpadded_base64(std::string_view digits) {
  const std::size_t rest = digits.size() % 4;
  if (rest == 1) return std::nullopt;
  bool is_valid = true;
  const std::size_t size = digits.size() / 4 * 3 + (rest == 0 ? 0 : rest - 1);
  bytes decoded = bytes::filled(size, [&](char* output) {
    for (std::size_t offset = 0; offset < digits.size() && is_valid; offset += 4, output += 3) {
      is_valid = decode_group(digits.substr(offset, 4), output);
    }
  });
  if (!is_valid) return std::nullopt;
  return decoded;
}

}  // namespace gossamer
