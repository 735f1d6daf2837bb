#include "actors/socketio/read_back.hpp"

#include "actors/socketio/decoder.hpp"
#include "actors/socketio/errc.hpp"

namespace gossamer::socketio {

result<std::optional<incoming_packet>> whole_packet_parser::decode_text(std::string_view,
                                                                        parser_memory_ptr&) const {
  return make_error_code(errc::invalid_payload);
}

result<std::optional<incoming_packet>> whole_packet_parser::decode_binary(
    const bytes&, parser_memory_ptr&) const {
  return make_error_code(errc::invalid_payload);
}

std::optional<packet> read_back(const frame_set& frames, const parser* custom_parser) {
  const auto list = frames.frames();
  if (list.empty()) return std::nullopt;
  if (const auto* const whole_parser = dynamic_cast<const whole_packet_parser*>(custom_parser)) {
    auto whole = checked(whole_parser->decode(list));
    return whole ? std::optional(std::move(*whole)) : std::nullopt;
  }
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
