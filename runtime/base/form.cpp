// Decodes percent escapes: leniently for forms and queries, and strictly in `percent_decoded`.
#include "runtime/base/form.hpp"

#include <cstddef>

namespace gossamer {

std::string form_decoded(std::string_view raw) {
  std::string text;
  text.reserve(raw.size());
  for (std::size_t offset = 0; offset < raw.size(); ++offset) {
    const int high =
        raw[offset] == '%' && offset + 2 < raw.size() ? hex_value(raw[offset + 1]) : -1;
    const int low = high < 0 ? -1 : hex_value(raw[offset + 2]);
    if (low >= 0) {
      text += static_cast<char>(high * 16 + low);
      offset += 2;
    } else {
      text += raw[offset] == '+' ? ' ' : raw[offset];
    }
  }
  return text;
}

std::optional<std::string> percent_decoded(std::string_view text) {
  std::string output;
  output.reserve(text.size());
  for (std::size_t i = 0; i < text.size(); ++i) {
    if (text[i] != '%') {
      output += text[i];
      continue;
    }
    if (text.size() - i < 3) return std::nullopt;
    const int high = hex_value(text[i + 1]);
    const int low = hex_value(text[i + 2]);
    if (high < 0 || low < 0) return std::nullopt;
    output += static_cast<char>(high * 16 + low);
    i += 2;
  }
  return output;
}

}  // namespace gossamer
