// Decodes a client's WebSocket frames into messages and control events (RFC 6455, 5).
//
// Pure: the caller reads bytes into any buffer and pulls events out of them:
//
//     std::span<char> input = what_was_read;
//     while (auto event = decoder.next(input)) execute(*event);
//
// A message of one frame that lies whole in the input is unmasked in place and returned as a view,
// without a copy. Everything else (a partial header, a frame cut by the end of the input,
// fragments) is collected on the heap until it is complete. An idle decoder takes 16 bytes.
//
// A deflated message (RFC 7692) is collected first and inflated when it is complete. zlib's state
// belongs to the thread: a connection holds neither state nor window.
//
// Owns: at most one unfinished message. Its memory is at most twice the bytes received, whatever
// length a header announces. An inflated message takes at most twice its size until the next call.
// Limits: the size of a message over all fragments (constructor; close code 1009, decided at the
// frame header). For a deflated message this limits the inflated size; its frames may be an eighth
// larger, since incompressible data grows a little. A message has at most
// limits::websocket_fragments_max frames (1009), a control frame at most 125 bytes.
// Errors: an event `failed` with the close code to send. After `failed` or `closed`, all input is
// ignored.
#pragma once

#include "gateway/websocket/errc.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace gossamer::websocket {

struct frame_header;

enum class event_kind : std::uint8_t {
  text,    // A text message, whose `payload` is valid UTF-8.
  binary,  // A binary message.
  ping,    // The caller answers with pong_frame(payload).
  pong,
  closed,  // The client sent a close. Answer with close_frame(code), then close the connection.
  failed,  // The client broke a rule. Send close_frame(code), then close the connection.
};

struct event {
  event_kind kind = event_kind::failed;
  /// For `closed`, this is the client's code, or `no_status` if the client sent no code. For
  /// `failed`, it is the code to send.
  close_code code = close_code::no_status;
  /// For `failed`, the rule that the client has broken.
  errc error = errc::none;
  /// The message, the content of the ping or pong, or the reason of the close. Valid until the next
  /// call of the decoder, while the input buffer exists.
  std::string_view payload = {};
};

/// The decoder of one connection. Runs on: one thread at a time.
class frame_decoder {
 public:
  /// `deflate` is true if permessage-deflate was negotiated.
  /// Limits: a message over `message_bytes_max` fails with 1009.
  explicit frame_decoder(std::uint32_t message_bytes_max, bool deflate = false);
  frame_decoder(frame_decoder&& other) noexcept;
  frame_decoder& operator=(frame_decoder&& other) noexcept;
  ~frame_decoder();

  /// Returns the next event, and moves `input` past the used bytes, which it may change. Returns
  /// nothing if all input is used and more is needed. Call it until it returns nothing: that call
  /// also frees the memory of the last event.
  [[nodiscard]] std::optional<event> next(std::span<char>& input);

  /// True after `closed` or `failed`.
  [[nodiscard]] bool ended() const { return ended_; }
  [[nodiscard]] bool deflate() const { return deflate_; }
  /// Heap memory held for an unfinished message or frame; 0 between messages.
  [[nodiscard]] std::size_t buffered_bytes() const;

 private:
  struct partial_message;

  // The functions with an `output` consume some input, and set `output` if an event is complete.
  void step(std::span<char>& input, std::optional<event>& output);
  void start_frame(std::span<char>& input, std::optional<event>& output);
  void collect(std::span<char>& input, std::optional<event>& output);
  void begin_data(const frame_header& header, std::span<char>& input, std::optional<event>& output);
  void take_payload(std::span<char>& input, std::optional<event>& output);
  void whole_message(const frame_header& header, std::span<char> payload,
                     std::optional<event>& output);
  event finish_message();
  event deliver_inflated(std::string_view deflated);
  event control(const frame_header& header, std::span<char> payload);
  event close(std::string_view payload);
  event fail(errc error);
  void save_partial(std::span<char>& input);
  void free_delivered();
  [[nodiscard]] errc check_message_rules(const frame_header& header) const;

  std::unique_ptr<partial_message> pending_;  // Null unless a message or frame is unfinished.
  std::uint32_t message_bytes_max_;
  bool deflate_ = false;
  bool ended_ = false;
};

}  // namespace gossamer::websocket
