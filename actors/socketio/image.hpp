// Events between the form for clients, frames, and the form for nodes, `cluster::event_image`.
//
// Pure.
#pragma once

#include "actors/socketio/encode.hpp"
#include "actors/socketio/packet.hpp"
#include "runtime/cluster/event_image.hpp"

#include <optional>
#include <string_view>
#include <vector>

namespace gossamer::socketio {

/// Cuts an event out of its frames, which `address` has encoded, perhaps with an ack id. Empty if
/// the parser does not understand its own messages.
[[nodiscard]] std::optional<cluster::event_image> image_of(const frame_set& frames,
                                                           const packet_address& address);
/// An event that is not for clients.
[[nodiscard]] cluster::event_image image_of(std::string_view nsp, std::string_view event,
                                            const args_view& arguments);
/// The event in an image of another node. The packet owns its text.
/// Errors: those of `checked`; errc::invalid_payload if it has no name.
[[nodiscard]] result<packet> event_in(const cluster::event_image& image);
/// The values of an answer: `json` is an array. Empty if it is not.
[[nodiscard]] args args_in(const bytes& json, const std::vector<bytes>& attachments);

}  // namespace gossamer::socketio
