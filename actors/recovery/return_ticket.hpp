// Reads the *ticket* that a client presents in CONNECT to get its session back: the session's
// private id (`pid`), and the offset of the last event that the client has. Pure.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::detail {

/// Identifies a stored event. The client gets it as the event's last argument, and sends it back
/// when it returns. It is below 2^63.
using recovery_offset = std::uint64_t;
inline constexpr recovery_offset no_offset = 0;
[[nodiscard]] std::string to_text(recovery_offset offset);
/// Parses an offset. Returns no value for a text that `to_text` does not make.
[[nodiscard]] std::optional<recovery_offset> offset_of(std::string_view text);

struct return_ticket {
  session_id pid;
  recovery_offset offset = no_offset;
  time_point presented_at{};  // The start of the client's attempt; empty if that is unknown.
};

struct presented_ticket {
  std::optional<session_id> pid;
  /// A text that is no offset of gossamer, such as that of a Node server, becomes a hash that no
  /// event has.
  recovery_offset offset = no_offset;
};
/// Reads `{"pid":"...","offset":"..."}` from the auth of a CONNECT, which is empty or valid JSON of
/// any size.
[[nodiscard]] presented_ticket ticket_of(std::string_view auth_json);

}  // namespace gossamer::detail
