// Errors of frames from other nodes, and of calls.
#pragma once

#include "gossamer/result.hpp"

#include <boost/system/error_category.hpp>

#include <type_traits>

namespace gossamer::directory {

enum class errc {
  malformed = 1,  // ends early, or a field exceeds its limit
  too_large,      // more bytes than a frame may have
  wrong_version,  // a version that this node does not read
  unknown_type,   // a message of a later version; skip it
};

[[nodiscard]] const boost::system::error_category& category() noexcept;

[[nodiscard]] inline error_code make_error_code(errc error) noexcept {
  return {static_cast<int>(error), category()};
}

}  // namespace gossamer::directory

template <>
struct boost::system::is_error_code_enum<gossamer::directory::errc> : std::true_type {};
