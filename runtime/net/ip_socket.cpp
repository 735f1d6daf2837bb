// The system calls that open and bind a node's sockets, for IPv4 and IPv6 alike, and that find the
// machine's own addresses.
#include "runtime/net/ip_socket.hpp"

#include "runtime/net/node_address.hpp"

#include <algorithm>
#include <cerrno>
#include <cstddef>
#include <cstring>
#include <ifaddrs.h>
#include <linux/in6.h>
#include <memory>
#include <net/if.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace gossamer::net {
namespace {

template <class Address>
socket_address stored(const Address& endpoint) {
  socket_address converted;
  std::memcpy(&converted.storage, &endpoint, sizeof endpoint);
  converted.size = sizeof endpoint;
  return converted;
}

result<unique_fd> bound(protocol transport, int family, const membership::address& endpoint) {
  auto fd = open_socket(transport, family);
  if (!fd) return fd;
  const int enabled = 1;
  const int disabled = 0;
  // SO_REUSEADDR lets a node that restarts listen at once. For UDP it would let two processes share
  // a port.
  if (transport == protocol::tcp)
    ::setsockopt(fd->get(), SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  if (family == AF_INET6)
    ::setsockopt(fd->get(), IPPROTO_IPV6, IPV6_V6ONLY, &disabled, sizeof disabled);
  const socket_address local = to_socket_address(endpoint, family);
  if (::bind(fd->get(), local.get(), local.size) != 0) return last_error();
  return fd;
}

// True if the error means that the machine has no address of the socket's family.
bool is_missing(const error_code& error) {
  return error.value() == EAFNOSUPPORT || error.value() == EADDRNOTAVAIL;
}

/// Makes a UDP socket choose its route, which sends no packet. Port 9 is `discard`.
bool find_route(const unique_fd& socket, const membership::address& destination) {
  const socket_address remote = to_socket_address({destination.ip, 9}, family_of(destination));
  return ::connect(socket.get(), remote.get(), remote.size) == 0;
}

/// Adds the address from which the machine sends to `destination`, if it has a route.
void add_source(std::vector<membership::address>& sources, const membership::address& destination) {
  const auto socket = open_socket(protocol::udp, family_of(destination));
  if (!socket) return;
  // The kernel should choose a stable address, not a temporary one that expires (RFC 4941).
  const int preferred = IPV6_PREFER_SRC_PUBLIC;
  ::setsockopt(socket->get(), IPPROTO_IPV6, IPV6_ADDR_PREFERENCES, &preferred, sizeof preferred);
  if (!find_route(*socket, destination)) return;
  if (auto local = address_of(*socket)) sources.push_back({local->ip, 0});
}

std::vector<machine_addresses::assignment> interface_addresses() {
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return {};
  const std::unique_ptr<ifaddrs, void (*)(ifaddrs*)> list(first, ::freeifaddrs);
  std::vector<machine_addresses::assignment> assignments;
  for (const ifaddrs* entry = first; entry != nullptr; entry = entry->ifa_next) {
    const int family = entry->ifa_addr == nullptr ? AF_UNSPEC : entry->ifa_addr->sa_family;
    if ((family != AF_INET && family != AF_INET6) || (entry->ifa_flags & IFF_UP) == 0) continue;
    socket_address ip;
    ip.size = family == AF_INET ? sizeof(sockaddr_in) : sizeof(sockaddr_in6);
    std::memcpy(&ip.storage, entry->ifa_addr, ip.size);
    assignments.push_back({entry->ifa_name, to_address(ip)});
  }
  return assignments;
}

}  // namespace

int family_of(const membership::address& endpoint) {
  return endpoint.is_v4() ? AF_INET : AF_INET6;
}

socket_address to_socket_address(const membership::address& endpoint, int family) {
  if (endpoint.is_v4() && family == AF_INET) {
    sockaddr_in v4{};
    v4.sin_family = AF_INET;
    v4.sin_port = htons(endpoint.port);
    std::memcpy(&v4.sin_addr, endpoint.ip.data() + 12, 4);
    return stored(v4);
  }
  sockaddr_in6 v6{};
  v6.sin6_family = AF_INET6;
  v6.sin6_port = htons(endpoint.port);
  std::memcpy(&v6.sin6_addr, endpoint.ip.data(), endpoint.ip.size());
  return stored(v6);
}

membership::address to_address(const socket_address& endpoint) {
  if (endpoint.family() == AF_INET) {
    sockaddr_in v4{};
    std::memcpy(&v4, &endpoint.storage, sizeof v4);
    return membership::address::v4(ntohl(v4.sin_addr.s_addr), ntohs(v4.sin_port));
  }
  membership::address converted;
  if (endpoint.family() != AF_INET6) return converted;
  sockaddr_in6 v6{};
  std::memcpy(&v6, &endpoint.storage, sizeof v6);
  std::copy_n(v6.sin6_addr.s6_addr, converted.ip.size(), converted.ip.begin());
  converted.port = ntohs(v6.sin6_port);
  return converted;
}

result<unique_fd> open_socket(protocol transport, int family) {
  const int type = transport == protocol::udp ? SOCK_DGRAM : SOCK_STREAM;
  unique_fd fd(::socket(family, type | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd) return last_error();
  return fd;
}

result<unique_fd> open_bound_socket(protocol transport, const membership::address& endpoint) {
  auto fd = bound(transport, family_of(endpoint), endpoint);
  const bool replaceable = !endpoint.is_v4() && kind_of(endpoint) == address_kind::unspecified;
  if (fd || !replaceable || !is_missing(fd.error())) return fd;
  return bound(transport, AF_INET, membership::address::v4(INADDR_ANY, endpoint.port));
}

result<membership::address> address_of(const unique_fd& socket) {
  socket_address local;
  local.size = sizeof local.storage;
  if (::getsockname(socket.get(), local.get(), &local.size) != 0) return last_error();
  return to_address(local);
}

bool is_own_address(const membership::address& endpoint) {
  const auto socket = bound(protocol::udp, family_of(endpoint), {endpoint.ip, 0});
  // With the setting ip_nonlocal_bind, only the search for a route notices a foreign address.
  return socket ? find_route(*socket, endpoint) : !is_missing(socket.error());
}

machine_addresses survey_machine(std::span<const membership::address> seeds) {
  constexpr std::size_t routes_max = 64;
  machine_addresses machine{.interfaces = interface_addresses()};
  // These destinations are reserved for documentation (RFC 5737, RFC 3849).
  membership::address elsewhere{{0x20, 0x01, 0x0d, 0xb8}};
  elsewhere.ip.back() = 1;
  add_source(machine.on_default_routes, membership::address::v4(0xcb007101, 0));
  add_source(machine.on_default_routes, elsewhere);
  for (const auto& seed : seeds.first(std::min(seeds.size(), routes_max))) {
    if (is_own_address(seed)) {
      machine.among_seeds.push_back({seed.ip, 0});
    } else {
      add_source(machine.toward_seeds, seed);
    }
  }
  return machine;
}

}  // namespace gossamer::net
