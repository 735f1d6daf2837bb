// The server's control frames (RFC 6455, 5.5): unmasked and unfragmented.
//
// They have `frame_kind::raw`, so their bytes are sent as they are. Data frames are made by
// shared_frame::make(frame_kind::text | binary, ...).
#pragma once

#include "gateway/websocket/close_code.hpp"
#include "gossamer/shared_frame.hpp"

#include <string_view>

namespace gossamer::websocket {

/// Makes a close frame. It has no payload if `code` may not be sent, such as `no_status`.
/// Limits: a reason over 123 bytes is cut between two code points.
[[nodiscard]] shared_frame close_frame(close_code code, std::string_view reason = {});

/// Limits: `payload` has at most 125 bytes.
[[nodiscard]] shared_frame ping_frame(std::string_view payload = {});
[[nodiscard]] shared_frame pong_frame(std::string_view payload);

}  // namespace gossamer::websocket
