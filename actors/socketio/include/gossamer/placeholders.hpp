// Finds `{"_placeholder":true,"num":i}` in JSON text.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::socketio {

struct placeholder {
  std::size_t begin = 0;  // of the object's text
  std::size_t end = 0;
  std::optional<std::size_t> num;  // none if it is no non-negative integer
};

/// The placeholders in `text`, valid JSON values separated by commas, in order. As in Node an
/// object counts by its members (the last of each name), whatever else it holds; what a placeholder
/// holds is not looked at. Marked names (json_marks.hpp) make no placeholder.
[[nodiscard]] std::vector<placeholder> find_placeholders(std::string_view text);

/// Do all placeholders name one of `attachment_count` attachments?
[[nodiscard]] bool placeholders_in_range(std::string_view text, std::size_t attachment_count);

/// Can clients of the default parser read `text` beside so many attachments? They know no marks,
/// and their format has no escape. So a binary packet must not hold another object that they take
/// for a placeholder, nor the key `hasOwnProperty`, which socket.io-parser 4.0 calls.
[[nodiscard]] bool fits_default_parser(std::string_view text, std::size_t attachment_count);

/// Appends `text` with marks on whatever would count as a placeholder. It may be any part of a
/// JSON text that begins and ends outside of strings.
void append_without_placeholders(std::string& output, std::string_view text);

}  // namespace gossamer::socketio
