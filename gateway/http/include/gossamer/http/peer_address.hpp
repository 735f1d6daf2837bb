// The address from which a client connects. It takes only 20 bytes, since each connection has one.
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <span>
#include <string>

struct sockaddr;

namespace gossamer::http {

/// An IPv4 or IPv6 address with its port. Empty for a Unix socket.
class peer_address {
 public:
  peer_address() = default;
  /// Converts the result of accept() or getpeername().
  [[nodiscard]] static peer_address from(const sockaddr* address, std::size_t size);
  /// Converts 4 or 16 bytes in network order. The result is empty for other sizes.
  [[nodiscard]] static peer_address from(std::span<const std::uint8_t> address, std::uint16_t port);

  /// Returns the address as text, such as `127.0.0.1` or `2001:db8::1`. An IPv4 address never has
  /// the form `::ffff:...`.
  [[nodiscard]] std::string ip() const;
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// Returns 4 or 16 bytes in network order, or no bytes for an empty address.
  [[nodiscard]] std::span<const std::uint8_t> bytes() const { return {address_.data(), length_}; }
  friend bool operator==(const peer_address&, const peer_address&) = default;

 private:
  std::array<std::uint8_t, 16> address_{};
  std::uint16_t port_ = 0;
  std::uint8_t length_ = 0;  // The number of bytes used in `address_`: 0, 4 or 16.
};

}  // namespace gossamer::http
