// One connection to Redis or a sentinel, over TCP, TLS or a Unix socket. It never blocks and never
// raises SIGPIPE. The caller waits for `fd`.
//
// Owns: the socket.
// Limits: none for queued commands; the caller bounds them.
// Errors: after a failure the stream is useless.
#pragma once

#include "runtime/base/unique_fd.hpp"
#include "runtime/redis/dialer.hpp"
#include "runtime/redis/resp_hiredis.hpp"
#include "runtime/redis/tls_client_openssl.hpp"

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::redis {

class stream {
 public:
  /// Begins to connect. `tls` is null for a plain connection. Call it once.
  [[nodiscard]] std::optional<failure> open(const target& server, const tls_context& tls);
  [[nodiscard]] int fd() const { return fd_.get(); }

  /// Queues a command. With TLS it waits until the server is verified.
  void send(const std::vector<std::string_view>& words) { append_command(queued_, words); }
  /// Writes as much as the kernel takes.
  [[nodiscard]] std::optional<failure> write();
  /// True if `write` must be called again when the socket is writable.
  [[nodiscard]] bool is_blocked() const { return sent_ != outgoing_.size(); }

  /// Reads once, at most 16 KiB. Take all replies, also after a failure, and then call `write`.
  [[nodiscard]] std::optional<failure> read();
  [[nodiscard]] const reply* next_reply() { return reader_.next(); }
  /// Returns a failure if the server's bytes were not RESP. Call it after the last `next_reply`.
  [[nodiscard]] std::optional<failure> protocol_failure() const;
  /// Returns the failure that a caller should report when it has waited too long for a reply.
  [[nodiscard]] failure timeout() const;

 private:
  [[nodiscard]] failure ended(error_code error) const;

  unique_fd fd_;
  std::optional<tls_client> tls_;
  reply_reader reader_;
  std::string queued_;    // The commands that `write` has not taken yet.
  std::string outgoing_;  // The bytes for the socket. Those before `sent_` are written.
  std::size_t sent_ = 0;
  bool has_written_ = false;
  bool has_read_ = false;
};

}  // namespace gossamer::redis
