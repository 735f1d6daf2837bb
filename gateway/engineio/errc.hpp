// The errors of requests and packets, and the answers that clients get.
//
// One table maps an error to the Engine.IO error code, the HTTP status and the body. An HTTP
// request gets JSON. A WebSocket upgrade gets 400, even for code 4, and the message as plain body.
#pragma once

#include "gossamer/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>
#include <type_traits>

namespace gossamer::engineio {

enum class errc : std::uint8_t {
  // Refused requests.
  unknown_transport = 1,      // code 0
  unknown_sid,                // code 1
  bad_handshake_method,       // code 2
  invalid_origin,             // code 3, like all up to protocol_mismatch
  transport_mismatch,         // the session uses another transport
  transport_handshake_error,  // transport=websocket without an upgrade
  id_generation_error,        // the application's id is invalid or in use
  middleware_failure,
  protocol_mismatch,    // not the session's revision
  forbidden,            // code 4
  unsupported_version,  // code 5
  // Data of a session.
  bad_packet,
  bad_base64,
};

[[nodiscard]] error_code make_error_code(errc error) noexcept;

/// The form of a request: plain HTTP or a WebSocket upgrade.
enum class request_form : std::uint8_t { http = 0, upgrade = 1 };

/// The whole answer to a refused request.
struct refusal {
  unsigned status = 400;
  int code = 3;                   // Engine.IO's error code
  std::string_view message;       // the protocol's text for the code: `Bad request`
  std::string_view context;       // the reason for logs: `TRANSPORT_MISMATCH`
  std::string_view content_type;  // header field Content-Type
  std::string body;
};

/// The answer to a request refused with `error`. For code 4 a non-empty `message` replaces the
/// protocol's text; it may contain any bytes.
[[nodiscard]] refusal refuse(errc error, request_form form, std::string_view message = {});

/// `text` as a JSON string with quotes; invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string json_string(std::string_view text);

}  // namespace gossamer::engineio

template <>
struct boost::system::is_error_code_enum<gossamer::engineio::errc> : std::true_type {};
