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
  // These errors refuse a request. Their Engine.IO code is 3, unless another code is given.
  unknown_transport = 1,      // The code is 0.
  unknown_sid,                // The code is 1.
  bad_handshake_method,       // The code is 2.
  invalid_origin,             // The Origin field contains a control character.
  transport_mismatch,         // The session uses another transport.
  transport_handshake_error,  // The request has transport=websocket, but is no upgrade.
  id_generation_error,        // The id from the application is invalid or in use.
  middleware_failure,
  protocol_mismatch,    // The request and its session have different Engine.IO revisions.
  forbidden,            // The code is 4.
  unsupported_version,  // The code is 5.
  // These errors concern the data of an open session.
  bad_packet,
  bad_base64,
};

[[nodiscard]] error_code make_error_code(errc error) noexcept;

/// The form of a request: plain HTTP or a WebSocket upgrade. Nodes exchange these numbers.
enum class request_form : std::uint8_t { http = 0, upgrade = 1 };

/// The whole answer to a refused request.
struct refusal {
  unsigned status = 400;
  int code = 3;              // Engine.IO's error code
  std::string_view message;  // The protocol's text for the code, such as `Bad request`.
  std::string_view context;  // The reason for logs, such as `TRANSPORT_MISMATCH`.
  std::string_view content_type;
  std::string body;
};

/// The answer to a request refused with `error`. For code 4 a non-empty `message` replaces the
/// protocol's text; it may contain any bytes.
[[nodiscard]] refusal refuse(errc error, request_form form, std::string_view message = {});

/// Returns `text` as a JSON string with quotes. Invalid UTF-8 becomes U+FFFD.
[[nodiscard]] std::string json_string(std::string_view text);

}  // namespace gossamer::engineio

template <>
struct boost::system::is_error_code_enum<gossamer::engineio::errc> : std::true_type {};
