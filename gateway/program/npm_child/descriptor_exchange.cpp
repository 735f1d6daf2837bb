// Passes descriptors between the processes of a Node application on one host.
#include "gateway/program/npm_child/descriptor_exchange.hpp"

#include "gateway/http/socket_address.hpp"
#include "gateway/program/npm_child/descriptor_message.hpp"
#include "runtime/base/field_codec.hpp"

#include <sys/epoll.h>

namespace gossamer::npm_child {

void descriptor_exchange::add_source(unique_fd fd, source_number number) {
  source& new_source = sources_.emplace_back(*this, std::move(fd), number);
  if (!home_.watch(new_source.fd.get(), new_source, EPOLLIN)) sources_.pop_back();
}

std::string descriptor_exchange::path_of(node_tag tag) const {
  return folder_ + "/" + socket_name_of(home_, tag);
}

void descriptor_exchange::listen(node_tag tag) {
  if (folder_.empty()) return;
  const auto was_removed = [this] {
    return listener_ && ::access(path_.c_str(), F_OK) != 0 && ::access(folder_.c_str(), W_OK) == 0;
  };
  if (tag_ == tag && !was_removed()) return;
  stop_listening();
  tag_ = tag;
  path_ = path_of(tag);
  ::unlink(path_.c_str());
  const auto address = http::parse_address("unix:" + path_, 0);
  unique_fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!socket) return tag_.reset();  // No descriptor is free, so the next call tries again.
  if (!address || ::bind(socket.get(), address->get(), address->size) != 0 ||
      ::listen(socket.get(), SOMAXCONN) != 0 || !home_.watch(socket.get(), *this, EPOLLIN)) {
    return home_.log().warn("cannot listen on {}, so other workers relay this one's WebSockets: {}",
                            path_, address ? last_error().message() : "the path is too long");
  }
  listener_ = std::move(socket);
}

void descriptor_exchange::stop_listening() {
  tag_.reset();
  if (!listener_) return;
  home_.forget(listener_.get(), *this);
  listener_ = {};
  ::unlink(path_.c_str());
}

// Without free descriptors the listener would stay readable, so it is closed until the next
// `listen`.
void descriptor_exchange::on_ready(std::uint32_t) {
  unique_fd accepted(::accept4(listener_.get(), nullptr, nullptr, SOCK_CLOEXEC));
  if (accepted && !has_trusted_peer(accepted.get())) return;
  if (accepted) return add_source(std::move(accepted), source_number{++accepted_count_});
  if (errno != EAGAIN && errno != ECONNABORTED) stop_listening();
}

void descriptor_exchange::receive(source& origin) {
  constexpr int upgrades_per_turn = 64;
  const std::span<char> buffer = home_.read_buffer();
  for (int i = 0; i < upgrades_per_turn; ++i) {
    int number = -1;
    const auto size =
        descriptor_message({buffer.data(), buffer.size()}).receive(origin.fd.get(), number);
    if (size < 0 && (errno == EAGAIN || errno == EINTR)) return;
    if (size <= 0) {
      home_.forget(origin.fd.get(), origin);
      sources_.remove_if([&origin](const source& entry) { return &entry == &origin; });
      return;
    }
    unique_fd passed_fd(number);
    const auto upgrade =
        wire::read_fields<passed_upgrade>({buffer.data(), static_cast<std::size_t>(size)});
    if (!upgrade) continue;
    if (upgrade->is_pipe_link) {
      if (passed_fd) on_pipe_link(origin.number, std::move(passed_fd));
    } else if (upgrade->socket_offer.empty()) {
      on_upgrade(origin.number, *upgrade, std::move(passed_fd));
    } else if (passed_fd && on_socket_offer) {
      on_socket_offer(upgrade->socket_offer, std::move(passed_fd));
    }
  }
}

bool descriptor_exchange::offer_socket(node_tag tag, std::string_view offer, int fd) const {
  const auto address = http::parse_address("unix:" + path_of(tag), 0);
  const unique_fd socket(::socket(AF_UNIX, SOCK_SEQPACKET | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
  if (!address || ::connect(socket.get(), address->get(), address->size) != 0) return false;
  if (!has_trusted_peer(socket.get())) return false;
  wire::field_writer writer;
  writer(passed_upgrade{.socket_offer = offer});
  return descriptor_message({writer.text.data(), writer.text.size()}).send(socket.get(), fd) > 0;
}

std::string socket_name_of(lane& home, node_tag tag) {
  constexpr std::size_t random_characters = 16;
  return session_id(home.random(), tag, home.index()).string().substr(random_characters);
}

}  // namespace gossamer::npm_child
