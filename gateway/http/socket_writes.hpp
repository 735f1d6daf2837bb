// How queued frames get into a socket. To copy a small frame is cheaper than an iovec or a TLS
// record of its own.
//
// Any thread.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <span>
#include <string_view>
#include <sys/types.h>
#include <sys/uio.h>

namespace gossamer::http {

/// The small frames at the front as one piece of up to 16 KiB, or else the first frame. There must
/// be one. Valid until this thread's next call of either function.
[[nodiscard]] std::string_view joined_front(std::span<const iovec> frames);
/// As sendmsg(2).
[[nodiscard]] ssize_t send_frames(int fd, std::span<iovec> frames, std::size_t total_bytes);

/// True while the kernel has bytes for a TCP peer that has taken some `period` this time. After a
/// close, any byte from that peer would reset the connection and discard them.
[[nodiscard]] bool is_delivering(int fd, duration period);

}  // namespace gossamer::http
