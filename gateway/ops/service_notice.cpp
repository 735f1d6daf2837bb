#include "gateway/ops/service_notice.hpp"

#include "runtime/base/timeouts.hpp"

#include <cstddef>
#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/un.h>
#include <unistd.h>
#include <utility>

namespace gossamer::ops {

std::string service_notices::next(const process_state& now) {
  std::string text;
  if (now.stopping && !std::exchange(was_stopping_, true)) text += "STOPPING=1\n";
  if ((now.not_ready.empty() || now.awaits_members) && !std::exchange(was_ready_, true))
    text += "READY=1\n";
  if (now.awaits_copies && !was_ready_) text += start_extension_notice();
  if (now.has_lost_copies) text += "X_GOSSAMER_LOST=1\n";
  if (!now.hangs) text += "WATCHDOG=1\n";
  text += fmt::format("X_GOSSAMER={} {} {}\nSTATUS={} clients, {} rooms", now.clients, now.rooms,
                      now.members, now.clients, now.rooms);
  if (now.members != 0) text += fmt::format(", {} members", now.members);
  if (!now.not_ready.empty()) text += "; not ready: " + now.not_ready;
  return text + "\n";
}

std::string start_extension_notice() {
  return fmt::format("EXTEND_TIMEOUT_USEC={}\n",
                     std::chrono::microseconds(timeouts::start_extension()).count());
}

bool send_notice(const std::string& socket, const std::string& text) {
  sockaddr_un to{};
  to.sun_family = AF_UNIX;
  if (socket.empty() || socket.size() >= sizeof to.sun_path) return false;
  socket.copy(to.sun_path, socket.size());
  // An abstract name begins with a null byte, and its length counts.
  const bool is_abstract = socket.front() == '@';
  if (is_abstract) to.sun_path[0] = '\0';
  const auto size = offsetof(sockaddr_un, sun_path) + socket.size() + (is_abstract ? 0 : 1);
  const int fd = ::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
  if (fd < 0) return false;
  const auto sent = ::sendto(fd, text.data(), text.size(), MSG_NOSIGNAL,
                             reinterpret_cast<const sockaddr*>(&to), static_cast<socklen_t>(size));
  ::close(fd);
  return sent >= 0;
}

}  // namespace gossamer::ops
