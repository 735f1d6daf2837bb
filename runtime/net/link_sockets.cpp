// Accepts and opens the TCP connections between nodes without blocking, and hands each connected
// socket to its owner for the handshake.
#include "runtime/net/link_sockets.hpp"

#include "runtime/net/ip_socket.hpp"
#include "runtime/net/node_address.hpp"

#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <utility>

namespace gossamer::net {

using membership::address;

result<std::unique_ptr<link_listener>> link_listener::open(lane& home, const address& endpoint,
                                                           owner& handler) {
  auto socket = open_bound_socket(protocol::tcp, endpoint);
  if (!socket) return socket.error();
  if (::listen(socket->get(), backlog) != 0) return last_error();
  const auto local = address_of(*socket);
  if (!local) return local.error();
  std::unique_ptr<link_listener> listener(new link_listener(home, *local, handler));
  if (const auto started = listener->loop_.start(std::move(*socket)); !started)
    return started.error();
  return listener;
}

link_listener::link_listener(lane& home, const address& local, owner& handler)
    : owner_(handler), local_(local), loop_(home, *this, home.log()) {}

void link_listener::on_accepted(unique_fd connection, const socket_address& source) {
  owner_.on_incoming(std::move(connection), to_address(source));
}

void link_listener::on_exhausted() {
  rests_.add();
}

link_dialer::link_dialer(lane& home, owner& handler) : home_(home), owner_(handler) {}

link_dialer::~link_dialer() {
  if (fd_) home_.forget(fd_.get(), *this);
}

result<void> link_dialer::dial(const address& peer, const address& own_address) {
  const int family = family_of(peer);
  const bool from_own =
      kind_of(own_address) != address_kind::unspecified && family_of(own_address) == family;
  auto socket = from_own ? open_bound_socket(protocol::tcp, {own_address.ip, 0})
                         : open_socket(protocol::tcp, family);
  if (!socket) return socket.error();
  const int enabled = 1;
  ::setsockopt(socket->get(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  const socket_address destination = to_socket_address(peer, family);
  if (::connect(socket->get(), destination.get(), destination.size) != 0 && errno != EINPROGRESS)
    return last_error();
  // The socket becomes writable when the attempt has ended, well or not.
  const auto watched = home_.watch(socket->get(), *this, EPOLLOUT);
  if (watched) fd_ = std::move(*socket);
  return watched;
}

void link_dialer::on_ready(std::uint32_t) {
  home_.forget(fd_.get(), *this);
  unique_fd connection = std::move(fd_);
  int error = 0;
  socklen_t size = sizeof error;
  if (::getsockopt(connection.get(), SOL_SOCKET, SO_ERROR, &error, &size) != 0) error = errno;
  if (error != 0) {
    return owner_.on_dialled(*this, error_code(error, boost::system::system_category()));
  }
  owner_.on_dialled(*this, std::move(connection));
}

}  // namespace gossamer::net
