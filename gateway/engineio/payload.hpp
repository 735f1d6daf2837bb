// Reads and writes polling payloads, which carry several packets in one HTTP body. They have three
// forms, depending on the Engine.IO revision:
//
//     separated  revision 4: joined by 0x1e, binary messages as `b` + base64
//     counted    revision 3: `<length>:<packet>`, the length in UTF-16 code units, binary messages
//                as `b4` + base64
//     binary     revision 3, application/octet-stream: 0x00 (text) or 0x01 (binary), the decimal
//                digits of the length as bytes 0 to 9, 0xff, the packet; the length in bytes
#pragma once

#include "gateway/engineio/packet.hpp"
#include "gossamer/result.hpp"
#include "gossamer/shared_frame.hpp"

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::engineio {

inline constexpr char payload_separator = '\x1e';

enum class payload_form : std::uint8_t { separated, counted, binary };

/// Reads the packets of a POST body one after the other. Holds a view of the body, copies nothing.
///
/// The body must be valid UTF-8, except for the form `binary`, where the reader checks each text.
/// The reader is stricter than the reference implementation: a length has decimal digits only, and
/// neither splits a character nor exceeds the body; the first byte of a binary part is 0 or 1.
///
/// Limits: none of its own; HTTP limits the size of the body.
class payload_reader {
 public:
  explicit payload_reader(std::string_view body, payload_form form = payload_form::separated)
      // An empty body is one empty packet, which is an error. In the form `binary`, an empty body
      // has no packets.
      : rest_(body), form_(form), done_(form == payload_form::binary && body.empty()) {}

  [[nodiscard]] bool done() const { return done_; }
  /// Reads the next packet. Call it only while `done()` is false. An error ends the payload.
  /// Errors: `errc::bad_packet`.
  [[nodiscard]] result<packet> next();
  /// The unread part of the body. Unless `done()`, a new reader can continue with it.
  [[nodiscard]] std::string_view rest() const { return rest_; }

 private:
  [[nodiscard]] result<packet> next_packet();
  [[nodiscard]] result<packet> next_separated();
  [[nodiscard]] result<packet> next_counted();
  [[nodiscard]] result<packet> next_binary();
  [[nodiscard]] bool take_length(char end, char zero, std::size_t& length);

  std::string_view rest_;
  payload_form form_;
  bool done_ = false;
};

/// Writes the answer to a poll.
class payload_writer {
 public:
  explicit payload_writer(payload_form form = payload_form::separated) : form_(form) {}

  /// Appends the packet in `frame`, which is binary data, or text with its type character.
  void add(const shared_frame& frame);
  /// Appends a packet that has text or no data.
  void add(packet_type type, std::string_view data = {});

  [[nodiscard]] bool empty() const { return text_.empty(); }
  void reserve(std::size_t size_bytes) { text_.reserve(size_bytes); }
  [[nodiscard]] std::string take() { return std::move(text_); }

 private:
  void add_text(std::string_view type, std::string_view data);
  void add_bytes(std::string_view data);
  void add_length(std::size_t length, bool is_binary);

  std::string text_;
  payload_form form_;
};

/// An upper bound for the bytes of `frame` in a payload of any form.
[[nodiscard]] std::size_t payload_size(const shared_frame& frame);

}  // namespace gossamer::engineio
