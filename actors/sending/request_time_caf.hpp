// Keeps the remaining time of a `gossamer::request` in its id, so that a supervisor can drop the
// request once nobody waits for it. The id passes through all nodes and actors, which need not
// know its form, and returns with the answer.
//
//     bit 59: 1      bits 32 to 58: the milliseconds      bits 0 to 31: the requester's number
//
// CAF's own ids count up from 1, and never reach bit 59.
//
// Pure.
// Limits: a time of 37 hours or more counts as unlimited.
#pragma once

#include "runtime/base/time.hpp"

#include <caf/message_id.hpp>

#include <algorithm>
#include <cstdint>
#include <optional>

namespace gossamer::detail::request_time {

inline constexpr std::uint64_t flag = std::uint64_t{1} << 59U;
inline constexpr unsigned number_bits = 32;
inline constexpr milliseconds unlimited{(flag >> number_bits) - 1};

/// Returns the part of the id by which the requester recognises the answer.
[[nodiscard]] inline std::uint32_t number_of(caf::message_id id) {
  return static_cast<std::uint32_t>(id.integer_value());
}

[[nodiscard]] inline caf::message_id with(caf::message_id id, milliseconds time_left) {
  const auto time = static_cast<std::uint64_t>(std::clamp(time_left, {}, unlimited).count());
  return caf::message_id((id.integer_value() & ~caf::message_id::request_id_mask) | flag |
                         time << number_bits | number_of(id));
}

/// Returns nothing for an unlimited time, and for all other messages than such requests.
[[nodiscard]] inline std::optional<milliseconds> in(caf::message_id id) {
  if (!id.is_request() || (id.integer_value() & flag) == 0) return std::nullopt;
  const milliseconds time_left((id.integer_value() & (flag - 1)) >> number_bits);
  return time_left == unlimited ? std::nullopt : std::optional(time_left);
}

}  // namespace gossamer::detail::request_time
