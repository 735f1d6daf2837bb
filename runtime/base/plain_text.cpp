// Refuses text in UTF-16, and evens out the line ends of files that people have saved elsewhere.
#include "runtime/base/plain_text.hpp"

#include <fmt/format.h>

namespace gossamer {

std::expected<std::string_view, std::string> plain_text(std::string_view content,
                                                        std::string_view path) {
  if (!content.starts_with("\xff\xfe") && !content.starts_with("\xfe\xff"))
    return without_utf8_mark(content);
  return std::unexpected(
      fmt::format("begins with a UTF-16 mark: run iconv -f UTF-16 -t UTF-8{} > COPY, and replace "
                  "its content with that of COPY",
                  path.empty() ? "" : fmt::format(" '{}'", path)));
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
