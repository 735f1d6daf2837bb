#include "actors/socketio/read_back.hpp"

#include "actors/socketio/decoder.hpp"
#include "gossamer/parser.hpp"

namespace gossamer::socketio {

std::optional<packet> read_back(const frame_set& frames, const parser* custom_parser) {
  const auto list = frames.frames();
  socketio::decoder decoder;
  parser_memory_ptr memory;
  std::optional<packet> decoded;
  for (const auto& frame : list) {
    const bool is_text = frame.kind() == frame_kind::text;
    // The payload of a text frame begins with Engine.IO's type.
    const auto content = frame.payload().substr(is_text ? 1 : 0);
    auto outcome = [&] {
      if (custom_parser != nullptr) {
        return is_text ? decode_text(*custom_parser, content, memory)
                       : decode_binary(*custom_parser, bytes(content), memory);
      }
      return is_text ? decoder.on_text(content, {.attachments_max = list.size()})
                     : decoder.on_binary(bytes(content));
    }();
    if (!outcome) return std::nullopt;
    decoded = std::move(*outcome);
  }
  return decoded;
}

}  // namespace gossamer::socketio
