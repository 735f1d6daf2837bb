// The sockets that a thread waits for, by epoll. A wait costs the same for any number of them.
//
// Runs on: one thread, except `wake`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"

#include <span>
#include <system_error>
#include <vector>

namespace gossamer::outbound {

class socket_set {
 public:
  struct socket_state {
    int fd = -1;
    bool reads = false;
    bool writes = false;
  };

  /// Errors: throws std::system_error if the process has no descriptors left.
  socket_set();

  /// Adds a socket, or changes one that was added. Errors: those of epoll_ctl.
  [[nodiscard]] std::error_code watch(const socket_state& interest, bool is_new);
  void forget(int fd);
  /// Waits for a ready socket, for `wake`, or until that time. A socket with an error counts as
  /// ready in both directions. The result is valid until the next call.
  [[nodiscard]] std::span<const socket_state> wait(time_point until);
  /// Ends the current wait, or else the next one. Any thread.
  void wake();

 private:
  const unique_fd epoll_;
  const unique_fd wake_;
  std::vector<socket_state> ready_;
};

}  // namespace gossamer::outbound
