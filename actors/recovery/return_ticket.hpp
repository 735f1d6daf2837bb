// What a client presents in CONNECT to get its session back. Pure.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::detail {

/// The last argument of an event, which a returning client sends back. It is below 2^63.
using recovery_offset = std::uint64_t;
inline constexpr recovery_offset no_offset = 0;
[[nodiscard]] std::string to_text(recovery_offset offset);
/// Empty if `to_text` does not make this text.
[[nodiscard]] std::optional<recovery_offset> offset_of(std::string_view text);

struct return_ticket {
  session_id pid;
  recovery_offset offset = no_offset;
  time_point presented_at{};  // when its attempt began; empty if that is unknown
};

struct presented_ticket {
  std::optional<session_id> pid;
  /// A value that is no offset, such as one of another server, becomes a hash that no event has.
  recovery_offset offset = no_offset;
};
/// Reads `{"pid":"...","offset":"..."}` from the auth of a CONNECT, which is empty or valid JSON of
/// any size.
[[nodiscard]] presented_ticket ticket_of(std::string_view auth_json);

}  // namespace gossamer::detail
