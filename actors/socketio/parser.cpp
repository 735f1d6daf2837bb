// Runs a custom parser, such as that for msgpack, on a client's message. Its output is checked and
// copied into a `packet`, and its exceptions become errors.
#include "gossamer/parser.hpp"

#include "actors/socketio/args_block.hpp"
#include "actors/socketio/errc.hpp"
#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/packet.hpp"
#include "gossamer/placeholders.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <utility>

namespace gossamer {

void message_list::add(frame_kind kind, std::string_view message) {
  // A text frame begins with `4`, the Engine.IO type of a message.
  const std::string_view type = kind == frame_kind::text ? "4" : "";
  frames_.push_back(shared_frame::make(kind, {type, message}));
}

namespace socketio {
namespace {

// The array's first item is the event's name. With a custom parser, the name may be missing, or be
// neither text nor a number. Only catch-all handlers get such an event.
error_code set_parsed_event(const json_outline& outline, std::span<const bytes> attachments,
                            packet& decoded) {
  if (outline.kind != json_kind::array) return errc::invalid_payload;
  if (outline.item_count == 0) return {};
  decoded.args =
      args_view(outline.rest, outline.item_count - 1, attachments, decoded.storage.get());
  const auto kind = kind_at(outline.first.data(), outline.first.data() + outline.first.size());
  if (kind != json_kind::string && kind != json_kind::number) return {};
  return set_event_name(outline.first, decoded);
}

error_code set_payload(std::span<const bytes> attachments, packet& decoded) {
  if (decoded.payload.empty()) {
    const bool may_be_empty =
        decoded.type != packet_type::ack && decoded.type != packet_type::connect_error;
    return may_be_empty ? error_code() : make_error_code(errc::invalid_payload);
  }
  const json_outline outline = outline_json(decoded.payload, limits::json_depth_max);
  switch (decoded.type) {
    case packet_type::connect:
      if (outline.kind != json_kind::object) break;
      decoded.args = args_view(decoded.payload, 1, attachments, decoded.storage.get());
      return {};
    case packet_type::disconnect: break;
    case packet_type::event: return set_parsed_event(outline, attachments, decoded);
    case packet_type::ack:
      if (outline.kind != json_kind::array) break;
      decoded.args =
          args_view(outline.items, outline.item_count, attachments, decoded.storage.get());
      return {};
    case packet_type::connect_error:
      if (outline.kind == json_kind::object || outline.kind == json_kind::string) return {};
      break;
  }
  return errc::invalid_payload;
}

result<std::optional<packet>> checked_if_any(
    const result<std::optional<incoming_packet>>& incoming) {
  if (!incoming) return incoming.error();
  if (!*incoming) return std::optional<packet>();
  auto decoded = checked(**incoming);
  if (!decoded) return decoded.error();
  return std::optional<packet>(std::move(*decoded));
}

}  // namespace

result<packet> checked(const incoming_packet& incoming) {
  return checked_copy(
      {incoming.type, incoming.nsp, incoming.id, incoming.json, incoming.attachments});
}

result<packet> checked_copy(const outgoing_packet& parts) {
  if (parts.type > packet_type::connect_error) return errc::unknown_packet_type;
  if (parts.nsp.size() > limits::namespace_bytes_max) return errc::namespace_too_long;
  const std::size_t nsp_size = parts.nsp.size();
  auto* block = args_block::make(parts.json, parts.attachments.size(), parts.nsp);
  packet decoded;
  decoded.storage = args_block_ptr(block);
  const std::span<bytes> attachments = block->attachments();
  std::ranges::copy(parts.attachments, attachments.begin());
  decoded.type = parts.type;
  decoded.id = parts.id;
  decoded.nsp = block->text().substr(0, nsp_size);
  decoded.payload = block->text().substr(nsp_size);
  if (const auto error = set_payload(attachments, decoded)) return error;
  if (!attachments.empty() && !placeholders_in_range(decoded.payload, attachments.size())) {
    return errc::illegal_attachments;
  }
  return decoded;
}

result<std::optional<packet>> decode_text(const parser& custom_parser, std::string_view message,
                                          parser_memory_ptr& memory) {
  try {
    return checked_if_any(custom_parser.decode_text(message, memory));
  } catch (...) {
    return errc::invalid_payload;
  }
}

result<std::optional<packet>> decode_binary(const parser& custom_parser, const bytes& message,
                                            parser_memory_ptr& memory) {
  try {
    return checked_if_any(custom_parser.decode_binary(message, memory));
  } catch (...) {
    return errc::invalid_payload;
  }
}

}  // namespace socketio
}  // namespace gossamer
