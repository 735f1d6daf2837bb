// What a server tells the process that watches over it, by the protocol of sd_notify(3): systemd,
// or `gossamer cluster`.
//
//     READY=1                    new clients may come, or only members are lacking; once
//     STOPPING=1                 the server has begun to stop; once
//     WATCHDOG=1                 the lanes turn
//     STATUS=12 clients, ...     for people: `systemctl status` shows it
//     X_GOSSAMER=12 4 3          the same for programs: clients, rooms, members of the cluster
//     EXTEND_TIMEOUT_USEC=...    copies are arriving, so the start needs more time
//     X_GOSSAMER_LOST=1          the stop has lost last copies
#pragma once

#include <cstddef>
#include <string>

namespace gossamer::ops {

struct process_state {
  std::string not_ready;  // the reason; empty if new clients may come
  bool stopping = false;
  bool hangs = false;  // a lane does not turn
  std::size_t clients = 0;
  std::size_t rooms = 0;
  std::size_t members = 0;  // of the cluster, with this node; 0 without one
  /// It is unready only until other nodes start, which may in turn wait for this one.
  bool awaits_members = false;
  bool awaits_copies = false;
  bool has_lost_copies = false;
};

/// The next notice. Pure.
class service_notices {
 public:
  [[nodiscard]] std::string next(const process_state& state);

 private:
  bool was_ready_ = false;
  bool was_stopping_ = false;
};

[[nodiscard]] std::string start_extension_notice();

/// Sends a datagram to that socket. False if that does not exist or has no room; what is said only
/// once must then be sent again. Never blocks. Any thread.
[[nodiscard]] bool send_notice(const std::string& socket, const std::string& text);

}  // namespace gossamer::ops
