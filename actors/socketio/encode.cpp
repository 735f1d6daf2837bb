// Writes Socket.IO packets as frames that all receivers share. The usual event is joined from its
// pieces in one allocation. A custom parser, or binary attachments, need the whole JSON array
// first; in it, a numbered placeholder object stands for each attachment.
#include "actors/socketio/encode.hpp"

#include "actors/socketio/errc.hpp"
#include "gossamer/json.hpp"
#include "gossamer/json_marks.hpp"
#include "gossamer/json_string.hpp"
#include "gossamer/placeholders.hpp"

#include <string>
#include <vector>

namespace gossamer::socketio {
namespace {

// The pieces of a text message before its JSON: `4` type [count `-`] [nsp `,`] [id].
struct prefix {
  prefix(packet_type type, std::string_view name, const std::optional<ack_id>& id,
         std::size_t attachment_count)
      : nsp(name == "/" ? std::string_view() : name) {
    head += '4';
    const int type_number = static_cast<int>(type);
    // With attachments, an event (type 2) becomes type 5, and an ack (type 3) becomes type 6.
    head += static_cast<char>('0' + type_number + (attachment_count == 0 ? 0 : 3));
    if (attachment_count != 0) head += std::to_string(attachment_count) + "-";
    if (id) id->append_to(number);
  }
  [[nodiscard]] std::string_view comma() const { return nsp.empty() ? "" : ","; }

  std::string head;
  std::string_view nsp;
  std::string number;
};

frame_set with_attachments(shared_frame text, std::span<const bytes> attachments) {
  if (attachments.empty()) return frame_set(std::move(text));
  std::vector<shared_frame> frames;
  frames.reserve(attachments.size() + 1);
  frames.push_back(std::move(text));
  for (const auto& attachment : attachments) {
    frames.push_back(shared_frame::make(frame_kind::binary, {attachment.view()}));
  }
  return frame_set(std::move(frames));
}

// Encodes with a custom parser. Returns no frames if the parser throws.
frame_set encode_by(const parser& custom_parser, const outgoing_packet& packet) {
  message_list messages;
  try {
    custom_parser.encode(packet, messages);
  } catch (...) {
    return {};
  }
  auto frames = messages.take();
  return frames.size() == 1 ? frame_set(std::move(frames.front())) : frame_set(std::move(frames));
}

// Encodes an event or an ack by first writing its whole JSON array. Placeholders get new numbers,
// because `arguments` may be a slice of another packet's arguments.
frame_set encode_array(packet_type type, const packet_address& address, std::optional<ack_id> id,
                       std::optional<std::string_view> name, const args_view& arguments) {
  scratch_text text;
  std::vector<bytes> attachments;
  json_writer writer(*text, attachments);
  writer.begin_array();
  if (name) writer.string(*name);
  writer.splice(arguments);
  writer.end_array();
  if (address.parser == nullptr && !fits_default_parser(*text, attachments.size())) return {};
  return encode_packet(type, address, id, *text, attachments);
}

}  // namespace

frame_set encode_packet(packet_type type, const packet_address& address, std::optional<ack_id> id,
                        std::string_view json, std::span<const bytes> attachments) {
  if (address.parser != nullptr)
    return encode_by(*address.parser, {type, address.nsp, id, json, attachments});
  const prefix header(type, address.nsp, id, attachments.size());
  return with_attachments(
      shared_frame::make(frame_kind::text,
                         {header.head, header.nsp, header.comma(), header.number, json}),
      attachments);
}

frame_set encode_connect(const packet_address& address, std::string_view sid,
                         std::optional<std::string_view> pid) {
  std::string json = "{\"sid\":";
  append_json_string(json, sid);
  if (pid) {
    json += ",\"pid\":";
    append_json_string(json, *pid);
  } else if (address.parser != nullptr) {  // Node hands `pid: undefined` to its parser.
    json += ",\"pid\":";
    json += marks::undefined;
  }
  json += '}';
  return encode_packet(packet_type::connect, address, {}, json);
}

frame_set encode_connect_error(const packet_address& address, std::string_view message,
                               std::string_view data_json) {
  std::string json = "{\"message\":";
  append_json_string(json, message);
  if (!data_json.empty()) {
    json += ",\"data\":";
    json += data_json;
  }
  json += '}';
  return encode_packet(packet_type::connect_error, address, {}, json);
}

// The packet is `41/nsp,`. It keeps the comma although no payload follows, as in Node.
frame_set encode_disconnect(const packet_address& address) {
  return encode_packet(packet_type::disconnect, address, {}, {});
}

result<frame_set> encode_event(const packet_address& address, std::optional<ack_id> id,
                               std::string_view name, const args_view& arguments) {
  if (is_reserved_event(name)) return errc::reserved_event_name;
  if (address.parser != nullptr || !arguments.attachments().empty() || !is_plain_json(name)) {
    auto frames = encode_array(packet_type::event, address, id, name, arguments);
    if (address.parser == nullptr && frames.frames().empty()) return errc::illegal_attachments;
    return frames;
  }
  const prefix header(packet_type::event, address.nsp, id, 0);
  return frame_set(shared_frame::make(
      frame_kind::text, {header.head, header.nsp, header.comma(), header.number, "[\"", name,
                         arguments.empty() ? "\"" : "\",", arguments.items(), "]"}));
}

frame_set encode_ack(const packet_address& address, ack_id id, const args_view& arguments) {
  if (address.parser != nullptr || !arguments.attachments().empty()) {
    return encode_array(packet_type::ack, address, id, {}, arguments);
  }
  const prefix header(packet_type::ack, address.nsp, id, 0);
  return frame_set(shared_frame::make(
      frame_kind::text,
      {header.head, header.nsp, header.comma(), header.number, "[", arguments.items(), "]"}));
}

}  // namespace gossamer::socketio
