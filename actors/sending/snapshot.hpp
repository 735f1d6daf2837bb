// Sockets as nodes describe them to each other, for `fetch_sockets`.
//
// Runs on: any thread.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "runtime/cluster/message.hpp"

namespace gossamer::detail {

[[nodiscard]] cluster::found_socket described(const socket_snapshot& snapshot,
                                              bool with_handshake = true);
/// Makes the snapshot of a socket of another node. The snapshot's ref reaches the socket on that
/// node; see socket_ref::is_elsewhere.
[[nodiscard]] socket_snapshot snapshot_of(const nsp_ref& nsp, cluster::found_socket description);

}  // namespace gossamer::detail
