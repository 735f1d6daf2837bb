#include "actors/adapter/other_nodes.hpp"

namespace gossamer::detail {

namespace {

std::string own_room_of(const socket_ref& who, const emit_flags& flags) {
  return flags.foreign_id ? *flags.foreign_id : id_of(who);
}

}  // namespace

cluster::adapter* nodes_for(const nsp_core& nsp, const recipients& which) {
  auto* const nodes = nsp.server().nodes.get();
  return nodes == nullptr || which.local || nodes->is_alone() ? nullptr : nodes;
}

cluster::adapter* nodes_to_tell(const nsp_core& nsp, const recipients& which) {
  auto* const nodes = nsp.server().nodes.get();
  return nodes == nullptr || which.local || nodes->publishes_alone() ? nullptr : nodes;
}

cluster::selection by_names(const recipients& which) {
  auto names = which.sockets;
  if (which.sender) names.except.push_back(own_room_of(*which.sender, which.flags));
  return names;
}

recipients only(const socket_ref& who, const emit_flags& flags) {
  recipients which;
  which.sockets.rooms.push_back(own_room_of(who, flags));
  which.flags = flags;
  return which;
}

std::optional<cluster::event_image> image_for_nodes(const nsp_core& nsp, const recipients& to,
                                                    const socketio::frame_set& frames) {
  auto image = socketio::image_of(frames, nsp.address());
  if (!image) return image;
  image->is_volatile = to.flags.is_volatile;
  image->compress = to.flags.compress;
  return image;
}

std::vector<std::string> names_of(const std::vector<cluster::member>& members) {
  std::vector<std::string> names;
  names.reserve(members.size());
  for (const auto& one : members) names.push_back(one.name);
  return names;
}

error_code as_lane_full(error_code why) {
  return why == cluster::errc::link_full ? make_error_code(errc::lane_full) : error_code();
}

}  // namespace gossamer::detail
