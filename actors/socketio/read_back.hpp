// Decodes frames that this server has encoded: for handlers of outgoing events, and for receivers
// that need the event in another form. Pure.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/socketio/packet.hpp"
#include "gossamer/parser.hpp"

#include <optional>
#include <span>

namespace gossamer::socketio {

/// A parser that cannot tell from a frame whether it is the packet's last. It never gets the
/// messages of clients, and `read_back` gives it all frames at once.
class whole_packet_parser : public parser {
 public:
  [[nodiscard]] virtual incoming_packet decode(std::span<const shared_frame> frames) const = 0;

  [[nodiscard]] result<std::optional<incoming_packet>> decode_text(
      std::string_view message, parser_memory_ptr& memory) const final;
  [[nodiscard]] result<std::optional<incoming_packet>> decode_binary(
      const bytes& message, parser_memory_ptr& memory) const final;
};

/// Returns the packet in `frames`, which refers to their bytes. `custom_parser` has encoded them,
/// and is null for the default format. Returns nothing if the parser does not understand its own
/// messages.
[[nodiscard]] std::optional<packet> read_back(const frame_set& frames, const parser* custom_parser);

}  // namespace gossamer::socketio
