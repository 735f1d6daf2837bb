// Encodes Socket.IO packets (protocol 5) into frames, with the default parser or another one.
//
// Pure. A packet is encoded once for all receivers. The text frame's payload begins with
// Engine.IO's `4`. A packet with attachments is a binary one (type 5 or 6,
// `451-["a",{"_placeholder":true, "num":0}]`): one binary frame for each attachment follows the
// text.
//
// Errors: errc::reserved_event_name for events. A parser that throws gives no frames.
// Arguments that fail `fits_default_parser` give errc::illegal_attachments for an event, and no
// frames for an ack.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "actors/socketio/packet.hpp"
#include "gossamer/args.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/result.hpp"

#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::socketio {

/// The namespace of a packet, and the parser of its server (null: the default one).
struct packet_address {
  packet_address(std::string_view name,
                 const gossamer::parser* custom_parser = nullptr)  // NOLINT: a name is enough
      : nsp(name), parser(custom_parser) {}
  packet_address(const std::string& name) : nsp(name) {}  // NOLINT
  packet_address(const char* name) : nsp(name) {}         // NOLINT
  std::string_view nsp;
  const gossamer::parser* parser = nullptr;
};

/// `json` is the whole payload or empty. Its placeholders have the numbers of the attachments.
[[nodiscard]] frame_set encode_packet(packet_type type, const packet_address& address,
                                      std::optional<ack_id> id, std::string_view json,
                                      std::span<const bytes> attachments = {});

/// `40{"sid":"…"}`, with `pid` if recovery is on.
[[nodiscard]] frame_set encode_connect(const packet_address& address, std::string_view sid,
                                       std::optional<std::string_view> pid = {});
/// `44/random,{"message":"Invalid namespace"}`. `data_json`, if not empty, is the JSON of `data`.
[[nodiscard]] frame_set encode_connect_error(const packet_address& address,
                                             std::string_view message,
                                             std::string_view data_json = {});
[[nodiscard]] frame_set encode_disconnect(const packet_address& address);

[[nodiscard]] result<frame_set> encode_event(const packet_address& address,
                                             std::optional<ack_id> id, std::string_view name,
                                             const args_view& arguments);
/// The answer to a packet with an id.
[[nodiscard]] frame_set encode_ack(const packet_address& address, ack_id id,
                                   const args_view& arguments);

}  // namespace gossamer::socketio
