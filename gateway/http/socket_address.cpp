// Resolves the address that a server should listen on: an IP address, a host name or `unix:/path`.
#include "gateway/http/socket_address.hpp"

#include "gateway/http/errc.hpp"
#include "gossamer/http/peer_address.hpp"

#include <algorithm>
#include <arpa/inet.h>
#include <cstddef>
#include <cstring>
#include <memory>
#include <netdb.h>
#include <netinet/in.h>
#include <string_view>
#include <sys/un.h>

namespace gossamer::http {
namespace {

constexpr std::string_view unix_prefix = "unix:";

// Copies an address of any family into a `socket_address`.
template <class Address>
socket_address stored(const Address& address, std::size_t size) {
  socket_address generic_address;
  std::memcpy(&generic_address.storage, &address, sizeof address);
  generic_address.size = static_cast<socklen_t>(size);
  return generic_address;
}

result<socket_address> unix_address(std::string_view path) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (path.empty() || path.size() >= sizeof address.sun_path) return errc::bad_address;
  std::memcpy(address.sun_path, path.data(), path.size());
  return stored(address, offsetof(sockaddr_un, sun_path) + path.size() + 1);
}

}  // namespace

result<std::vector<socket_address>> addresses_of(const std::string& text, std::uint16_t port) {
  const bool is_bracketed = text.starts_with('[') && text.ends_with(']');
  const std::string host = is_bracketed ? text.substr(1, text.size() - 2) : text;
  if (const auto literal = parse_address(host, port)) {
    if (is_bracketed && literal->family() != AF_INET6) return errc::bad_address;
    return std::vector{*literal};
  }
  // getaddrinfo would accept an incomplete address such as `127.1`, which is probably a mistake.
  const bool is_name = host.find_first_not_of("0123456789.") != std::string::npos;
  if (is_bracketed || !is_name || host.starts_with(unix_prefix)) return errc::bad_address;
  addrinfo hints{};
  hints.ai_socktype = SOCK_STREAM;
  addrinfo* first = nullptr;
  if (::getaddrinfo(host.c_str(), nullptr, &hints, &first) != 0) return errc::bad_address;
  const std::unique_ptr<addrinfo, decltype(&::freeaddrinfo)> list_owner(first, ::freeaddrinfo);
  std::vector<socket_address> addresses;
  for (const addrinfo* entry = first; entry != nullptr; entry = entry->ai_next) {
    socket_address address;
    std::memcpy(&address.storage, entry->ai_addr, entry->ai_addrlen);
    address.size = entry->ai_addrlen;
    address.set_port(port);
    const bool is_duplicate =
        std::any_of(addresses.begin(), addresses.end(), [&](const socket_address& other) {
          return std::memcmp(&other.storage, &address.storage, sizeof address.storage) == 0;
        });
    if (!is_duplicate) addresses.push_back(address);
  }
  if (addresses.empty()) return errc::bad_address;
  return addresses;
}

std::optional<socket_address> without_ipv6(const socket_address& address) {
  sockaddr_in6 v6{};
  std::memcpy(&v6, &address.storage, sizeof v6);
  if (address.family() != AF_INET6 || !IN6_IS_ADDR_UNSPECIFIED(&v6.sin6_addr)) return std::nullopt;
  sockaddr_in wildcard{};
  wildcard.sin_family = AF_INET;
  wildcard.sin_port = v6.sin6_port;
  return stored(wildcard, sizeof wildcard);
}

result<socket_address> parse_address(const std::string& text, std::uint16_t port) {
  if (text.starts_with(unix_prefix))
    return unix_address(std::string_view(text).substr(unix_prefix.size()));
  sockaddr_in v4{};
  if (::inet_pton(AF_INET, text.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(port);
    return stored(v4, sizeof v4);
  }
  sockaddr_in6 v6{};
  if (::inet_pton(AF_INET6, text.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(port);
    return stored(v6, sizeof v6);
  }
  return errc::bad_address;
}

endpoint bound_endpoint(int fd) {
  socket_address bound;
  bound.size = sizeof bound.storage;
  if (::getsockname(fd, bound.get(), &bound.size) != 0) return {};
  if (bound.family() == AF_UNIX) {
    sockaddr_un address{};
    std::memcpy(&address, &bound.storage, sizeof address);
    return {std::string(unix_prefix) + address.sun_path, 0};
  }
  const auto local_address = peer_address::from(bound.get(), bound.size);
  return {local_address.ip(), local_address.port()};
}

}  // namespace gossamer::http
