// Counts the UTF-16 code units of UTF-8 text, eight bytes at a time. Clients of Engine.IO revision
// 3 measure packets in these units.
#include "gateway/engineio/utf16.hpp"

#include <bit>
#include <cstdint>
#include <cstring>

namespace gossamer::engineio {
namespace {

constexpr std::uint64_t high_bits = 0x8080808080808080U;

// Returns the UTF-16 code units that one byte of UTF-8 adds: 0 for a continuation byte, 2 for the
// first byte of a four-byte character, else 1.
std::size_t units_of(char character) {
  const auto byte = static_cast<unsigned char>(character);
  if (byte >= 0xf0) return 2;
  return (byte & 0xc0U) == 0x80 ? 0 : 1;
}

// Returns the sum of `units_of` for the eight bytes in `word`.
std::size_t count_units(std::uint64_t word) {
  // Continuation bytes are 10xxxxxx: the high bit is set and the next is not.
  const std::uint64_t continuation = word & ~(word << 1U) & high_bits;
  // The first byte of a four-byte character is 1111xxxx.
  const std::uint64_t leads = word & (word << 1U) & (word << 2U) & (word << 3U) & high_bits;
  return 8 - static_cast<std::size_t>(std::popcount(continuation)) +
         static_cast<std::size_t>(std::popcount(leads));
}

std::uint64_t word_at(std::string_view text, std::size_t offset) {
  std::uint64_t word = 0;
  std::memcpy(&word, text.data() + offset, sizeof word);
  return word;
}

}  // namespace

std::size_t utf16_size(std::string_view text) {
  std::size_t units = 0;
  std::size_t offset = 0;
  for (; offset + 8 <= text.size(); offset += 8) units += count_units(word_at(text, offset));
  for (; offset < text.size(); ++offset) units += units_of(text[offset]);
  return units;
}

std::optional<std::size_t> utf16_prefix(std::string_view text, std::size_t units) {
  std::size_t offset = 0;
  // Eight bytes never have more than 16 units.
  while (units > 16 && offset + 8 <= text.size()) {
    units -= count_units(word_at(text, offset));
    offset += 8;
  }
  while (offset < text.size()) {
    const std::size_t byte_units = units_of(text[offset]);
    if (byte_units > units || (units == 0 && byte_units == 1)) break;
    units -= byte_units;
    ++offset;
  }
  if (units != 0) return std::nullopt;
  return offset;
}

}  // namespace gossamer::engineio
