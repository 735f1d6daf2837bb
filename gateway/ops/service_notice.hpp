// Tells systemd or `gossamer cluster` the state of the server that it watches, by the protocol of
// sd_notify(3). A notice has some of these lines:
//
//     READY=1                    new clients may come, or only members are lacking; sent once
//     STOPPING=1                 the server has begun to stop; sent once
//     WATCHDOG=1                 no lane is blocked
//     STATUS=12 clients, ...     the state for people, which `systemctl status` shows
//     X_GOSSAMER=12 4 3          the numbers of clients, rooms and cluster members, for programs
//     EXTEND_TIMEOUT_USEC=...    replicated state is still arriving, so the start needs more time
//     X_GOSSAMER_LOST=1          the stop has lost state of which no other node had a copy
#pragma once

#include "runtime/base/unique_fd.hpp"

#include <cstddef>
#include <string>

namespace gossamer::ops {

struct process_state {
  std::string not_ready;  // Why the server is not ready. Empty if new clients may come.
  bool stopping = false;
  bool hangs = false;  // True if a lane is blocked.
  std::size_t clients = 0;
  std::size_t rooms = 0;
  std::size_t members = 0;  // The cluster's members, including this node. 0 without a cluster.
  /// True if the server is unready only until other nodes or services start, which may in turn wait
  /// for it.
  bool may_start_unready = false;
  bool awaits_copies = false;
  bool has_lost_copies = false;
};

/// Composes each notice from the server's state, and says READY and STOPPING only once. Pure.
class service_notices {
 public:
  [[nodiscard]] std::string next(const process_state& state);

 private:
  bool was_ready_ = false;
  bool was_stopping_ = false;
};

[[nodiscard]] std::string start_extension_notice();

/// Sends notices to the supervisor's Unix socket. It connects at once and stays connected, so a
/// notice needs neither a new descriptor nor the socket's file. Runs on: one thread at a time.
class notice_sender {
 public:
  /// `address` is a path, an abstract name after `@`, or empty if there is no supervisor.
  explicit notice_sender(std::string address);

  [[nodiscard]] bool has_address() const { return !address_.empty(); }
  /// Never blocks. Returns false if the socket does not exist or is full. A notice with READY or
  /// STOPPING must then be sent again.
  [[nodiscard]] bool send(const std::string& text);

 private:
  bool connect();

  std::string address_;
  unique_fd socket_;
};

}  // namespace gossamer::ops
