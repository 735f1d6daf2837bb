// Finds the characters that have a meaning inside a JSON string, 16 or 8 bytes at a time.
#pragma once

#include <cstdint>
#include <cstring>
#ifdef __SSE2__
#include <emmintrin.h>
#endif

namespace gossamer {

enum class json_stops { special, special_or_multibyte };

/// The first quote, backslash or control character, or also the first byte over 0x7f; `end` if
/// there is none.
template <json_stops stops = json_stops::special>
[[nodiscard]] const char* find_json_special(const char* at, const char* end) {
  constexpr std::uint64_t ones = 0x0101010101010101U;
  constexpr std::uint64_t highs = 0x8080808080808080U;
  constexpr bool multibyte = stops == json_stops::special_or_multibyte;
#ifdef __SSE2__
  for (; end - at >= 16; at += 16) {
    const __m128i block = _mm_loadu_si128(reinterpret_cast<const __m128i*>(at));
    const auto equal = [block](char c) { return _mm_cmpeq_epi8(block, _mm_set1_epi8(c)); };
    const __m128i controls = _mm_cmpeq_epi8(_mm_min_epu8(block, _mm_set1_epi8(0x1f)), block);
    const int found = _mm_movemask_epi8(equal('"') | equal('\\') | controls) |
                      (multibyte ? _mm_movemask_epi8(block) : 0);
    if (found != 0) return at + __builtin_ctz(static_cast<unsigned>(found));
  }
#endif
  while (end - at >= 8) {
    std::uint64_t word = 0;
    std::memcpy(&word, at, 8);
    const auto zero_byte = [](std::uint64_t x) { return (x - ones) & ~x & highs; };
    std::uint64_t found = zero_byte(word ^ (ones * '"')) | zero_byte(word ^ (ones * '\\')) |
                          ((word - ones * 0x20U) & ~word & highs);
    if (multibyte) found |= word & highs;
    if (found != 0) break;
    at += 8;
  }
  const auto is_special = [](char c) {
    const auto byte = static_cast<unsigned char>(c);
    return c == '"' || c == '\\' || byte < 0x20 || (multibyte && byte > 0x7f);
  };
  while (at != end && !is_special(*at)) ++at;
  return at;
}

}  // namespace gossamer
