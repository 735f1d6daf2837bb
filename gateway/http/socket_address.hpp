// Converts the text of an address to a socket address for bind(), and back.
#pragma once

#include "gateway/http/options.hpp"
#include "gossamer/result.hpp"
#include "runtime/lanes/socket_address.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::http {

/// Returns all addresses that `text` stands for. `127.0.0.1`, `::1`, `[::1]` and `unix:/path` give
/// one address each, and a host name is looked up.
/// Errors: errc::bad_address, even for an unknown name.
[[nodiscard]] result<std::vector<socket_address>> addresses_of(const std::string& text,
                                                               std::uint16_t port);
/// Returns the address to use on a machine without IPv6: `0.0.0.0` for `::`, and nothing for other
/// addresses.
[[nodiscard]] std::optional<socket_address> without_ipv6(const socket_address& address);
/// Like addresses_of, for one address without brackets. Does not look up names.
/// Errors: errc::bad_address.
[[nodiscard]] result<socket_address> parse_address(const std::string& text, std::uint16_t port);
/// The address that a socket is bound to.
[[nodiscard]] endpoint bound_endpoint(int fd);

}  // namespace gossamer::http
