// The errors of decoding and sending Socket.IO packets.
//
// Where Node's socket.io-parser has a text for an error, our error has the same text. It appears in
// logs and as the description of an `error` event.
#pragma once

#include "gossamer/result.hpp"

#include <type_traits>

namespace gossamer::socketio {

enum class errc {
  unknown_packet_type = 1,  // The message is empty, or does not begin with 0 to 6.
  /// The attachment count is missing, zero or not a number, or the JSON refers to an attachment
  /// that does not exist.
  illegal_attachments,
  too_many_attachments,
  /// The payload is not JSON, is too deep, does not suit the packet type, or names a reserved
  /// event.
  invalid_payload,
  text_inside_binary,     // A text message has come while attachments are missing.
  binary_without_header,  // A binary message has come that no packet announced.
  namespace_too_long,
  event_name_too_long,
  reserved_event_name,  // The application wants to emit a reserved name.
  too_many_acks,        // The socket already waits for as many acks as it may.
  ack_id_in_use,
};

[[nodiscard]] const boost::system::error_category& socketio_category() noexcept;
[[nodiscard]] error_code make_error_code(errc code) noexcept;

}  // namespace gossamer::socketio

template <>
struct boost::system::is_error_code_enum<gossamer::socketio::errc> : std::true_type {};
