// The header of one frame from a client (RFC 6455, 5.2), and the checks that need only the header.
//
//      byte 0             byte 1                         then
//     [FIN RSV RSV RSV | opcode (4)] [MASK | length (7)] [length: 0, 2 or 8] [masking key: 4]
#pragma once

#include "gateway/websocket/errc.hpp"

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string_view>

namespace gossamer::websocket {

enum class opcode : std::uint8_t {
  continuation = 0,
  text = 1,
  binary = 2,
  close = 8,
  ping = 9,
  pong = 10,
};

inline constexpr std::size_t frame_header_bytes_max = 14;
inline constexpr std::size_t control_payload_bytes_max = 125;

struct frame_header {
  std::uint64_t payload_bytes = 0;
  std::uint32_t mask = 0;  // The masking key, with its bytes in wire order.
  std::uint8_t bytes = 0;  // The size of the header itself.
  opcode code = opcode::continuation;
  bool final = false;
  bool deflated = false;    // RSV1 is set: this is the first frame of a deflated message.
  errc error = errc::none;  // The broken rule, if the header is illegal.

  [[nodiscard]] bool is_control() const { return static_cast<std::uint8_t>(code) >= 8; }
};

enum class header_state : std::uint8_t { incomplete, illegal, complete };

namespace detail {

constexpr bool is_known_opcode(unsigned code) {
  return code <= 2 || (code >= 8 && code <= 10);
}

/// Checks the first two bytes. RSV1 is legal only on the first frame of a message, and only if
/// permessage-deflate was negotiated (RFC 7692, 6).
constexpr errc check_flags(unsigned first, unsigned second, bool deflate) {
  const bool begins_message = (first & 0x0fU) == 1 || (first & 0x0fU) == 2;
  const unsigned allowed = deflate && begins_message ? 0x40U : 0U;
  if ((first & 0x70U & ~allowed) != 0) return errc::reserved_bits;
  if (!is_known_opcode(first & 0x0fU)) return errc::bad_opcode;
  if ((first & 0x08U) != 0) {
    if ((first & 0x80U) == 0) return errc::fragmented_control;
    if ((second & 0x7fU) > control_payload_bytes_max) return errc::control_too_long;
  }
  return (second & 0x80U) != 0 ? errc::none : errc::unmasked_frame;
}

/// The top bit of an 8-byte length must be 0. Clients "MUST" use the shortest form, but some do
/// not; like Node, gossamer accepts any form.
constexpr errc check_length(std::uint64_t length) {
  return (length >> 63U) != 0 ? errc::length_out_of_range : errc::none;
}

}  // namespace detail

/// Reads the header at the front of `bytes`. It is `illegal` as soon as the bytes that break a rule
/// have arrived. `deflate` is true if permessage-deflate was negotiated.
[[nodiscard]] inline header_state read_header(std::string_view bytes, frame_header& header,
                                              bool deflate = false) {
  if (bytes.size() < 2) return header_state::incomplete;
  const auto byte_at = [bytes](std::size_t i) { return static_cast<std::uint8_t>(bytes[i]); };
  header.error = detail::check_flags(byte_at(0), byte_at(1), deflate);
  if (header.error != errc::none) return header_state::illegal;
  header.final = (byte_at(0) & 0x80U) != 0;
  header.deflated = (byte_at(0) & 0x40U) != 0;
  header.code = static_cast<opcode>(byte_at(0) & 0x0fU);

  std::uint64_t length = byte_at(1) & 0x7fU;
  const std::size_t length_bytes = length < 126 ? 0 : length == 126 ? 2 : 8;
  if (length_bytes != 0) {
    if (bytes.size() < 2 + length_bytes) return header_state::incomplete;
    length = 0;
    for (std::size_t i = 0; i < length_bytes; ++i) length = length << 8U | byte_at(2 + i);
    header.error = detail::check_length(length);
    if (header.error != errc::none) return header_state::illegal;
  }
  header.payload_bytes = length;
  header.bytes = static_cast<std::uint8_t>(2 + length_bytes + sizeof(header.mask));
  if (bytes.size() < header.bytes) return header_state::incomplete;
  std::memcpy(&header.mask, bytes.data() + 2 + length_bytes, sizeof(header.mask));
  return header_state::complete;
}

}  // namespace gossamer::websocket
