#include "runtime/base/ip_range.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <charconv>
#include <string>

namespace gossamer {
namespace {

constexpr ip_bytes mapped_network{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
constexpr std::size_t mapped_prefix_bytes = 12;

/// Returns only the last 4 bytes of an IPv6-mapped address.
std::span<const std::uint8_t> unmapped(std::span<const std::uint8_t> ip) {
  const auto prefix = std::span(mapped_network).first(mapped_prefix_bytes);
  return ip.size() == 16 && std::ranges::equal(prefix, ip.first(prefix.size())) ? ip.last(4) : ip;
}

bool is_written_as_v6(std::string_view text) {
  return text.contains(':');
}

}  // namespace

std::optional<ip_bytes> parse_ip(std::string_view text) {
  if (text.contains('\0')) return std::nullopt;
  const bool is_v6 = is_written_as_v6(text);
  ip_bytes ip = mapped_network;
  std::uint8_t* const output = ip.data() + (is_v6 ? 0 : mapped_prefix_bytes);
  if (::inet_pton(is_v6 ? AF_INET6 : AF_INET, std::string(text).c_str(), output) != 1)
    return std::nullopt;
  return ip;
}

std::optional<ip_range> ip_range::parse(std::string_view text) {
  const std::size_t slash = text.find('/');
  const auto network = parse_ip(text.substr(0, slash));
  if (!network) return std::nullopt;
  if (slash == std::string_view::npos) return ip_range(*network, 0);
  unsigned prefix_bits = 0;
  const char* const end = text.data() + text.size();
  const auto [parsed_end, error] = std::from_chars(text.data() + slash + 1, end, prefix_bits);
  // The prefix of ::ffff:10.0.0.0/104 counts the 96 bits before the IPv4 address.
  const unsigned written_bits = is_written_as_v6(text) ? 128 : 32;
  if (error != std::errc() || parsed_end != end || prefix_bits > written_bits) return std::nullopt;
  const unsigned host_bits = written_bits - prefix_bits;
  if (host_bits > 8 * unmapped(*network).size()) return std::nullopt;
  return ip_range(*network, host_bits);
}

bool ip_range::has(std::span<const std::uint8_t> ip) const {
  const auto network = unmapped(network_);
  ip = unmapped(ip);
  if (ip.size() != network.size()) return false;
  const std::size_t prefix_bits = 8 * network.size() - host_bits_;
  const std::size_t whole_bytes = prefix_bits / 8;
  const std::size_t rest_bits = prefix_bits % 8;
  return std::ranges::equal(network.first(whole_bytes), ip.first(whole_bytes)) &&
         (rest_bits == 0 || (network[whole_bytes] ^ ip[whole_bytes]) >> (8 - rest_bits) == 0);
}

}  // namespace gossamer
