// Fuzzes the link of a Node application. Its messages must not depend on how the bytes are split,
// and their packets must reach other nodes unchanged.
#include "actors/socketio/image.hpp"
#include "gateway/program/npm_child/link_codec.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <cstdint>
#include <string_view>

using namespace gossamer;
using namespace gossamer::npm_child;

namespace {

void check_packet(const encoded_packet& packet) {
  static const auto opaque = opaque_parser();
  const socketio::packet_address address("/", opaque.get());
  const auto sent = frames_of(packet);
  const auto image = socketio::image_of(sent, address);
  GOSSAMER_CHECK(image.has_value() == !sent.empty());
  if (!image) return;
  const auto encode = [&](std::string_view json) {
    return socketio::encode_packet(packet_type::event, address, {}, json, image->attachments);
  };
  const auto arrived = encode(image->json.view());
  GOSSAMER_CHECK(std::ranges::equal(sent.frames(), arrived.frames(), {}, &shared_frame::wire,
                                    &shared_frame::wire));
  GOSSAMER_CHECK(encode(R"(["frames","z1"])").size_bytes() == sent.size_bytes());
}

/// The default parser's events get their offsets whatever their text is.
void check_json(const encoded_packet& packet) {
  static const auto json_parser = opaque_parser({true, true});
  const std::vector<bytes> frames(packet.frames.begin(), packet.frames.end());
  const auto encoded = socketio::encode_packet(packet_type::event, {"/", json_parser.get()}, {},
                                               R"(["frames","z1"])", frames);
  GOSSAMER_CHECK(encoded.frames().size() == frames.size());
}

void check_parts(std::string_view input) {
  event_parts parts;
  for (const event_part& part :
       wire::read_fields<std::vector<event_part>>(input).value_or(std::vector<event_part>())) {
    if (!parts.add(part, {})) GOSSAMER_CHECK(part.index >= part.count);
  }
}

std::vector<bytes> messages_in(std::string_view input, std::size_t piece_bytes) {
  std::vector<bytes> all;
  batch_reader reader;
  for (std::size_t at = 0; at < input.size() && !reader.has_failed(); at += piece_bytes) {
    reader.add(input.substr(at, piece_bytes));
    while (const auto message = reader.next()) {
      all.push_back(wire::write_message(*message));
      if (const auto* const event = std::get_if<from_app::broadcast>(&*message)) {
        check_packet(event->packet);
        check_json(event->packet);
      }
      if (const auto* const asked = std::get_if<from_app::ask_clients>(&*message))
        GOSSAMER_CHECK(ack_id_in(image_of(*asked)) == asked->ack_id);
    }
  }
  return all;
}

}  // namespace

// NOLINTNEXTLINE(readability-identifier-naming): libFuzzer chooses the name
extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  const std::string_view input(reinterpret_cast<const char*>(data), size);
  GOSSAMER_CHECK(messages_in(input, size) == messages_in(input, 1 + size % 7));
  (void)wire::read_fields<passed_upgrade>(input);
  check_parts(input);
  return 0;
}
