// Evens out the encodings and line ends of text files that people have saved on other systems.
#include "runtime/base/plain_text.hpp"

#include <locale>
#include <optional>

namespace gossamer {
namespace {

// This avoids iconv, which loads a module of glibc that gossamer's relocatable archive does not
// find on other systems.
std::optional<std::string> from_utf16(std::string_view bytes, bool is_big_endian) {
  if (bytes.size() % 2 != 0) return std::nullopt;
  std::u16string units;
  for (std::size_t i = 0; i < bytes.size(); i += 2) {
    const auto high = static_cast<unsigned char>(bytes[is_big_endian ? i : i + 1]);
    const auto low = static_cast<unsigned char>(bytes[is_big_endian ? i + 1 : i]);
    units += static_cast<char16_t>(high << 8 | low);
  }
  std::u8string text(3 * units.size(), u8'\0');
  std::mbstate_t state{};
  const char16_t* const units_end = units.data() + units.size();
  const char16_t* read_end = nullptr;
  char8_t* text_end = nullptr;
  std::use_facet<std::codecvt<char16_t, char8_t, std::mbstate_t>>(std::locale::classic())
      .out(state, units.data(), units_end, read_end, text.data(), text.data() + text.size(),
           text_end);
  if (read_end != units_end) return std::nullopt;
  return std::string(text.data(), text_end);
}

}  // namespace

std::string plain_text(std::string_view content) {
  constexpr std::string_view utf8_mark = "\xef\xbb\xbf";
  if (content.starts_with(utf8_mark)) return std::string(content.substr(utf8_mark.size()));
  std::string original(content);
  if (!content.starts_with("\xff\xfe") && !content.starts_with("\xfe\xff")) return original;
  return from_utf16(content.substr(2), content.front() == '\xfe').value_or(original);
}

std::vector<std::string> with_other_line_ends(std::string_view text) {
  std::vector<std::string> variants(2);
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text.substr(i).starts_with("\r\n")) continue;
    variants[0] += text[i];
    variants[1] += text[i] == '\n' ? "\r\n" : text.substr(i, 1);
  }
  std::erase(variants, text);
  return variants;
}

}  // namespace gossamer
