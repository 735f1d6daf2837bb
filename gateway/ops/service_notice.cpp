// Composes and sends the sd_notify(3) datagrams that tell systemd or `gossamer cluster` whether the
// server is ready and alive.
#include "gateway/ops/service_notice.hpp"

#include "runtime/base/timeouts.hpp"

#include <cerrno>
#include <cstddef>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <utility>

namespace gossamer::ops {

std::string service_notices::next(const process_state& state) {
  std::string text;
  if (state.stopping && !std::exchange(was_stopping_, true)) text += "STOPPING=1\n";
  if ((state.not_ready.empty() || state.may_start_unready) && !std::exchange(was_ready_, true))
    text += "READY=1\n";
  if (state.awaits_copies && !was_ready_) text += start_extension_notice();
  if (state.has_lost_copies) text += "X_GOSSAMER_LOST=1\n";
  if (!state.hangs) text += "WATCHDOG=1\n";
  text += fmt::format("X_GOSSAMER={} {} {}\nSTATUS={} clients, {} rooms", state.clients,
                      state.rooms, state.members, state.clients, state.rooms);
  if (state.members != 0) text += fmt::format(", {} members", state.members);
  if (!state.not_ready.empty()) text += "; not ready: " + state.not_ready;
  return text + "\n";
}

std::string start_extension_notice() {
  return fmt::format("EXTEND_TIMEOUT_USEC={}\n",
                     std::chrono::microseconds(timeouts::start_extension()).count());
}

notice_sender::notice_sender(std::string address) : address_(std::move(address)) {
  (void)connect();
}

bool notice_sender::connect() {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (address_.empty() || address_.size() >= sizeof address.sun_path) return false;
  address_.copy(address.sun_path, address_.size());
  // The name of an abstract socket begins with a null byte, and must not get a terminating one.
  const bool is_abstract = address_.front() == '@';
  if (is_abstract) address.sun_path[0] = '\0';
  const auto size = offsetof(sockaddr_un, sun_path) + address_.size() + (is_abstract ? 0 : 1);
  if (!socket_)
    socket_ = unique_fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0));
  return ::connect(socket_.get(), reinterpret_cast<const sockaddr*>(&address),
                   static_cast<socklen_t>(size)) == 0;
}

// A service manager that has restarted has a new socket at the same address.
bool notice_sender::send(const std::string& text) {
  const auto send_once = [&] {
    return ::send(socket_.get(), text.data(), text.size(), MSG_NOSIGNAL) >= 0;
  };
  return has_address() && (send_once() || (errno != EAGAIN && connect() && send_once()));
}

}  // namespace gossamer::ops
