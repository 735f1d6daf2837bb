// Sends and receives a packet with one file descriptor on a Unix socket. The addon for Node shares
// this file with the program, so it needs only the C library.
#pragma once

#include <array>
#include <cstring>
#include <sys/socket.h>
#include <unistd.h>

namespace gossamer::npm_child {

/// Returns true if the peer is this user or root. Any user can take an abstract name, or make a
/// folder in /tmp that was removed. Root counts because a worker may have listened before it gave
/// up root.
[[nodiscard]] inline bool has_trusted_peer(int socket) {
  ucred peer{};
  socklen_t size = sizeof peer;
  return ::getsockopt(socket, SOL_SOCKET, SO_PEERCRED, &peer, &size) == 0 &&
         (peer.uid == ::geteuid() || peer.uid == 0);
}

/// Its calls do not block. They return the packet's size in bytes, or -1 with `errno`.
class descriptor_message {
 public:
  explicit descriptor_message(iovec buffer) : buffer_(buffer) {}

  [[nodiscard]] ssize_t send(int socket, int fd) {
    const msghdr header = make_header();
    cmsghdr* const rights = CMSG_FIRSTHDR(&header);
    rights->cmsg_level = SOL_SOCKET;
    rights->cmsg_type = SCM_RIGHTS;
    rights->cmsg_len = CMSG_LEN(sizeof fd);
    std::memcpy(CMSG_DATA(rights), &fd, sizeof fd);
    return ::sendmsg(socket, &header, MSG_DONTWAIT | MSG_NOSIGNAL);
  }

  /// Leaves `fd` unchanged if the kernel has dropped it, because this process has too many.
  [[nodiscard]] ssize_t receive(int socket, int& fd) {
    msghdr header = make_header();
    const ssize_t size = ::recvmsg(socket, &header, MSG_DONTWAIT | MSG_CMSG_CLOEXEC);
    if (const cmsghdr* const rights = size > 0 ? CMSG_FIRSTHDR(&header) : nullptr)
      std::memcpy(&fd, CMSG_DATA(rights), sizeof fd);
    return size;
  }

 private:
  msghdr make_header() {
    msghdr header{};
    header.msg_iov = &buffer_;
    header.msg_iovlen = 1;
    header.msg_control = control_.data();
    header.msg_controllen = control_.size();
    return header;
  }

  iovec buffer_;
  alignas(cmsghdr) std::array<char, CMSG_SPACE(sizeof(int))> control_{};
};

}  // namespace gossamer::npm_child
