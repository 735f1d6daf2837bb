#include "runtime/lanes/socket_address.hpp"

#include <cstddef>
#include <cstring>
#include <netinet/in.h>

namespace gossamer {

void socket_address::set_port(std::uint16_t port) {
  // IPv4 and IPv6 addresses have the port at the same offset.
  static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
  if (family() == AF_UNIX) return;
  const std::uint16_t wire = htons(port);
  std::memcpy(reinterpret_cast<char*>(&storage) + offsetof(sockaddr_in, sin_port), &wire,
              sizeof wire);
}

}  // namespace gossamer
