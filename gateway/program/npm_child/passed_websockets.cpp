// Receives the descriptors of WebSocket connections that a Node application has accepted, and gives
// the connections to this process's HTTP server. Other worker processes of the application pass the
// upgrades of this node's sessions in the same way.
#include "gateway/program/npm_child/passed_websockets.hpp"

#include "gateway/http/socket_address.hpp"
#include "gateway/http/trusted_proxies.hpp"
#include "gateway/transport/answers.hpp"

#include <array>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/epoll.h>
#include <sys/socket.h>
#include <sys/stat.h>

namespace gossamer::npm_child {
namespace {

ino_t inode_of(int fd) {
  struct stat status {};
  return ::fstat(fd, &status) == 0 ? status.st_ino : 0;
}

void set_option(int fd, int level, int name, int value) {
  (void)::setsockopt(fd, level, name, &value, sizeof value);
}

/// The argument of `sendmsg` and `recvmsg` for some bytes and one descriptor.
struct descriptor_message {
  explicit descriptor_message(std::span<char> buffer) : data{buffer.data(), buffer.size()} {
    header.msg_iov = &data;
    header.msg_iovlen = 1;
    header.msg_control = control.data();
    header.msg_controllen = control.size();
  }
  descriptor_message(const descriptor_message&) = delete;
  descriptor_message& operator=(const descriptor_message&) = delete;
  ~descriptor_message() = default;

  iovec data;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control{};
  msghdr header{};
};

}  // namespace

void passed_websockets::add_source(unique_fd fd, bool is_application) {
  source& new_source = sources_.emplace_back(*this, std::move(fd));
  new_source.is_application = is_application;
  if (!server_.home().watch(new_source.fd.get(), new_source, EPOLLIN)) sources_.pop_back();
}

void passed_websockets::listen(node_tag tag) {
  if (folder_.empty()) return;
  const auto was_removed = [this] {
    return listener_ && ::access(path_.c_str(), F_OK) != 0 && ::access(folder_.c_str(), W_OK) == 0;
  };
  if (tag_ == tag && !was_removed()) return;
  stop_listening();
  tag_ = tag;
  lane& home = server_.home();
  path_ = folder_ + "/" + socket_name_of(home, tag);
  ::unlink(path_.c_str());
  const auto address = http::parse_address("unix:" + path_, 0);
  unique_fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!address || ::bind(socket.get(), address->get(), address->size) != 0 ||
      ::listen(socket.get(), SOMAXCONN) != 0 || !home.watch(socket.get(), *this, EPOLLIN)) {
    return home.log().warn("cannot listen on {}, so other workers relay this one's WebSockets: {}",
                           path_, address ? last_error().message() : "the path is too long");
  }
  listener_ = std::move(socket);
}

void passed_websockets::stop_listening() {
  tag_.reset();
  if (!listener_) return;
  server_.home().forget(listener_.get(), *this);
  listener_ = {};
  ::unlink(path_.c_str());
}

// Without free descriptors the listener would stay readable, so it is closed until the next
// `listen`.
void passed_websockets::on_ready(std::uint32_t) {
  unique_fd accepted(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (accepted) return add_source(std::move(accepted), /*is_application=*/false);
  if (errno != EAGAIN && errno != ECONNABORTED) stop_listening();
}

void passed_websockets::receive(source& origin) {
  constexpr int upgrades_per_turn = 64;
  const std::span<char> buffer = server_.home().read_buffer();
  for (int i = 0; i < upgrades_per_turn; ++i) {
    descriptor_message message(buffer);
    const auto size = ::recvmsg(origin.fd.get(), &message.header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size <= 0) {
      server_.home().forget(origin.fd.get(), origin);
      sources_.remove_if([&origin](const source& entry) { return &entry == &origin; });
      return;
    }
    int number = -1;  // The kernel drops the descriptor if this process has too many.
    if (const cmsghdr* const rights = CMSG_FIRSTHDR(&message.header))
      std::memcpy(&number, CMSG_DATA(rights), sizeof number);
    unique_fd passed_fd(number);
    auto upgrade =
        wire::read_fields<passed_upgrade>({buffer.data(), static_cast<std::size_t>(size)});
    if (!upgrade) continue;
    if (!origin.is_application) upgrade->pipe = 0;
    if (upgrade->socket_offer.empty()) {
      adopt(*upgrade, std::move(passed_fd));
    } else if (passed_fd && on_socket_offer) {
      on_socket_offer(upgrade->socket_offer, std::move(passed_fd));
    }
  }
}

bool passed_websockets::offer_socket(node_tag tag, std::string_view offer, int fd) const {
  const auto address =
      http::parse_address("unix:" + folder_ + "/" + socket_name_of(server_.home(), tag), 0);
  const unique_fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!address || ::connect(socket.get(), address->get(), address->size) != 0) return false;
  wire::field_writer writer;
  writer(passed_upgrade{.socket_offer = offer});
  descriptor_message message(writer.text);
  cmsghdr* const rights = CMSG_FIRSTHDR(&message.header);
  rights->cmsg_level = SOL_SOCKET;
  rights->cmsg_type = SCM_RIGHTS;
  rights->cmsg_len = CMSG_LEN(sizeof fd);
  std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
  return ::sendmsg(socket.get(), &message.header, MSG_NOSIGNAL) > 0;
}

void passed_websockets::adopt(const passed_upgrade& upgrade, unique_fd fd) {
  // The connection reads its request at the end of this turn (one pass of the event loop), so
  // `settled` is posted to follow that.
  if (upgrade.session != 0 && (!upgrade.request.empty() || !fd))
    (void)server_.home().post(
        [this, number = upgrade.session] { link_.send(to_app::settled{number}); });
  if (!fd) {
    if (server_.limiter().allows("descriptors", server_.home().now()))
      server_.home().log().warn(
          "a WebSocket is refused, because this process has too many open files");
    return;
  }
  if (!upgrade.server.empty() && upgrade.server != server_name_) {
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
  const std::size_t count_max = server_.options().connections_max;
  if (count_max != 0 && server_.connections().count() >= count_max)
    return server_.turn_away(std::move(connection));
  server_.begin(std::move(connection),
                upgrade.pipe == 0 ? nullptr : pipes_.make_filter(upgrade.pipe));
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

std::string socket_name_of(lane& home, node_tag tag) {
  constexpr std::size_t random_characters = 16;
  return session_id(home.random(), tag, home.index()).string().substr(random_characters);
}

void add_response_headers(const http::request& upgrade, http::header_fields& headers) {
  upgrade.headers.each([&headers](std::string_view name, std::string_view line) {
    const auto colon = line.find(':');
    if (name == response_header && colon != std::string_view::npos)
      headers.add(line.substr(0, colon), trimmed(line.substr(colon + 1)));
  });
}

}  // namespace gossamer::npm_child
