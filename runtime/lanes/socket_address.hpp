// The address of a socket in the form that system calls take: IPv4, IPv6 or Unix.
#pragma once

#include <cstdint>
#include <string_view>
#include <sys/socket.h>

namespace gossamer {

struct socket_address {
  sockaddr_storage storage{};
  socklen_t size = 0;
  [[nodiscard]] const sockaddr* get() const { return reinterpret_cast<const sockaddr*>(&storage); }
  [[nodiscard]] sockaddr* get() { return reinterpret_cast<sockaddr*>(&storage); }
  [[nodiscard]] int family() const { return storage.ss_family; }
  /// Sets the port of an IPv4 or IPv6 address. Does nothing for a Unix socket.
  void set_port(std::uint16_t port);
  /// Returns the address of a Unix socket without a file. It keeps 107 bytes of the name.
  [[nodiscard]] static socket_address abstract(std::string_view name);
};

}  // namespace gossamer
