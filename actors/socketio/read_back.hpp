// Decodes frames that were encoded here: for handlers of outgoing events, and for receivers that
// need the event in another form. Pure.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/socketio/packet.hpp"

#include <optional>

namespace gossamer {
class parser;
}

namespace gossamer::socketio {

/// `custom_parser` is the parser that encoded the frames; null for the default one. The packet
/// refers to `frames`. Empty if the parser does not understand its own messages.
[[nodiscard]] std::optional<packet> read_back(const frame_set& frames, const parser* custom_parser);

}  // namespace gossamer::socketio
