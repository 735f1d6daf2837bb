// Composes and sends the sd_notify(3) datagrams that tell systemd or `gossamer cluster` whether the
// server is ready and alive.
#include "gateway/ops/service_notice.hpp"

#include "runtime/base/timeouts.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>

namespace gossamer::ops {

std::string service_notices::next(const process_state& state) {
  std::string text;
  if (state.stopping && !std::exchange(was_stopping_, true)) text += "STOPPING=1\n";
  if ((state.not_ready.empty() || state.awaits_members) && !std::exchange(was_ready_, true))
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

bool send_notice(const std::string& socket, const std::string& text) {
  sockaddr_un address{};
  address.sun_family = AF_UNIX;
  if (socket.empty() || socket.size() >= sizeof address.sun_path) return false;
  socket.copy(address.sun_path, socket.size());
  // The name of an abstract socket begins with a null byte, and must not get a terminating one.
  const bool is_abstract = socket.front() == '@';
  if (is_abstract) address.sun_path[0] = '\0';
  const auto size = offsetof(sockaddr_un, sun_path) + socket.size() + (is_abstract ? 0 : 1);
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return false;
  const auto sent =
      ::sendto(fd, text.data(), text.size(), MSG_NOSIGNAL,
               reinterpret_cast<const sockaddr*>(&address), static_cast<socklen_t>(size));
  ::close(fd);
  return sent >= 0;
}

}  // namespace gossamer::ops
