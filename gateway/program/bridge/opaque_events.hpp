// Lets rooms, other nodes and recovery carry packets that the application has encoded, in any
// format.
//
// To them, a packet is the event `["frames"]` with one attachment for each frame. An event that is
// stored for recovery has `offset_marker` as its last argument. The offset replaces it, with
// leading zeros, because binary formats state the lengths of their texts.
//
// Pure.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "gateway/program/bridge/link_messages.hpp"
#include "gossamer/parser.hpp"
#include "runtime/cluster/event_image.hpp"

#include <memory>

namespace gossamer::bridge {

inline constexpr std::string_view offset_marker = "gossamer-offs";

[[nodiscard]] std::shared_ptr<const parser> opaque_parser();
[[nodiscard]] socketio::frame_set frames_of(const encoded_packet& packet);
/// The event for other nodes, with the ack id that its frames contain.
[[nodiscard]] cluster::event_image image_of(const from_app::ask_clients& request);
/// That id; 0 if the image has none.
[[nodiscard]] std::uint32_t ack_id_in(const cluster::event_image& image);

}  // namespace gossamer::bridge
