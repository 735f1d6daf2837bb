// Numbers with units, as in options: `20s`, `1.5h`, `64MiB`. A bare number counts the smallest
// unit.
//
// Pure. Errors: the result is empty for another text, an overflow, or a part of the smallest unit.
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

namespace gossamer {

/// The units are ms, s, m or min, h and d.
[[nodiscard]] std::optional<std::int64_t> read_milliseconds(std::string_view text);
/// The units are B, KiB to TiB by 1024, and kB or KB to TB by 1000.
[[nodiscard]] std::optional<std::int64_t> read_byte_count(std::string_view text);
/// It takes no unit.
[[nodiscard]] std::optional<std::int64_t> read_plain_count(std::string_view text);

}  // namespace gossamer
