// Evens out the ways in which editors and shells save text: the UTF-8 mark, line ends and blanks.
//
// Pure.
#pragma once

#include <expected>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer {

/// Returns the text without the byte order mark of UTF-8 with which it may begin.
[[nodiscard]] constexpr std::string_view without_utf8_mark(std::string_view text) {
  constexpr std::string_view mark = "\xef\xbb\xbf";
  return text.starts_with(mark) ? text.substr(mark.size()) : text;
}

/// Returns a file's content without a UTF-8 mark. All other bytes stay as they are. `path` is empty
/// for content that comes from no file.
/// Errors: the content begins with a UTF-16 mark. The error has the remedy, and follows a name.
[[nodiscard]] std::expected<std::string_view, std::string> plain_text(std::string_view content,
                                                                      std::string_view path = {});

/// Returns the text once with LF and once with CRLF line ends, but leaves out a variant that equals
/// `text`.
[[nodiscard]] std::vector<std::string> with_other_line_ends(std::string_view text);

/// Returns the text without white space and line ends at either end.
[[nodiscard]] constexpr std::string_view stripped(std::string_view text) {
  constexpr std::string_view blanks = " \t\r\n";
  const auto first = text.find_first_not_of(blanks);
  if (first == std::string_view::npos) return {};
  return text.substr(first, text.find_last_not_of(blanks) - first + 1);
}

}  // namespace gossamer
