// Escapes text as JSON.stringify does. Runs of plain ASCII are copied whole, and invalid UTF-8 is
// replaced. WTF-8 is UTF-8 that also allows the unpaired surrogates of JavaScript's strings.
#include "gossamer/json_string.hpp"

#include "runtime/base/json_special.hpp"

#include <cstddef>

namespace gossamer {
namespace {

const char* end_of_plain(std::string_view text) {
  return find_json_special<json_stops::special_or_multibyte>(text.data(),
                                                             text.data() + text.size());
}

void append_unicode_escape(std::string& output, unsigned unit) {
  constexpr char hex[] = "0123456789abcdef";
  output += "\\u";
  for (int shift = 12; shift >= 0; shift -= 4)
    output += hex[(unit >> static_cast<unsigned>(shift)) & 15U];
}

void append_escaped_ascii(std::string& output, char character) {
  switch (character) {
    case '"': output += "\\\""; return;
    case '\\': output += "\\\\"; return;
    case '\b': output += "\\b"; return;
    case '\f': output += "\\f"; return;
    case '\n': output += "\\n"; return;
    case '\r': output += "\\r"; return;
    case '\t': output += "\\t"; return;
    default: append_unicode_escape(output, static_cast<unsigned char>(character)); return;
  }
}

// Returns the length of the multibyte UTF-8 or WTF-8 sequence at the start of `text`, or 0 if it is
// invalid.
std::size_t sequence_length(std::string_view text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned lead = byte(0);
  const std::size_t length = lead >= 0xf0 ? 4 : lead >= 0xe0 ? 3 : 2;
  if (lead < 0xc2 || lead > 0xf4 || text.size() < length) return 0;
  for (std::size_t i = 1; i < length; ++i) {
    if ((byte(i) & 0xc0U) != 0x80U) return 0;
  }
  if (lead == 0xe0 && byte(1) < 0xa0) return 0;  // The form is overlong.
  if (lead == 0xf0 && byte(1) < 0x90) return 0;  // The form is overlong.
  if (lead == 0xf4 && byte(1) > 0x8f) return 0;  // The code point is beyond U+10FFFF.
  return length;
}

// Returns the number of invalid bytes at the start of `text` that one U+FFFD replaces, as in all
// browsers (Unicode 15, 3.9: maximal subparts).
std::size_t broken_length(std::string_view text) {
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  const unsigned lead = byte(0);
  if (lead < 0xc2 || lead > 0xf4 || text.size() < 2) return 1;
  const unsigned lowest = lead == 0xe0 ? 0xa0 : lead == 0xf0 ? 0x90 : 0x80;
  const unsigned highest = lead == 0xed ? 0x9f : lead == 0xf4 ? 0x8f : 0xbf;
  if (byte(1) < lowest || byte(1) > highest) return 1;
  std::size_t length = 2;
  while (length < text.size() && (byte(length) & 0xc0U) == 0x80U && length < 3) ++length;
  return length;
}

std::size_t append_multibyte(std::string& output, std::string_view text) {
  const std::size_t length = sequence_length(text);
  if (length == 0) {
    output += "\xef\xbf\xbd";
    return broken_length(text);
  }
  const auto byte = [&](std::size_t i) { return static_cast<unsigned char>(text[i]); };
  if (byte(0) == 0xed && byte(1) >= 0xa0) {  // The sequence is a surrogate.
    append_unicode_escape(output, 0xd000U | ((byte(1) & 0x3fU) << 6U) | (byte(2) & 0x3fU));
  } else {
    output += text.substr(0, length);
  }
  return length;
}

}  // namespace

bool is_plain_json(std::string_view text) {
  return end_of_plain(text) == text.data() + text.size();
}

void append_json_string(std::string& output, std::string_view text) {
  output += '"';
  while (!text.empty()) {
    const auto plain_size = static_cast<std::size_t>(end_of_plain(text) - text.data());
    output += text.substr(0, plain_size);
    text.remove_prefix(plain_size);
    if (text.empty()) break;
    std::size_t consumed_size = 1;
    if (static_cast<unsigned char>(text[0]) < 0x80) {
      append_escaped_ascii(output, text[0]);
    } else {
      consumed_size = append_multibyte(output, text);
    }
    text.remove_prefix(consumed_size);
  }
  output += '"';
}

}  // namespace gossamer
