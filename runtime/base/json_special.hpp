// Finds the characters that have a meaning inside a JSON string, 16 or 8 bytes at a time.
#pragma once

#include <cstdint>
#include <cstring>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace gossamer {

enum class json_stops { special, special_or_multibyte };

/// Returns the position of the first quote, backslash or control character, or else `end`. With
/// `special_or_multibyte`, it also stops at a byte over 0x7f.
template <json_stops stops = json_stops::special>
[[nodiscard]] const char* find_json_special(const char* cursor, const char* end) {
  constexpr std::uint64_t ones = 0x0101010101010101U;
  constexpr std::uint64_t highs = 0x8080808080808080U;
  constexpr bool multibyte = stops == json_stops::special_or_multibyte;
#ifdef __SSE2__
  for (; end - cursor >= 16; cursor += 16) {
    const __m128i block = _mm_loadu_si128(reinterpret_cast<const __m128i*>(cursor));
    const auto equal = [block](char c) { return _mm_cmpeq_epi8(block, _mm_set1_epi8(c)); };
    const __m128i controls = _mm_cmpeq_epi8(_mm_min_epu8(block, _mm_set1_epi8(0x1f)), block);
    const int matches = _mm_movemask_epi8(equal('"') | equal('\\') | controls) |
                        (multibyte ? _mm_movemask_epi8(block) : 0);
    if (matches != 0) return cursor + __builtin_ctz(static_cast<unsigned>(matches));
  }
#endif
  // This loop tests 8 bytes at once. If one of them matches, the last loop finds which.
  while (end - cursor >= 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, cursor, 8);
    const auto zero_byte = [](std::uint64_t x) { return (x - ones) & ~x & highs; };
    std::uint64_t matches = zero_byte(word ^ (ones * '"')) | zero_byte(word ^ (ones * '\\')) |
                            ((word - ones * 0x20U) & ~word & highs);
    if (multibyte) matches |= word & highs;
    if (matches != 0) break;
    cursor += 8;
  }
  const auto is_special = [](char character) {
    const auto byte = static_cast<unsigned char>(character);
    return character == '"' || character == '\\' || byte < 0x20 || (multibyte && byte > 0x7f);
  };
  while (cursor != end && !is_special(*cursor)) ++cursor;
  return cursor;
}

}  // namespace gossamer
