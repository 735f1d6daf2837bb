// The server's side of the opening handshake (RFC 6455, 4.2).
//
// Pure: the HTTP layer parses the request, checks `Host` and passes the fields. The server accepts
// the first subprotocol that a client offers, whatever it is: browsers fail the connection if the
// answer names none. Extensions are in extensions.hpp.
#pragma once

#include "gateway/websocket/errc.hpp"
#include "gossamer/result.hpp"
#include "gossamer/shared_frame.hpp"

#include <string>
#include <string_view>

namespace gossamer::websocket {

/// The relevant fields of a request. Repeated fields are joined with ", "; a missing field is
/// empty.
struct upgrade_request {
  std::string_view method;
  std::string_view connection;
  std::string_view upgrade;
  std::string_view key;      // The field Sec-WebSocket-Key.
  std::string_view version;  // The field Sec-WebSocket-Version.
};

/// True if `Upgrade` names WebSocket. Such a request is never served as a plain HTTP request.
[[nodiscard]] bool wants_websocket(std::string_view upgrade);

/// Checks the method and the fields of an upgrade.
/// Errors: bad_method, no_upgrade, bad_version, bad_key; http_status_for gives the answer.
[[nodiscard]] result<void> check_upgrade(const upgrade_request& request);

/// Returns the first item of Sec-WebSocket-Protocol, as a view of `offers`.
/// Errors: errc::bad_protocols unless `offers` is a list of distinct tokens.
[[nodiscard]] result<std::string_view> first_protocol(std::string_view offers);

/// The value of Sec-WebSocket-Accept for a client's key.
[[nodiscard]] std::string accept_key(std::string_view key);

/// Makes the 101 response as raw bytes. `more_fields` are whole lines: "Set-Cookie: ...\r\n".
[[nodiscard]] shared_frame accept_response(std::string_view key, std::string_view more_fields = {});

}  // namespace gossamer::websocket
