// Converts the snapshot of a socket (its id, rooms, data and handshake) to and from the form in
// which nodes answer `fetch_sockets`.
//
// Runs on: any thread.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "runtime/cluster/message.hpp"

namespace gossamer::detail {

/// Describes a socket of this node for another node.
[[nodiscard]] cluster::found_socket described(const socket_snapshot& snapshot,
                                              bool with_handshake = true);
/// Makes the snapshot of a socket of another node. The snapshot's ref reaches the socket on that
/// node; see socket_ref::is_elsewhere.
[[nodiscard]] socket_snapshot snapshot_of(const nsp_ref& nsp, cluster::found_socket description);

}  // namespace gossamer::detail
