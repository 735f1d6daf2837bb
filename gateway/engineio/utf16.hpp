// Measures UTF-8 text in UTF-16 code units, as JavaScript does. The payloads of Engine.IO revision
// 3 give their lengths in these units.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>

namespace gossamer::engineio {

/// The number of UTF-16 code units in `text`, which must be valid UTF-8.
[[nodiscard]] std::size_t utf16_size(std::string_view text);

/// The size in bytes of the first `units` UTF-16 code units of `text`, which must be valid UTF-8.
/// Empty if the text is shorter, or if the end would split a character of two units.
[[nodiscard]] std::optional<std::size_t> utf16_prefix(std::string_view text, std::size_t units);

}  // namespace gossamer::engineio
