// Writes queued frames to a socket. Small frames are joined first, because copying a small frame is
// cheaper than giving it an iovec or a TLS record of its own.
//
// Runs on: any thread.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <optional>
#include <span>
#include <string_view>
#include <sys/types.h>
#include <sys/uio.h>

namespace gossamer::http {

/// Returns the small frames at the front as one piece of up to 16 KiB, or else the first frame.
/// `frames` must not be empty. The result is valid until this thread next calls `joined_front` or
/// `send_frames`.
[[nodiscard]] std::string_view joined_front(std::span<const iovec> frames);
/// Sends the frames with one system call. The result and `errno` are those of sendmsg(2).
[[nodiscard]] ssize_t send_frames(int fd, std::span<iovec> frames, std::size_t total_bytes);

/// Returns how long ago a TCP peer has last taken bytes, or nothing if the kernel has none for it.
/// After a close, any byte from the peer would reset the connection and discard the unsent bytes.
[[nodiscard]] std::optional<milliseconds> time_since_delivery(int fd);

}  // namespace gossamer::http
