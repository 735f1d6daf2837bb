// The interface of a parser, which sets the format of the packets between a server and its clients.
//
//     gossamer::options options;
//     options.parser = gossamer::msgpack_parser();
//
// A server has one parser, whose format all of its clients speak. Without a parser, it speaks the
// default format of Socket.IO. An application's own parser derives from `gossamer::parser`;
// docs/api/parsers.md has an example.
//
// Between the application and a parser, a packet always has the same form: a type, a namespace, an
// optional id, and its payload as JSON text with binaries beside it. So handlers, typed arguments,
// rooms and other nodes do not depend on the parser.
//
//     application -> JSON text, binaries -> encode() -> messages, shared by all receivers
//     message -> decode_text() / decode_binary() -> JSON text, binaries -> application
//
// The payload is the client's or the server's object for `connect`, an array that begins with the
// event's name for `event`, an array for `ack`, an object for `connect_error`, and empty for
// `disconnect`. A binary in it is `{"_placeholder":true,"num":i}`, where i is the index into
// `attachments`. Values that JSON does not have are marked in white space, see json_marks.hpp.
//
// A parser must be able to decode the events that it has encoded, because the handlers of outgoing
// events receive them that way.
//
// The includes help to write a parser: `from_json<T>` and `to_json` convert typed values,
// `find_placeholders` finds the binaries, `append_json_string` and `marks` write the text.
//
// Runs on: any thread, several at once; a parser has no state of its own.
// Errors: a message that does not decode, or for which the parser throws, closes the connection. A
// packet for which `encode` throws is not sent.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/bytes.hpp"
#include "gossamer/json_codec.hpp"    // IWYU pragma: export
#include "gossamer/json_marks.hpp"    // IWYU pragma: export
#include "gossamer/json_string.hpp"   // IWYU pragma: export
#include "gossamer/placeholders.hpp"  // IWYU pragma: export
#include "gossamer/result.hpp"
#include "gossamer/shared_frame.hpp"

#include <bit>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer {

using socketio::ack_id;

/// The numbers are those of the Socket.IO protocol.
enum class packet_type : std::uint8_t {
  connect = 0,
  disconnect = 1,
  event = 2,
  ack = 3,
  connect_error = 4,  // Only the server sends this. A client that sends it is disconnected.
};

/// One packet to encode. Its views are valid until `encode` returns.
struct outgoing_packet {
  packet_type type = packet_type::event;
  std::string_view nsp = "/";
  std::optional<ack_id> id;
  std::string_view json;  // The payload as JSON text.
  std::span<const bytes> attachments;
};

/// One decoded packet. The server checks its parts: JSON, reserved event names, placeholders
/// without binaries, sizes.
struct incoming_packet {
  packet_type type = packet_type::event;
  std::string nsp = "/";
  std::optional<ack_id> id;
  std::string json;
  std::vector<bytes> attachments;
};

/// The messages of one packet, in order.
class message_list {
 public:
  void text(std::string_view message) { add(frame_kind::text, message); }
  void binary(std::string_view message) { add(frame_kind::binary, message); }
  [[nodiscard]] std::vector<shared_frame> take() { return std::move(frames_); }

 private:
  void add(frame_kind kind, std::string_view message);
  std::vector<shared_frame> frames_;
};

/// The base of the state that a parser keeps for a connection while a packet of several messages
/// arrives. Most formats need no such state.
class parser_memory {
 public:
  virtual ~parser_memory() = default;
};
using parser_memory_ptr = std::unique_ptr<parser_memory>;

class parser {
 public:
  virtual ~parser() = default;

  /// Encodes a packet once for all receivers. Gives `output` at least one message.
  virtual void encode(const outgoing_packet& packet, message_list& output) const = 0;

  /// Takes a message of one connection. Returns a packet, nothing if more messages are needed, or
  /// an error. `memory` belongs to the connection and is empty at first.
  [[nodiscard]] virtual result<std::optional<incoming_packet>> decode_text(
      std::string_view message, parser_memory_ptr& memory) const = 0;
  [[nodiscard]] virtual result<std::optional<incoming_packet>> decode_binary(
      const bytes& message, parser_memory_ptr& memory) const = 0;
};

/// Returns the parser for socket.io-msgpack-parser 3, which sends a packet as one binary message.
[[nodiscard]] std::shared_ptr<const parser> msgpack_parser();

}  // namespace gossamer
