// Converts socket addresses to the compact form that each connection stores, and that form to text.
#include "gossamer/http/peer_address.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cstring>
#include <netinet/in.h>
#include <sys/socket.h>

namespace gossamer::http {

peer_address peer_address::from(const sockaddr* address, std::size_t size) {
  if (address == nullptr || size < sizeof(sa_family_t)) return {};
  if (address->sa_family == AF_INET && size >= sizeof(sockaddr_in)) {
    sockaddr_in v4;
    std::memcpy(&v4, address, sizeof v4);
    return from({reinterpret_cast<const std::uint8_t*>(&v4.sin_addr), 4}, ntohs(v4.sin_port));
  }
  if (address->sa_family != AF_INET6 || size < sizeof(sockaddr_in6)) return {};
  sockaddr_in6 v6;
  std::memcpy(&v6, address, sizeof v6);
  return from(v6.sin6_addr.s6_addr, ntohs(v6.sin6_port));
}

peer_address peer_address::from(std::span<const std::uint8_t> address, std::uint16_t port) {
  constexpr std::array<std::uint8_t, 12> mapped_prefix{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff};
  peer_address peer;
  if (address.size() != 4 && address.size() != 16) return peer;
  // On an IPv6 socket, an IPv4 client appears as `::ffff:a.b.c.d`. It is stored as plain IPv4.
  if (address.size() == 16 &&
      std::equal(mapped_prefix.begin(), mapped_prefix.end(), address.begin())) {
    address = address.last(4);
  }
  std::copy(address.begin(), address.end(), peer.address_.begin());
  peer.port_ = port;
  peer.length_ = static_cast<std::uint8_t>(address.size());
  return peer;
}

std::string peer_address::ip() const {
  if (length_ == 0) return {};
  char text[INET6_ADDRSTRLEN] = {};
  const int family = length_ == 4 ? AF_INET : AF_INET6;
  return ::inet_ntop(family, address_.data(), text, sizeof text) == nullptr ? "" : text;
}

}  // namespace gossamer::http
