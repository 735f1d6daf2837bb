// Decides whether an operation on sockets also goes to other nodes, and converts it for them.
#include "actors/adapter/other_nodes.hpp"

namespace gossamer::detail {

namespace {

std::string own_room_of(const socket_ref& socket_handle, const emit_flags& flags) {
  return flags.foreign_id ? *flags.foreign_id : id_of(socket_handle);
}

}  // namespace

cluster::adapter* nodes_for(const nsp_core& nsp, const recipients& selection) {
  auto* const nodes = nsp.server().nodes.get();
  return nodes == nullptr || selection.local || nodes->is_alone() ? nullptr : nodes;
}

cluster::adapter* nodes_to_tell(const nsp_core& nsp, const recipients& selection) {
  auto* const nodes = nsp.server().nodes.get();
  return nodes == nullptr || selection.local || nodes->publishes_alone() ? nullptr : nodes;
}

cluster::selection by_names(const recipients& selection) {
  auto names = selection.sockets;
  if (selection.sender) names.except.push_back(own_room_of(*selection.sender, selection.flags));
  return names;
}

recipients only(const socket_ref& socket_handle, const emit_flags& flags) {
  recipients selection;
  selection.sockets.rooms.push_back(own_room_of(socket_handle, flags));
  selection.flags = flags;
  return selection;
}

std::optional<cluster::event_image> image_for_nodes(const nsp_core& nsp,
                                                    const recipients& selection,
                                                    const socketio::frame_set& frames) {
  auto image = socketio::image_of(frames, nsp.address());
  if (!image) return image;
  image->is_volatile = selection.flags.is_volatile;
  image->compress = selection.flags.compress;
  return image;
}

std::vector<std::string> names_of(const std::vector<cluster::member>& members) {
  std::vector<std::string> names;
  names.reserve(members.size());
  for (const auto& member : members) names.push_back(member.name);
  return names;
}

error_code as_lane_full(error_code error) {
  return error == cluster::errc::link_full ? make_error_code(errc::lane_full) : error_code();
}

}  // namespace gossamer::detail
