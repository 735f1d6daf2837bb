// Checks the addresses in a node's options, so that a mistake fails at the start with a clear
// message.
#include "runtime/net/node_address.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/net/address_text.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::net {

using membership::address;

namespace {

constexpr std::size_t name_bytes_max = 253;  // The limit of RFC 1035, 2.3.4, for a name as text.

bool is_name(std::string_view text) {
  const auto fits = [](char c) { return is_alphanumeric(c) || c == '-' || c == '_' || c == '.'; };
  // An incomplete address such as `127.1` is probably a mistake.
  return text.size() <= name_bytes_max && std::all_of(text.begin(), text.end(), fits) &&
         text.find_first_not_of("0123456789.") != std::string_view::npos;
}

struct parts {
  std::string_view host;
  std::optional<std::string_view> port;
  bool is_ipv6 = false;  // True if the host is valid only as an IPv6 address.
};

parts split(std::string_view text) {
  const std::size_t colon = text.find(':');
  if (!text.starts_with('[')) {
    if (colon == std::string_view::npos) return {text, std::nullopt, /*is_ipv6=*/false};
    if (text.find(':', colon + 1) != std::string_view::npos)
      return {text, std::nullopt, /*is_ipv6=*/true};
    return {text.substr(0, colon), text.substr(colon + 1), /*is_ipv6=*/false};
  }
  const std::size_t end = text.find(']');
  if (end == std::string_view::npos) return {"", std::nullopt, /*is_ipv6=*/true};
  const std::string_view host = text.substr(1, end - 1);
  const std::string_view rest = text.substr(end + 1);
  if (rest.empty()) return {host, std::nullopt, /*is_ipv6=*/true};
  return {rest[0] == ':' ? host : "", rest.substr(1), /*is_ipv6=*/true};
}

}  // namespace

void throw_exception_from_error(const setup_error& error, const boost::source_location&) {
  throw std::invalid_argument(error.text);
}

address_kind kind_of(const address& endpoint) {
  const auto& ip = endpoint.ip;
  if (endpoint.is_v4()) {
    const bool broadcast = ip[12] == 255 && ip[13] == 255 && ip[14] == 255 && ip[15] == 255;
    if (endpoint.ip == address::v4(0, 0).ip) return address_kind::unspecified;
    if (ip[12] == 127) return address_kind::loopback;
    if (ip[12] == 169 && ip[13] == 254) return address_kind::link_local;  // RFC 3927
    return (ip[12] & 0xf0U) == 0xe0 || broadcast ? address_kind::group : address_kind::host;
  }
  if (ip == address{}.ip) return address_kind::unspecified;
  if (ip == address{{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}}.ip) {
    return address_kind::loopback;
  }
  if (ip[0] == 0xfe && (ip[1] & 0xc0U) == 0x80) return address_kind::link_local;  // RFC 4291, 2.5.6
  return ip[0] == 0xff ? address_kind::group : address_kind::host;
}

checked<host_and_port> parse_host_and_port(std::string_view text, std::uint16_t port) {
  const parts pieces = split(text);
  const auto port_number = pieces.port ? number_in<std::uint16_t>(*pieces.port) : port;
  host_and_port parsed{std::string(pieces.host), port_number.value_or(0), std::nullopt};
  parsed.endpoint =
      pieces.is_ipv6 ? ipv6_in(parsed.host, parsed.port) : ipv4_in(parsed.host, parsed.port);
  if (!port_number || (!parsed.endpoint && (pieces.is_ipv6 || !is_name(parsed.host)))) {
    return setup_error{fmt::format(
        "\"{}\" must be an IP address or a name, with or without a port up to 65535, as "
        "10.0.0.1:7946, [fd00::1]:7946 or node-1",
        text)};
  }
  if (parsed.endpoint && kind_of(*parsed.endpoint) == address_kind::link_local &&
      !parsed.endpoint->is_v4()) {
    return setup_error{fmt::format(
        "\"{}\" must not be a link-local IPv6 address, because those are valid on one interface "
        "only",
        text)};
  }
  return parsed;
}

}  // namespace gossamer::net
