// Where a client connects from, in 20 bytes.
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
  /// From the result of accept() or getpeername().
  [[nodiscard]] static peer_address from(const sockaddr* address, std::size_t size);
  /// From 4 or 16 bytes in network order; empty for other sizes.
  [[nodiscard]] static peer_address from(std::span<const std::uint8_t> address, std::uint16_t port);

  /// For example `127.0.0.1` or `2001:db8::1`. An IPv4 address never has the form `::ffff:...`.
  [[nodiscard]] std::string ip() const;
  [[nodiscard]] std::uint16_t port() const { return port_; }
  /// 4 or 16 bytes in network order, or none.
  [[nodiscard]] std::span<const std::uint8_t> bytes() const { return {address_.data(), length_}; }
  friend bool operator==(const peer_address&, const peer_address&) = default;

 private:
  std::array<std::uint8_t, 16> address_{};
  std::uint16_t port_ = 0;
  std::uint8_t length_ = 0;  // 0: none, 4, 16
};

}  // namespace gossamer::http
