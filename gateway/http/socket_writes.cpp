// Writes several frames to a socket with one system call, and asks the kernel whether a slow client
// still takes bytes.
#include "gateway/http/socket_writes.hpp"

#include <algorithm>
#include <array>
#include <cstring>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <sys/ioctl.h>
#include <sys/socket.h>

namespace gossamer::http {
namespace {

constexpr std::size_t joined_bytes_max = 16U << 10U;  // The size of a TLS record.

bool is_small_frame(const iovec& frame) {
  return frame.iov_len <= 512;
}

}  // namespace

std::string_view joined_front(std::span<const iovec> frames) {
  if (frames.size() == 1 || !is_small_frame(frames[0])) {
    return {static_cast<const char*>(frames[0].iov_base), frames[0].iov_len};
  }
  static thread_local std::array<char, joined_bytes_max> joined;
  std::size_t size = 0;
  for (const iovec& frame : frames) {
    if (!is_small_frame(frame) || size + frame.iov_len > joined.size()) break;
    std::memcpy(joined.data() + size, frame.iov_base, frame.iov_len);
    size += frame.iov_len;
  }
  return {joined.data(), size};
}

ssize_t send_frames(int fd, std::span<iovec> frames, std::size_t total_bytes) {
  if (frames.size() == 1 ||
      (total_bytes <= joined_bytes_max && std::ranges::all_of(frames, is_small_frame))) {
    return ::send(fd, joined_front(frames).data(), total_bytes, MSG_NOSIGNAL);
  }
  msghdr message{};
  message.msg_iov = frames.data();
  message.msg_iovlen = frames.size();
  return ::sendmsg(fd, &message, MSG_NOSIGNAL);
}

// The kernel also sends to a peer that has vanished, so the last acknowledgement counts too.
std::optional<milliseconds> time_since_delivery(int fd) {
  int unsent_bytes = 0;  // The kernel counts a FIN as one byte.
  tcp_info state{};
  socklen_t size = sizeof state;
  if (::ioctl(fd, TIOCOUTQ, &unsent_bytes) != 0 || unsent_bytes <= 1 ||
      ::getsockopt(fd, IPPROTO_TCP, TCP_INFO, &state, &size) != 0)
    return std::nullopt;
  return milliseconds(std::max(state.tcpi_last_data_sent, state.tcpi_last_ack_recv));
}

}  // namespace gossamer::http
