#include "runtime/lanes/socket_address.hpp"

#include <cstddef>
#include <cstring>
#include <netinet/in.h>
#include <sys/un.h>

namespace gossamer {

void socket_address::set_port(std::uint16_t port) {
  // IPv4 and IPv6 addresses have the port at the same offset.
  static_assert(offsetof(sockaddr_in, sin_port) == offsetof(sockaddr_in6, sin6_port));
  if (family() == AF_UNIX) return;
  const std::uint16_t wire = htons(port);
  std::memcpy(reinterpret_cast<char*>(&storage) + offsetof(sockaddr_in, sin_port), &wire,
              sizeof wire);
}

socket_address socket_address::abstract(std::string_view name) {
  socket_address address;
  auto& local = reinterpret_cast<sockaddr_un&>(address.storage);
  local.sun_family = AF_UNIX;
  const std::size_t name_bytes = name.copy(local.sun_path + 1, sizeof local.sun_path - 1);
  address.size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + 1 + name_bytes);
  return address;
}

}  // namespace gossamer
