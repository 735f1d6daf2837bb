#include "runtime/net/local_routes.hpp"

#include "runtime/net/ip_socket.hpp"
#include "runtime/net/node_address.hpp"

#include <cerrno>
#include <fmt/format.h>
#include <netinet/in.h>
#include <sys/socket.h>

namespace gossamer::net {

using membership::address;

namespace {

// Returns the address at which this machine's processes reach a socket that is bound to `bound`.
address local_address(const address& advertised, address bound) {
  if (kind_of(bound) != address_kind::unspecified) return bound;
  if (advertised.is_v4() || bound.is_v4()) return address::v4(INADDR_LOOPBACK, bound.port);
  bound.ip.back() = 1;  // This turns `::` into `::1`.
  return bound;
}

unique_fd open_unix_socket() {
  return unique_fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
}

socket_address name_of(const address& advertised, const address& local) {
  return socket_address::abstract(fmt::format("gossamer/{}/{}", advertised.text(), local.text()));
}

}  // namespace

local_routes::local_routes(const address& advertised, const address& bound)
    : advertised_(advertised), local_(local_address(advertised, bound)) {
  if (is_own_address(advertised)) return;
  name_ = open_unix_socket();
  const socket_address name = name_of(advertised_, local_);
  if (!name_ || ::bind(name_.get(), name.get(), name.size) != 0)
    error_.assign(errno, boost::system::system_category());
}

address local_routes::route_to(const address& peer) {
  if (!name_ || peer.ip != advertised_.ip) return peer;
  // The nodes of one machine have consecutive ports on both sides of the mapping.
  const address local{local_.ip,
                      static_cast<std::uint16_t>(local_.port + peer.port - advertised_.port)};
  if (!known_ports_.contains(peer.port)) {
    const socket_address name = name_of(peer, local);
    if (::connect(open_unix_socket().get(), name.get(), name.size) != 0) return peer;
    known_ports_.insert(peer.port);
  }
  return local;
}

}  // namespace gossamer::net
