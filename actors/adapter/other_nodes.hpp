// Decides whether an operation on sockets must go to other nodes, and converts its selection, event
// and errors between the local forms and those of the cluster.
//
// The adapter carries messages between nodes.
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

/// Returns the adapter that reaches other nodes, or null if the operation is for this node alone.
[[nodiscard]] cluster::adapter* nodes_for(const nsp_core& nsp, const recipients& selection);
/// Does the same as `nodes_for`, for an event or a command. If this node is alone, the adapter also
/// notes that the nodes which it meets later have missed a message.
[[nodiscard]] cluster::adapter* nodes_to_tell(const nsp_core& nsp, const recipients& selection);
/// Returns the selection as names of rooms. The sending socket is excluded by the room of its id.
[[nodiscard]] cluster::selection by_names(const recipients& selection);
/// Converts encoded frames to the form in which nodes exchange events, and adds the flags of
/// `selection`. Returns no value if the frames cannot be converted.
[[nodiscard]] std::optional<cluster::event_image> image_for_nodes(
    const nsp_core& nsp, const recipients& selection, const socketio::frame_set& frames);
[[nodiscard]] std::vector<std::string> names_of(const std::vector<cluster::member>& members);
/// Turns a full link into `errc::lane_full` for the application. Every other failure to send, such
/// as that of a node that is stopping, becomes success.
[[nodiscard]] error_code as_lane_full(error_code error);

}  // namespace gossamer::detail
