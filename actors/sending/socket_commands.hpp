// Applies a *command* (join, leave, disconnect or close) to all selected sockets. Each command
// comes with the node and the time at which it was issued.
//
// A command of another node is *late* if a partition or a pause has delayed it. A *newer* socket is
// one that connected after the command was issued.
// - A late join skips newer sockets, and the rooms that a later removal has taken. If the node no
//   longer knows these removals, it closes the transport, so that the client is admitted anew.
// - A late leave applies to all sockets, and closes the transport of a newer socket that loses a
//   room.
// - A late disconnect only closes the transport of a newer socket, because that client may have
//   been admitted again on purpose.
//
// Runs on: any thread, except where marked.
#pragma once

#include "actors/table/removal_log.hpp"
#include "actors/table/socket_core.hpp"

#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

/// The age from which a command is late. The clocks of two nodes are not exact enough to order
/// younger commands, so those apply as they come.
inline constexpr milliseconds command_late_after{100};

error_code sockets_join(const nsp_ref& nsp, const recipients& selection,
                        std::vector<std::string> names, const command_source& source);
error_code sockets_leave(const nsp_ref& nsp, const recipients& selection,
                         std::vector<std::string> names, const command_source& source);
error_code disconnect_sockets(const nsp_ref& nsp, const recipients& selection, bool close,
                              const command_source& source);
error_code close_connections(const nsp_ref& nsp, const recipients& selection,
                             const command_source& source);

/// Promises rooms to one lane for the lifetime of this object, so that a sender's next emit to them
/// follows its join there. Destroy it on that lane, or while the namespace is in use.
class lane_promises {
 public:
  lane_promises(nsp_core& nsp, lane_index home) : nsp_(nsp), home_(home) {}
  lane_promises(const lane_promises&) = delete;
  lane_promises& operator=(const lane_promises&) = delete;
  ~lane_promises();
  void add(std::string_view name);
  [[nodiscard]] const std::vector<rooms::room_ptr>& all() const { return rooms_; }

 private:
  nsp_core& nsp_;
  const lane_index home_;
  std::vector<rooms::room_ptr> rooms_;
};

/// Sends the events of the socket's hold that select it in its present rooms.
/// Runs on: its lane.
void send_held_events(socket_core& socket);

/// Takes the socket out of the rooms. Unlike `leave`, it does not note them in `socket_core::left`,
/// which protects against late joins.
/// Runs on: its lane.
error_code remove_from_rooms(socket_core& socket, const std::vector<std::string>& names);

}  // namespace gossamer::detail
