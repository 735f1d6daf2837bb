// Encodes and decodes the directory's messages. One frame is one message.
//
// The decoder ignores bytes after the known fields, so that later versions can add fields at the
// end.
// Limits: `frame_bytes_max`; every count is checked before anything is allocated for it.
// Errors: `errc::malformed`, `too_large`, `wrong_version`, `unknown_type`.
#pragma once

#include "runtime/directory/errc.hpp"
#include "runtime/directory/message.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::directory {

inline constexpr std::size_t frame_bytes_max = 65'536;
inline constexpr std::size_t update_ops_max = 4096;
/// The versions that this build reads. It writes the newest.
inline constexpr std::uint8_t version_min = 1;
inline constexpr std::uint8_t version_max = 1;

[[nodiscard]] std::string encode(const message& content);
[[nodiscard]] result<message> decode(std::string_view frame);

/// Returns the size of one change in a section, which is needed to fill a part up to its limit.
[[nodiscard]] std::size_t encoded_bytes(const op& change, std::uint32_t bucket);

}  // namespace gossamer::directory
