// Classifies and converts ASCII letters, digits and blanks, whatever the locale. A byte over 0x7f
// is in none of these classes.
#pragma once

#include <algorithm>
#include <string>
#include <string_view>

namespace gossamer {

[[nodiscard]] constexpr bool is_digit(char character) {
  return character >= '0' && character <= '9';
}

[[nodiscard]] constexpr char lower_case(char character) {
  return character >= 'A' && character <= 'Z' ? static_cast<char>(character - 'A' + 'a')
                                              : character;
}

[[nodiscard]] inline std::string lower_case(std::string_view text) {
  std::string output(text);
  for (char& character : output) character = lower_case(character);
  return output;
}

[[nodiscard]] constexpr bool is_alphanumeric(char character) {
  return is_digit(character) || (lower_case(character) >= 'a' && lower_case(character) <= 'z');
}

/// True if the character is allowed in a token of HTTP (RFC 9110, 5.6.2).
[[nodiscard]] constexpr bool is_token_char(char character) {
  return is_alphanumeric(character) || std::string_view("!#$%&'*+-.^_`|~").contains(character);
}

[[nodiscard]] constexpr bool equal_ignoring_case(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return lower_case(x) == lower_case(y); });
}

/// Returns the text without spaces and tabs at either end.
[[nodiscard]] constexpr std::string_view trimmed(std::string_view text) {
  while (text.starts_with(' ') || text.starts_with('\t')) text.remove_prefix(1);
  while (text.ends_with(' ') || text.ends_with('\t')) text.remove_suffix(1);
  return text;
}

}  // namespace gossamer
