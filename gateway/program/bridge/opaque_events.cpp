#include "gateway/program/bridge/opaque_events.hpp"

#include <algorithm>
#include <charconv>

namespace gossamer::bridge {
namespace {

constexpr std::string_view before_argument = R"(["frames",)";

std::string_view content_of(std::string_view frame) {
  return frame.substr(std::min<std::size_t>(1, frame.size()));
}

shared_frame frame_of(std::string_view frame) {
  return frame.starts_with('4') ? shared_frame::make(frame_kind::text, {frame})
                                : shared_frame::make(frame_kind::binary, {content_of(frame)});
}

/// The offset that recovery has appended, as long as the marker; or an empty text.
std::string offset_in(std::string_view json) {
  if (!json.starts_with(before_argument)) return {};
  json.remove_prefix(before_argument.size());
  if (!json.starts_with('"')) return {};
  const auto digits = json.substr(1, std::min(json.find('"', 1) - 1, offset_marker.size()));
  return std::string(offset_marker.size() - digits.size(), '0').append(digits);
}

class frame_parser final : public parser {
 public:
  void encode(const outgoing_packet& packet, message_list& out) const override {
    std::string offset = offset_in(packet.json);
    for (const bytes& frame : packet.attachments) {
      std::string_view content = content_of(frame.view());
      std::string changed;
      const auto at = offset.empty() ? std::string_view::npos : content.rfind(offset_marker);
      if (at != std::string_view::npos) {
        content = changed.assign(content).replace(at, offset.size(), offset);
        offset.clear();
      }
      frame.view().starts_with('4') ? out.text(content) : out.binary(content);
    }
  }
  [[nodiscard]] result<std::optional<incoming_packet>> decode_text(
      std::string_view message, parser_memory_ptr& memory) const override {
    return with_frame('4', message, memory);
  }
  [[nodiscard]] result<std::optional<incoming_packet>> decode_binary(
      const bytes& message, parser_memory_ptr& memory) const override {
    return with_frame('b', message.view(), memory);
  }

 private:
  struct earlier_frames final : parser_memory {
    std::vector<bytes> all;
  };

  // Any frame may be the last one. Only `read_back` decodes, and it takes the last result.
  static std::optional<incoming_packet> with_frame(char kind, std::string_view content,
                                                   parser_memory_ptr& memory) {
    if (memory == nullptr) memory = std::make_unique<earlier_frames>();
    auto& frames = static_cast<earlier_frames&>(*memory).all;
    frames.push_back(bytes::filled(content.size() + 1, [&](char* to) {
      *to = kind;
      content.copy(to + 1, content.size());
    }));
    return incoming_packet{packet_type::event, "/", {}, R"(["frames"])", frames};
  }
};

}  // namespace

std::shared_ptr<const parser> opaque_parser() {
  return std::make_shared<frame_parser>();
}

socketio::frame_set frames_of(const encoded_packet& packet) {
  socketio::frame_set made;
  if (packet.frames.size() == 1) {
    made = socketio::frame_set(frame_of(packet.frames.front()));
  } else {
    std::vector<shared_frame> all(packet.frames.size());
    std::ranges::transform(packet.frames, all.begin(), frame_of);
    made = socketio::frame_set(std::move(all));
  }
  if (!packet.compress) made.set_plain_only();
  return made;
}

cluster::event_image image_of(const from_app::ask_clients& request) {
  const encoded_packet& packet = request.packet;
  return {std::string(request.to.nsp),
          bytes(std::string(before_argument) + std::to_string(request.ack_id) + "]"),
          std::vector<bytes>(packet.frames.begin(), packet.frames.end()), packet.is_volatile,
          packet.compress};
}

std::uint32_t ack_id_in(const cluster::event_image& image) {
  const std::string_view json = image.json.view();
  std::uint32_t id = 0;
  if (json.starts_with(before_argument))
    (void)std::from_chars(json.data() + before_argument.size(), json.data() + json.size(), id);
  return id;
}

}  // namespace gossamer::bridge
