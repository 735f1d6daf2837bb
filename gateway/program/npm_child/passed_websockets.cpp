// Gives the WebSocket connections that a Node application has accepted to this process's HTTP
// server.
#include "gateway/program/npm_child/passed_websockets.hpp"

#include "gateway/http/socket_address.hpp"
#include "gateway/http/trusted_proxies.hpp"
#include "gateway/transport/answers.hpp"

#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <sys/stat.h>

namespace gossamer::npm_child {
namespace {

ino_t inode_of(int fd) {
  struct stat status{};
  return ::fstat(fd, &status) == 0 ? status.st_ino : 0;
}

void set_option(int fd, int level, int name, int value) {
  (void)::setsockopt(fd, level, name, &value, sizeof value);
}

}  // namespace

void passed_websockets::adopt(source_number source, const passed_upgrade& upgrade, unique_fd fd) {
  // The connection reads its request at the end of this turn, so `settled` is posted to follow
  // that.
  if (upgrade.session != 0 && (!upgrade.request.empty() || !fd))
    (void)server_.home().post(
        [this, number = upgrade.session] { link_.send(to_app::settled{number}); });
  if (!fd) {
    if (server_.limiter().allows("descriptors", server_.home().now()))
      server_.home().log().warn(
          "a WebSocket is refused, because this process has too many open files");
    return;
  }
  if (upgrade.server != server_name_) {
    const auto refusal = transport::raw_refusal(
        engineio::refuse(engineio::errc::unknown_sid, engineio::request_form::upgrade));
    (void)::send(fd.get(), refusal.wire().data(), refusal.size_bytes(),
                 MSG_DONTWAIT | MSG_NOSIGNAL);
    return;
  }
  set_option(fd.get(), IPPROTO_TCP, TCP_NODELAY, 1);
  remember(upgrade, fd.get());
  http::detached_connection connection{
      std::move(fd), http::read_peer(upgrade.address).value_or(http::peer_address()),
      std::string(upgrade.request)};
  const http::admission verdict = whole_server_.admit(connection, /*has_tls=*/false);
  if (verdict == http::admission::close) return;
  if (verdict == http::admission::turn_away) return server_.turn_away(std::move(connection));
  server_.begin(std::move(connection),
                upgrade.pipe == 0 ? nullptr : pipes_.make_filter(source, upgrade.pipe));
}

// Notes the descriptor of a session's WebSocket, for the application's later `set_tcp_option`.
void passed_websockets::remember(const passed_upgrade& upgrade, int fd) {
  std::string& session = sessions_by_fd_[fd];
  if (const auto former = adopted_.find(session);
      former != adopted_.end() && former->second.fd == fd)
    adopted_.erase(former);
  session =
      upgrade.session == 0 ? std::string(upgrade.session_id) : std::to_string(upgrade.session);
  adopted_[session] = {fd, inode_of(fd)};
}

void passed_websockets::execute(const from_app::set_tcp_option& message) const {
  const auto found = adopted_.find(std::string(message.session));
  if (found == adopted_.end() || inode_of(found->second.fd) != found->second.inode) return;
  const int fd = found->second.fd;
  if (message.option == tcp_option::no_delay) {
    set_option(fd, IPPROTO_TCP, TCP_NODELAY, message.value);
  } else if (message.option == tcp_option::keep_alive_seconds) {
    set_option(fd, SOL_SOCKET, SO_KEEPALIVE, message.value == 0 ? 0 : 1);
    if (message.value != 0) set_option(fd, IPPROTO_TCP, TCP_KEEPIDLE, message.value);
  } else {
    const sockaddr nowhere{AF_UNSPEC, {}};  // A TCP socket that connects to this sends a reset.
    (void)::connect(fd, &nowhere, sizeof nowhere);
  }
}

void add_response_headers(const http::request& upgrade, http::header_fields& headers) {
  upgrade.headers.each([&headers](std::string_view name, std::string_view line) {
    const auto colon = line.find(':');
    if (name == response_header && colon != std::string_view::npos)
      headers.add(line.substr(0, colon), trimmed(line.substr(colon + 1)));
  });
}

}  // namespace gossamer::npm_child
