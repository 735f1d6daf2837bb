// Finds the placeholders in JSON text. A placeholder, `{"_placeholder":true,"num":i}`, stands for
// the binary attachment i of a packet.
//
// A mark is a pair of tabs after the name `_placeholder`. It says that the object is ordinary data.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::socketio {

struct placeholder {
  std::size_t begin = 0;  // The offset of the object's opening brace.
  std::size_t end = 0;
  std::optional<std::size_t> num;  // Empty unless the member `num` is a non-negative integer.
};

/// Returns the placeholders of `text` in order. `text` is valid JSON values separated by commas. As
/// in Node, only an object's last members named `_placeholder` and `num` decide, and its other
/// content is ignored. A marked name (json_marks.hpp) makes no placeholder.
[[nodiscard]] std::vector<placeholder> find_placeholders(std::string_view text);

/// True if every placeholder in `text` has a number below `attachment_count`.
[[nodiscard]] bool placeholders_in_range(std::string_view text, std::size_t attachment_count);

/// True if clients of the default parser can read `text` with this number of attachments. They know
/// no marks, and their format has no escape. So a binary packet must not hold another object that
/// they take for a placeholder, nor the key `hasOwnProperty`, which socket.io-parser 4.0 calls.
[[nodiscard]] bool fits_default_parser(std::string_view text, std::size_t attachment_count);

/// Appends `text`, and marks each name `_placeholder` so that its object counts as ordinary data.
/// `text` may be any part of a JSON text that begins and ends outside of strings.
void append_without_placeholders(std::string& output, std::string_view text);

}  // namespace gossamer::socketio
