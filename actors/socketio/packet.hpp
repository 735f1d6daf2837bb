// A decoded Socket.IO packet (protocol 5), and the checks for the packets of custom parsers.
//
// Binary events and acks become `event` and `ack` with attachments, so that the code which handles
// a packet need not know how it travelled.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/result.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::socketio {

using gossamer::packet_type;

/// True for the names that an application may not use for events, and that clients may not send.
[[nodiscard]] bool is_reserved_event(std::string_view name);

/// A packet is valid as long as the text it was decoded from. A packet with attachments owns its
/// text.
struct packet {
  packet_type type = packet_type::connect;
  std::string_view nsp = "/";
  std::optional<ack_id> id;
  /// The JSON text of the whole payload, or empty. For a connect, the payload is the auth object.
  std::string_view payload;
  /// The items after an event's name, or all items of an ack. For a connect from a custom parser,
  /// this is the auth object, because only such a parser can put binaries into it.
  args_view args;
  /// False for an event without a payload, which Node delivers to catch-all handlers only.
  bool has_name = false;

  /// Returns the decoded name of an event. A numeric name has JavaScript's spelling.
  [[nodiscard]] std::string_view name() const {
    return decoded_name.empty() ? plain_name : std::string_view(decoded_name);
  }

  std::string_view plain_name;  // The event's name, if it needed no decoding.
  std::string decoded_name;     // The event's name, if it had to be decoded.
  args_block_ptr storage;       // Owns the text of a packet with attachments.
};

/// Sets the name of an event from its text in the payload: a JSON string or, as in Node, a number,
/// which JavaScript turns into a string. Errors: errc::invalid_payload (reserved),
/// event_name_too_long.
[[nodiscard]] error_code set_event_name(std::string_view raw, packet& decoded);

/// These two decode a client's message with a custom parser, and check the result. They return no
/// packet if more messages must follow. The packet owns its text.
[[nodiscard]] result<std::optional<packet>> decode_text(const parser& custom_parser,
                                                        std::string_view message,
                                                        parser_memory_ptr& memory);
[[nodiscard]] result<std::optional<packet>> decode_binary(const parser& custom_parser,
                                                          const bytes& message,
                                                          parser_memory_ptr& memory);
/// Checks the output of a parser, and converts it to a packet that owns its text.
/// Errors: errc::invalid_payload, illegal_attachments, namespace_too_long, event_name_too_long.
[[nodiscard]] result<packet> checked(const incoming_packet& incoming);
/// Does the same for parts that the caller only views.
[[nodiscard]] result<packet> checked_copy(const outgoing_packet& parts);

}  // namespace gossamer::socketio
