// Validates and repairs UTF-8. A fast path skips whole code points, and a slow path goes byte by
// byte through a code point that is invalid or may continue in the next piece.
#include "runtime/base/utf8.hpp"

#include <cstddef>
#include <cstring>

namespace gossamer {
namespace {

bool is_ascii(const char* cursor, std::size_t words) {
  std::uint64_t combined_bits = 0;
  for (std::size_t i = 0; i < words; ++i) {
    std::uint64_t word = 0;
    std::memcpy(&word, cursor + i * sizeof(word), sizeof(word));
    combined_bits |= word;
  }
  return (combined_bits & 0x8080808080808080U) == 0;
}

/// Skips ASCII, 32 and then 8 bytes at a time.
const char* skip_ascii(const char* cursor, const char* end) {
  while (end - cursor >= 32 && is_ascii(cursor, 4)) cursor += 32;
  while (end - cursor >= 8 && is_ascii(cursor, 1)) cursor += 8;
  while (cursor != end && static_cast<std::uint8_t>(*cursor) < 0x80) ++cursor;
  return cursor;
}

constexpr bool continues(std::uint8_t byte) {
  return (byte & 0xc0U) == 0x80;
}

/// Returns the length of the multibyte code point at `cursor`, or 0 if it is invalid. At least four
/// bytes must be readable.
std::size_t whole_code_point(const char* cursor) {
  const auto byte = [cursor](std::size_t i) { return static_cast<std::uint8_t>(cursor[i]); };
  const std::uint8_t lead = byte(0);
  const unsigned second = byte(1) & 0x3fU;
  if (!continues(byte(1))) return 0;
  if (lead < 0xe0) return lead >= 0xc2 ? 2 : 0;
  if (lead < 0xf0) {
    // `top` is the code point without its last 6 bits. The ranges exclude overlong forms and
    // surrogates.
    const unsigned top = (lead & 0x0fU) << 6U | second;
    const bool is_valid = top >= 0x20 && (top < 0x360 || top > 0x37f);
    return is_valid && continues(byte(2)) ? 3 : 0;
  }
  // Here, `top` is the code point without its last 12 bits.
  const unsigned top = (lead & 0x0fU) << 6U | second;
  const bool is_valid = top >= 0x10 && top <= 0x10f;
  return is_valid && continues(byte(2)) && continues(byte(3)) ? 4 : 0;
}

/// Skips valid code points. Stops at an invalid one, and at a multibyte one in the last three
/// bytes.
const char* skip_whole(const char* cursor, const char* end) {
  while (cursor != end) {
    if (static_cast<std::uint8_t>(*cursor) < 0x80) {
      cursor = skip_ascii(cursor, end);
      continue;
    }
    if (end - cursor < 4) return cursor;
    const std::size_t size = whole_code_point(cursor);
    if (size == 0) return cursor;
    cursor += size;
  }
  return cursor;
}

/// Describes the bytes that must follow the first byte of a multibyte code point: their count, and
/// the range of the second byte.
struct follow {
  std::uint8_t count;  // The count is 0 if no code point begins with that first byte.
  std::uint8_t low;
  std::uint8_t high;
};

follow follow_of(std::uint8_t first) {
  if (first < 0xc2) return {0, 0, 0};  // The byte is a continuation, or starts an overlong form.
  if (first < 0xe0) return {1, 0x80, 0xbf};
  if (first == 0xe0) return {2, 0xa0, 0xbf};  // A lower second byte would be overlong.
  if (first == 0xed) return {2, 0x80, 0x9f};  // A higher second byte would be a surrogate.
  if (first < 0xf0) return {2, 0x80, 0xbf};
  if (first == 0xf0) return {3, 0x90, 0xbf};  // A lower second byte would be overlong.
  if (first < 0xf4) return {3, 0x80, 0xbf};
  if (first == 0xf4) return {3, 0x80, 0x8f};  // A higher second byte would exceed U+10FFFF.
  return {0, 0, 0};
}

/// One code point, or one maximal run of invalid bytes, at the start of a text.
struct step {
  std::size_t size;
  bool valid;
};

step step_at(std::string_view text) {
  const auto byte = [text](std::size_t i) { return static_cast<std::uint8_t>(text[i]); };
  if (byte(0) < 0x80) return {1, /*valid=*/true};
  const follow expected = follow_of(byte(0));
  if (expected.count == 0) return {1, /*valid=*/false};
  if (text.size() < 2 || byte(1) < expected.low || byte(1) > expected.high)
    return {1, /*valid=*/false};
  for (std::size_t i = 2; i <= expected.count; ++i) {
    if (i == text.size() || !continues(byte(i))) return {i, /*valid=*/false};
  }
  return {expected.count + std::size_t{1}, /*valid=*/true};
}

}  // namespace

bool utf8_checker::begin_code_point(std::uint8_t first) {
  const follow expected = follow_of(first);
  missing_ = expected.count;
  low_ = expected.low;
  high_ = expected.high;
  return expected.count != 0;
}

bool utf8_checker::feed(std::string_view piece) {
  const char* cursor = piece.data();
  const char* const end = cursor + piece.size();
  while (true) {
    while (missing_ != 0 && cursor != end) {
      const auto next = static_cast<std::uint8_t>(*cursor++);
      if (next < low_ || next > high_) return false;
      low_ = 0x80;
      high_ = 0xbf;
      --missing_;
    }
    cursor = skip_whole(cursor, end);
    if (cursor == end) return true;
    if (!begin_code_point(static_cast<std::uint8_t>(*cursor++))) return false;
  }
}

std::string repaired_utf8(std::string_view text) {
  std::string output;
  output.reserve(text.size());
  while (!text.empty()) {
    const char* const begin = text.data();
    const auto valid_size =
        static_cast<std::size_t>(skip_whole(begin, begin + text.size()) - begin);
    output += text.substr(0, valid_size);
    text.remove_prefix(valid_size);
    if (text.empty()) break;
    const step next = step_at(text);
    output += next.valid ? text.substr(0, next.size) : "\xef\xbf\xbd";
    text.remove_prefix(next.size);
  }
  return output;
}

}  // namespace gossamer
