// Why a session ended, for logs and counters. Applications get the coarser `disconnect_reason`.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::engineio {

enum class close_cause : std::uint8_t {
  none = 0,          // The session has not closed.
  client_closed,     // The client sent the close packet `1`.
  websocket_closed,  // The WebSocket connection ended.
  websocket_error,   // The client broke RFC 6455, or a message was too big.
  poll_aborted,      // The client aborted the waiting GET.
  poll_overlap,      // A second GET arrived while the first was waiting.
  post_overlap,      // A second POST arrived while the first was being read.
  post_aborted,
  bad_content,      // A POST had the type application/octet-stream in revision 4.
  wrong_heartbeat,  // A client of revision 4 sent a ping, or a client of revision 3 a pong.
  bad_packet,
  ping_timeout,
  slow_client,    // More bytes waited for the client than its budget allows.
  application,    // The application closed the session.
  shutting_down,  // The server is shutting down.
};
inline constexpr std::size_t close_cause_count = 15;

[[nodiscard]] constexpr std::string_view text(close_cause cause) {
  switch (cause) {
    case close_cause::client_closed: return "client_closed";
    case close_cause::websocket_closed: return "websocket_closed";
    case close_cause::websocket_error: return "websocket_error";
    case close_cause::poll_aborted: return "poll_aborted";
    case close_cause::poll_overlap: return "poll_overlap";
    case close_cause::post_overlap: return "post_overlap";
    case close_cause::post_aborted: return "post_aborted";
    case close_cause::bad_content: return "bad_content";
    case close_cause::wrong_heartbeat: return "wrong_heartbeat";
    case close_cause::bad_packet: return "bad_packet";
    case close_cause::ping_timeout: return "ping_timeout";
    case close_cause::slow_client: return "slow_client";
    case close_cause::application: return "application";
    case close_cause::shutting_down: return "shutting_down";
    case close_cause::none: break;
  }
  return "none";
}

}  // namespace gossamer::engineio
