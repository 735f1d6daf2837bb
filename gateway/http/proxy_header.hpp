// Parses the header of HAProxy's PROXY protocol, in which a proxy names the real client of a
// connection. Version 1 is text, and version 2 is binary.
//
// Pure.
// Limits: 107 bytes in version 1; `proxy_header_bytes_max` in version 2. A checksum in version 2
// is not verified.
#pragma once

#include "gossamer/http/peer_address.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace gossamer::http {

inline constexpr std::size_t proxy_header_bytes_max = 8192;

struct proxy_header {
  enum class state : std::uint8_t { incomplete, invalid, complete } status = state::invalid;
  std::size_t size = 0;
  /// Empty for the proxy's own connections, and for clients without an IP address.
  std::optional<peer_address> client{};
  bool secure = false;  // The client uses TLS to the proxy.
};

/// Parses the header in the first `bytes` of a connection. More bytes may follow the header.
[[nodiscard]] proxy_header read_proxy_header(std::string_view bytes);

}  // namespace gossamer::http
