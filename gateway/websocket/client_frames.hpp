// The client's side of RFC 6455 for tests and load generators: makes frames, legal or illegal, and
// reads the server's frames. The server does not use it.
#pragma once

#include "gateway/websocket/frame_header.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::websocket {

enum class length_form : std::uint8_t { shortest, seven_bits, two_bytes, eight_bytes };

/// A frame from a client. The defaults make a legal frame.
struct client_frame {
  opcode code = opcode::text;
  std::string_view payload = {};
  bool final = true;
  std::uint32_t mask = 0x5ac37d19;  // The masking key, with its bytes in wire order.
  bool masked = true;
  std::uint8_t reserved_bits = 0;  // RSV1 counts as 4, RSV2 as 2, and RSV3 as 1.
  length_form length = length_form::shortest;
};

/// Appends the frame's bytes to `output`.
void append_to(std::string& output, const client_frame& frame);
[[nodiscard]] std::string encode(const client_frame& frame);

/// The payload of a close frame.
[[nodiscard]] std::string close_payload(std::uint16_t code, std::string_view reason = {});

/// A frame from a server.
struct server_frame {
  opcode code = opcode::text;
  bool final = true;
  bool deflated = false;  // The bit RSV1 is set.
  std::string_view payload = {};
};

/// Removes the first frame from `input`. Returns nothing if the frame is incomplete; `input` is
/// then unchanged. Lengths and opcodes are not checked: the server is gossamer itself.
[[nodiscard]] std::optional<server_frame> take_server_frame(std::string_view& input);

}  // namespace gossamer::websocket
