// Moves commands and replies over one non-blocking socket to Redis, through TLS if the URL asks for
// it. Its errors hint at a mix-up of the schemes `redis` and `rediss`.
#include "runtime/redis/stream.hpp"

#include "runtime/lanes/socket_address.hpp"

#include <arpa/inet.h>
#include <array>
#include <cerrno>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <utility>

namespace gossamer::redis {
namespace {

namespace posix = boost::system::errc;

std::optional<socket_address> address_of(const endpoint& server) {
  socket_address address;
  auto& local = reinterpret_cast<sockaddr_un&>(address.storage);
  auto& v4 = reinterpret_cast<sockaddr_in&>(address.storage);
  auto& v6 = reinterpret_cast<sockaddr_in6&>(address.storage);
  if (server.is_path) {
    if (server.host.size() >= sizeof local.sun_path) return std::nullopt;
    local.sun_family = AF_UNIX;
    server.host.copy(local.sun_path, server.host.size());
    address.size = sizeof local;
  } else if (::inet_pton(AF_INET, server.host.c_str(), &v4.sin_addr) == 1) {
    v4.sin_family = AF_INET;
    v4.sin_port = htons(server.port);
    address.size = sizeof v4;
  } else if (::inet_pton(AF_INET6, server.host.c_str(), &v6.sin6_addr) == 1) {
    v6.sin6_family = AF_INET6;
    v6.sin6_port = htons(server.port);
    address.size = sizeof v6;
  } else {
    return std::nullopt;
  }
  return address;
}

bool would_block() {
  return errno == EAGAIN || errno == EINTR;
}

}  // namespace

// The first write shows whether the socket has connected.
std::optional<failure> stream::open(const target& server, const tls_context& tls) {
  const auto destination = address_of(server.address);
  if (!destination)
    return failure(posix::invalid_argument, "this is no address, or the path is too long");
  fd_ = unique_fd(::socket(destination->family(), SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!fd_) return failure(last_error());
  const int enabled = 1;
  if (!server.address.is_path)
    (void)::setsockopt(fd(), IPPROTO_TCP, TCP_NODELAY, &enabled, sizeof enabled);
  if (::connect(fd(), destination->get(), destination->size) != 0 && errno != EINPROGRESS) {
    return failure(last_error());
  }
  if (tls != nullptr) tls_.emplace(tls, server.name);
  return std::nullopt;
}

std::optional<failure> stream::write() {
  for (;;) {
    if (!is_blocked()) {
      sent_ = 0;
      outgoing_ = tls_ ? std::string() : std::exchange(queued_, {});
      if (tls_ && tls_->is_secure() && !queued_.empty()) {
        if (auto error = tls_->write(std::exchange(queued_, {}))) return error;
      }
      if (tls_) tls_->take_output(outgoing_);
      if (outgoing_.empty()) return std::nullopt;
    }
    const auto size =
        ::send(fd(), outgoing_.data() + sent_, outgoing_.size() - sent_, MSG_NOSIGNAL);
    if (size < 0) return would_block() ? std::nullopt : std::optional(ended(last_error()));
    has_written_ = true;
    sent_ += static_cast<std::size_t>(size);
  }
}

std::optional<failure> stream::read() {
  // hiredis moves the rest of its buffer after each reply, so small parts are faster.
  std::array<char, 16U << 10U> buffer;
  const auto size = ::recv(fd(), buffer.data(), buffer.size(), 0);
  if (size < 0) return would_block() ? std::nullopt : std::optional(ended(last_error()));
  if (size == 0) return ended({ECONNRESET, boost::system::system_category()});
  has_read_ = true;
  const std::string_view bytes(buffer.data(), static_cast<std::size_t>(size));
  if (!tls_) {
    reader_.feed(bytes);
    return std::nullopt;
  }
  std::string plain;
  auto error = tls_->read(bytes, plain);
  reader_.feed(plain);
  return error;
}

std::optional<failure> stream::protocol_failure() const {
  if (!reader_.has_failed()) return std::nullopt;
  return failure(posix::protocol_error,
                 tls_ ? "it is no Redis server" : "it is no Redis server, or needs rediss://");
}

failure stream::ended(error_code error) const {
  if (error != posix::connection_reset && error != posix::broken_pipe) return failure(error);
  const bool may_need_tls = !has_read_ && !tls_;
  return {posix::connection_reset, may_need_tls
                                       ? "Redis has closed the connection; it may need rediss://"
                                       : "Redis has closed the connection"};
}

failure stream::timeout() const {
  const bool may_be_plain = tls_ && has_written_ && !has_read_;
  return {posix::timed_out, may_be_plain ? "Redis does not answer TLS; it may need redis://"
                                         : "Redis does not answer"};
}

}  // namespace gossamer::redis
