// A parsed HTTP request, as handlers and middleware get it.
#pragma once

#include "gossamer/http/header_fields.hpp"
#include "gossamer/http/peer_address.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

enum class method : std::uint8_t { get, head, post, put, patch, delete_, options, other };
[[nodiscard]] std::string_view text(method value);
[[nodiscard]] method method_from(std::string_view name);

/// A request as plain data. The parser has checked that its fields contain no control characters.
struct request {
  http::method method = method::get;
  bool http_1_0 = false;
  bool keep_alive = true;
  bool secure = false;            // The client uses TLS, to this server or to a trusted proxy.
  bool expects_continue = false;  // The request has `Expect: 100-continue`.
  bool chunked = false;           // The body is sent in chunked transfer coding.
  std::uint64_t content_length = 0;
  peer_address peer;   // Behind a trusted proxy, this is the client that the proxy names.
  std::string target;  // The path and the query, as they were sent.
  header_fields headers;
  std::string body;

  /// Returns the target up to the `?`, not percent-decoded. The scheme and authority of an absolute
  /// target (RFC 9112, 3.2.2) are left out.
  [[nodiscard]] std::string_view path() const;
  /// Returns the part of the target that follows the `?`.
  [[nodiscard]] std::string_view query() const;
  [[nodiscard]] std::optional<std::string_view> header(std::string_view name) const {
    return headers.find(name);
  }
  /// True for a GET with `Connection: Upgrade` and `Upgrade: websocket` (RFC 6455, 4.2.1). HTTP/1.0
  /// is accepted as in Node, because nginx uses it without `proxy_http_version 1.1`.
  [[nodiscard]] bool is_websocket_upgrade() const;
  /// True for `Connection: Upgrade` with any `Upgrade`.
  [[nodiscard]] bool is_upgrade() const;
};

}  // namespace gossamer::http
