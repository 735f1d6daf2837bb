// Parses the parts of a network address: numbers, IPv4 addresses and IPv6 addresses.
//
// Pure. Each function reads the whole text or nothing.
#pragma once

#include "runtime/membership/address.hpp"

#include <arpa/inet.h>
#include <charconv>
#include <cstdint>
#include <netinet/in.h>
#include <optional>
#include <string>
#include <string_view>
#include <system_error>

namespace gossamer::net {

/// Parses a decimal number that fits into `T`.
template <class T>
[[nodiscard]] std::optional<T> number_in(std::string_view text) {
  T value = 0;
  const char* const end = text.data() + text.size();
  const auto [stopped, error] = std::from_chars(text.data(), end, value);
  if (error != std::errc() || stopped != end) return std::nullopt;
  return value;
}

/// Parses an address such as `10.0.0.1`.
[[nodiscard]] inline std::optional<membership::address> ipv4_in(const std::string& text,
                                                                std::uint16_t port) {
  in_addr parsed{};
  if (::inet_pton(AF_INET, text.c_str(), &parsed) != 1) return std::nullopt;
  return membership::address::v4(ntohl(parsed.s_addr), port);
}

/// Parses an address such as `fd00::1`, without brackets.
[[nodiscard]] inline std::optional<membership::address> ipv6_in(const std::string& text,
                                                                std::uint16_t port) {
  membership::address parsed{{}, port};
  if (::inet_pton(AF_INET6, text.c_str(), parsed.ip.data()) != 1) return std::nullopt;
  return parsed;
}

}  // namespace gossamer::net
