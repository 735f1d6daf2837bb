// An HTTP request.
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

/// Plain data. The parser has checked that fields contain no control characters.
struct request {
  http::method method = method::get;
  bool http_1_0 = false;
  bool keep_alive = true;
  bool secure = false;            // came over TLS, here or at a trusted proxy
  bool expects_continue = false;  // `Expect: 100-continue`
  bool chunked = false;           // framing, used by the reader
  std::uint64_t content_length = 0;
  peer_address peer;   // behind a trusted proxy: the client that it names
  std::string target;  // as sent: path and query
  header_fields headers;
  std::string body;

  /// The target up to the `?`, not percent-decoded. Without the scheme and authority of an absolute
  /// target (RFC 9112, 3.2.2).
  [[nodiscard]] std::string_view path() const;
  /// The target after the `?`, without it.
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
