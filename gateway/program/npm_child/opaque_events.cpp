// A Socket.IO parser that passes on the frames that a Node application has encoded, without
// decoding them. It changes only the offset, the last argument that connection state recovery
// needs, for which the application has left `offset_marker`.
#include "gateway/program/npm_child/opaque_events.hpp"

#include "actors/socketio/read_back.hpp"

#include <algorithm>
#include <charconv>

namespace gossamer::npm_child {
namespace {

constexpr std::string_view before_argument = R"(["frames",)";

/// Returns a frame without its first byte, which is `4` for text and `b` for binary data.
std::string_view content_of(std::string_view frame) {
  return frame.substr(std::min<std::size_t>(1, frame.size()));
}

shared_frame frame_of(std::string_view frame) {
  return frame.starts_with('4') ? shared_frame::make(frame_kind::text, {frame})
                                : shared_frame::make(frame_kind::binary, {content_of(frame)});
}

/// Returns the offset that recovery has appended to the event, padded to the length of
/// `offset_marker`. Returns an empty text if the event has no offset.
std::string offset_in(std::string_view json) {
  if (!json.starts_with(before_argument)) return {};
  json.remove_prefix(before_argument.size());
  if (!json.starts_with('"')) return {};
  const auto digits = json.substr(1, std::min(json.find('"', 1) - 1, offset_marker.size()));
  return std::string(offset_marker.size() - digits.size(), '0').append(digits);
}

class frame_parser final : public socketio::whole_packet_parser {
 public:
  explicit frame_parser(parser_settings settings) : settings_(std::move(settings)) {}

  void encode(const outgoing_packet& packet, message_list& output) const override {
    std::string offset = offset_in(packet.json);
    const auto frames = packet.attachments.empty()
                            ? settings_.parts->find(last_number_in(packet.json))
                            : packet.attachments;
    for (const bytes& frame : frames) {
      const bool is_text = frame.view().starts_with('4');
      const std::string_view content = content_of(frame.view());
      const auto changed = !settings_.is_json ? replace_marker(content, offset)
                           : is_text          ? set_last_argument(content, offset)
                                              : std::nullopt;
      if (changed) offset.clear();
      const std::string_view payload = changed ? std::string_view(*changed) : content;
      if (is_text) {
        output.text(payload);
      } else {
        output.binary(payload);
      }
    }
  }
  [[nodiscard]] incoming_packet decode(std::span<const shared_frame> frames) const override {
    incoming_packet event{packet_type::event, "/", {}, R"(["frames"])", {}};
    event.attachments.reserve(frames.size());
    for (const shared_frame& frame : frames) {
      const bool is_text = frame.kind() == frame_kind::text;
      const std::string_view content = is_text ? content_of(frame.payload()) : frame.payload();
      event.attachments.push_back(bytes::filled(content.size() + 1, [&](char* output) {
        *output = is_text ? '4' : 'b';
        content.copy(output + 1, content.size());
      }));
    }
    return event;
  }

 private:
  static std::optional<std::string> replace_marker(std::string_view content,
                                                   std::string_view offset) {
    const auto place = offset.empty() ? std::string_view::npos : content.rfind(offset_marker);
    if (place == std::string_view::npos) return std::nullopt;
    return std::string(content).replace(place, offset.size(), offset);
  }

  /// Makes the offset the last argument of a JSON packet, or removes the marker if this node has no
  /// recovery. Returns nothing if the packet needs no change.
  [[nodiscard]] std::optional<std::string> set_last_argument(std::string_view content,
                                                             std::string_view offset) const {
    static const std::string marked_end = ",\"" + std::string(offset_marker) + "\"]";
    const bool has_marker = content.ends_with(marked_end);
    if (!content.ends_with(']') || (offset.empty() && (settings_.has_recovery || !has_marker)))
      return std::nullopt;
    content.remove_suffix(has_marker ? marked_end.size() : 1);
    std::string changed(content);
    if (!offset.empty()) changed.append(",\"").append(offset).append("\"");
    return changed += ']';
  }

  const parser_settings settings_;
};

}  // namespace

std::shared_ptr<const parser> opaque_parser(parser_settings settings) {
  return std::make_shared<frame_parser>(std::move(settings));
}

socketio::frame_set frames_of(const encoded_packet& packet) {
  socketio::frame_set output;
  if (packet.frames.size() == 1) {
    output = socketio::frame_set(frame_of(packet.frames.front()));
  } else {
    std::vector<shared_frame> frames(packet.frames.size());
    std::ranges::transform(packet.frames, frames.begin(), frame_of);
    output = socketio::frame_set(std::move(frames));
  }
  if (!packet.compress) output.set_plain_only();
  return output;
}

cluster::event_image image_of(const from_app::ask_clients& request) {
  const encoded_packet& packet = request.packet;
  return {std::string(request.selection.nsp),
          bytes(std::string(before_argument) + std::to_string(request.ack_id) + "]"),
          std::vector<bytes>(packet.frames.begin(), packet.frames.end()), packet.is_volatile,
          packet.compress};
}

cluster::event_image image_of_parts(std::string_view nsp, const encoded_packet& packet,
                                    std::uint32_t ack_id, std::uint64_t key) {
  const std::string json =
      std::string(before_argument) + std::to_string(ack_id) + "," + std::to_string(key) + "]";
  return {std::string(nsp), bytes(json), {}, packet.is_volatile, packet.compress};
}

std::uint64_t last_number_in(std::string_view json) {
  std::uint64_t number = 0;
  json.remove_prefix(json.rfind(',') + 1);
  (void)std::from_chars(json.data(), json.data() + json.size(), number);
  return number;
}

std::uint32_t ack_id_in(const cluster::event_image& image) {
  const std::string_view json = image.json.view();
  std::uint32_t id = 0;
  if (json.starts_with(before_argument))
    (void)std::from_chars(json.data() + before_argument.size(), json.data() + json.size(), id);
  return id;
}

}  // namespace gossamer::npm_child
