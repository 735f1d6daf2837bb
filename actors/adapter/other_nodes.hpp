// What an operation on sockets means for the other nodes of a cluster.
//
// Runs on: any thread.
#pragma once

#include "actors/socketio/image.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "runtime/cluster/adapter.hpp"

#include <optional>
#include <string>
#include <vector>

namespace gossamer::detail {

/// How long a request waits for the answers of other nodes, as in Node.
inline constexpr seconds node_answer_timeout{5};

/// The adapter that reaches other nodes, or null if the operation is for this node alone.
[[nodiscard]] cluster::adapter* nodes_for(const nsp_core& nsp, const recipients& selection);
/// The same for an event or a command, which nodes that are not known yet will have missed.
[[nodiscard]] cluster::adapter* nodes_to_tell(const nsp_core& nsp, const recipients& selection);
/// The same sockets by names. The sender is excluded by its id.
[[nodiscard]] cluster::selection by_names(const recipients& selection);
/// The event with the flags of the operation.
[[nodiscard]] std::optional<cluster::event_image> image_for_nodes(
    const nsp_core& nsp, const recipients& selection, const socketio::frame_set& frames);
[[nodiscard]] std::vector<std::string> names_of(const std::vector<cluster::member>& members);
/// Turns a full link into `errc::lane_full` for the application. Every other failure to send, such
/// as that of a node that is stopping, becomes success.
[[nodiscard]] error_code as_lane_full(error_code error);

}  // namespace gossamer::detail
