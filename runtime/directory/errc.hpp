// Errors of frames from other nodes, and of calls.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::directory {

enum class errc {
  malformed = 1,  // The frame ends early, or a field exceeds its limit.
  too_large,      // The frame has more bytes than `frame_bytes_max`.
  wrong_version,  // This node does not read the frame's version.
  unknown_type,   // The message is from a later version, and must be skipped.
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::directory

template <>
struct boost::system::is_error_code_enum<gossamer::directory::errc> : std::true_type {};
