// The commands for many sockets, with the node and the time at which they were issued.
//
// A command of another node is late if it was held in a partition or a pause:
// - A late join skips the sockets that came after it, and the rooms that a later removal has taken.
//   If that cannot be told, it closes the transport, so that the client is admitted anew.
// - A late leave applies to all sockets, and closes the transport of a later one that loses a room.
// - A late disconnect only closes the transport of a socket that came after it, because that client
//   may have been admitted again on purpose.
//
// Runs on: any thread, except where marked.
#pragma once

#include "actors/table/removal_log.hpp"
#include "actors/table/socket_core.hpp"

#include <string>
#include <vector>

namespace gossamer::detail {

/// Times of two nodes are not exact enough to order younger commands, so these apply as they come.
inline constexpr milliseconds command_late_after{100};

error_code sockets_join(const nsp_ref& nsp, const recipients& selection,
                        std::vector<std::string> names, const command_source& source);
error_code sockets_leave(const nsp_ref& nsp, const recipients& selection,
                         std::vector<std::string> names, const command_source& source);
error_code disconnect_sockets(const nsp_ref& nsp, const recipients& selection, bool close,
                              const command_source& source);
error_code close_connections(const nsp_ref& nsp, const recipients& selection,
                             const command_source& source);

/// Takes the socket out of the rooms, without a note in `socket_core::left`.
/// Runs on: its lane.
error_code remove_from_rooms(socket_core& socket, const std::vector<std::string>& names);

}  // namespace gossamer::detail
