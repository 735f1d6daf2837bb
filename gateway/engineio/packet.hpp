// Engine.IO packets: one character for the type, then the data.
//
//                              revision 4              revision 3
//     text, WebSocket or poll  4hello                  4hello
//     binary, WebSocket        the bytes               0x04, the bytes
//     binary, in a text poll   b + base64              b4 + base64
#pragma once

#include "gateway/engineio/options.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/result.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::engineio {

/// The numbers are those of the protocol.
enum class packet_type : std::uint8_t {
  open = 0,
  close = 1,
  ping = 2,
  pong = 3,
  message = 4,
  upgrade = 5,
  noop = 6
};

/// One received packet. `data` points into the decoded input.
struct packet {
  enum class form : std::uint8_t {
    text,
    base64,  // A binary message inside text. `data` is still base64.
    binary,  // A WebSocket binary frame. `data` is the message.
  };
  packet_type type = packet_type::noop;
  form encoding = form::text;
  std::string_view data;
  bool operator==(const packet&) const = default;
};

/// Reads the text of one packet: part of a payload, or a WebSocket text frame.
/// Errors: `errc::bad_packet` if the text is empty or has no known type.
[[nodiscard]] result<packet> decode_packet(std::string_view text);

/// Reads the text of one packet in revision 3, where a type follows the `b`. As in the reference
/// implementation, binary data of unknown type becomes a noop, not an error.
[[nodiscard]] result<packet> decode_packet_v3(std::string_view text);
/// Reads a WebSocket binary frame or a binary part of a payload in revision 3: a type byte, then
/// the data. Binary data of unknown type becomes a noop.
[[nodiscard]] packet decode_binary_v3(std::string_view data);

/// A WebSocket binary frame of revision 4 is a message without a type character.
[[nodiscard]] inline packet binary_message(std::string_view data) {
  return {packet_type::message, packet::form::binary, data};
}

[[nodiscard]] constexpr char type_character(packet_type type) {
  return static_cast<char>('0' + static_cast<int>(type));
}

/// The first packet of a session that starts on `transport`: `0{"sid":…}` with exactly the keys
/// sid, upgrades, pingInterval, pingTimeout and maxPayload.
[[nodiscard]] std::string open_packet(const options& settings, std::string_view sid,
                                      transport_name transport);

}  // namespace gossamer::engineio
