// The Engine.IO parameters of a request, and the checks on them.
//
// The checks have the order of the reference implementation (engine.io 6.6.13). The front, on the
// connection's lane, does those that need no session. The session's lane does the rest with
// `session::refuses`.
#pragma once

#include "gateway/engineio/errc.hpp"
#include "gateway/engineio/options.hpp"
#include "gossamer/ids.hpp"

#include <gossamer/session.hpp>
#include <optional>
#include <string_view>

namespace gossamer::engineio {

enum class http_method : std::uint8_t { get = 0, post = 1, other = 2 };

/// The parameters that matter. Cheap to copy, since they are sent to the session's lane.
struct request {
  http_method method = http_method::get;
  request_form form = request_form::http;
  std::optional<transport_name> transport;  // empty if missing or unknown
  int revision = 3;                         // 4 only for exactly EIO=4
  bool base64 = false;                      // `b64` has a value: the client takes no binary data
  bool jsonp = false;                       // `j` is present: answers are scripts
  bool has_sid = false;                     // an empty sid counts as none
  std::optional<session_id> sid;            // empty with has_sid: not a valid session id

  [[nodiscard]] bool upgrade() const { return form == request_form::upgrade; }
};

/// Reads the parameters of `target`. The last occurrence of each counts.
[[nodiscard]] request parse_request(http_method method, request_form form, std::string_view target);

/// False if `origin` has a control character other than tab (HTTP field-value, RFC 9110, 5.5).
[[nodiscard]] bool is_valid_origin(std::string_view origin);

/// The front's checks for every request; empty if it passes. For a handshake the application's
/// `allow_request` follows, then `refuses_revision`.
[[nodiscard]] std::optional<errc> refuses(const options& settings, const request& parameters,
                                          std::string_view origin);

/// The last check of a handshake, after `allow_request`.
[[nodiscard]] std::optional<errc> refuses_revision(const request& parameters,
                                                   bool allow_eio3 = false);

/// True if a handshake is that of python-engineio over polling. It fails on more than
/// `python_packets_max` packets in one answer, and does not reconnect after a close packet. Its
/// query identifies it, because its users can replace the User-Agent. Without a timestamp, that
/// header decides.
[[nodiscard]] bool is_python_client(const handshake_info& handshake);
inline constexpr std::size_t python_packets_max = 16;

}  // namespace gossamer::engineio
