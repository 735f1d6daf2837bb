// Lets rooms, other nodes and connection state recovery carry packets that a Node application has
// encoded, in any format, without decoding them.
//
// To the server, such a packet is the event `["frames"]` with one attachment for each frame. An
// event that is stored for recovery has `offset_marker` as its last argument. The offset replaces
// the marker, padded with leading zeros, because binary formats state the lengths of their texts.
//
// An event that is too large for one message has no attachments, and is `["frames",ID,KEY]`, where
// ID is its ack id. Its frames have arrived in parts under that key; see event_parts.hpp.
//
// Pure.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "gateway/program/npm_child/event_parts.hpp"
#include "gateway/program/npm_child/link_messages.hpp"
#include "gossamer/parser.hpp"
#include "runtime/cluster/event_image.hpp"

#include <memory>

namespace gossamer::npm_child {

inline constexpr std::string_view offset_marker = "gossamer-offs";

struct parser_settings {
  /// True if the application has Socket.IO's default parser. The marker is then added to or removed
  /// from the events of a node that has another setting for recovery.
  bool is_json = false;
  bool has_recovery = false;
  std::shared_ptr<const event_parts> parts = std::make_shared<event_parts>();
};

[[nodiscard]] std::shared_ptr<const parser> opaque_parser(parser_settings settings = {});
[[nodiscard]] socketio::frame_set frames_of(const encoded_packet& packet);
/// Returns the request's event in the form for other nodes, with the ack id that its frames
/// contain.
[[nodiscard]] cluster::event_image image_of(const from_app::ask_clients& request);
/// Returns the form for other nodes of an event whose frames have been sent in parts.
[[nodiscard]] cluster::event_image image_of_parts(std::string_view nsp,
                                                  const encoded_packet& packet,
                                                  std::uint32_t ack_id, std::uint64_t key);
/// Returns the number after the last comma of a JSON text, such as the KEY of a large event, or 0.
[[nodiscard]] std::uint64_t last_number_in(std::string_view json);
/// Returns the ack id that `image_of` or `image_of_parts` has put into an event, or 0.
[[nodiscard]] std::uint32_t ack_id_in(const cluster::event_image& image);

}  // namespace gossamer::npm_child
