// Decodes a client's WebSocket frames. A message that arrives in one piece is decoded in place, and
// any other input is collected in a `partial_message`.
#include "gateway/websocket/frame_decoder.hpp"

#include "gateway/websocket/frame_header.hpp"
#include "gateway/websocket/inflate.hpp"
#include "gateway/websocket/mask.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

namespace gossamer::websocket {
namespace {

std::string_view view_of(std::span<const char> bytes) {
  return {bytes.data(), bytes.size()};
}

std::span<char> take(std::span<char>& input, std::size_t size) {
  const auto prefix = input.first(size);
  input = input.subspan(size);
  return prefix;
}

/// The limit for the frames of a deflated message together. It is above that of the inflated
/// message, since incompressible data grows by a few bytes per block.
std::uint64_t deflated_bytes_max(std::uint32_t message_bytes_max) {
  return std::uint64_t{message_bytes_max} + message_bytes_max / 8 + 64;
}

}  // namespace

// An unfinished message or frame, in one of three states:
//
//     raw_bytes > 0    collecting a header or a control frame in `raw`
//     frame_left > 0   collecting the payload of a data frame in `message`
//     neither          between two fragments of a message (in_message)
struct frame_decoder::partial_message {
  std::uint64_t frame_left = 0;
  std::uint32_t mask = 0;       // The masking key for the next byte of the payload.
  std::uint32_t fragments = 0;  // The number of frames of the message so far.
  bool in_message = false;      // A message has begun and not ended.
  bool text = false;
  bool deflated = false;
  bool final = false;      // The current frame ends the message.
  bool delivered = false;  // The last event points into this object.
  std::uint8_t raw_bytes = 0;
  std::array<char, frame_header_bytes_max + control_payload_bytes_max> raw;
  utf8_checker utf8;
  std::vector<char> message;  // A std::string could reserve twice the requested size.

  /// Appends `piece`. The capacity at most doubles, and never exceeds the end of the frame.
  void append(std::span<const char> piece) {
    const std::size_t needed_bytes = message.size() + piece.size();
    if (needed_bytes > message.capacity()) {
      const std::size_t frame_end = needed_bytes + static_cast<std::size_t>(frame_left);
      message.reserve(std::min(std::max(needed_bytes, 2 * message.capacity()), frame_end));
    }
    message.insert(message.end(), piece.begin(), piece.end());
  }
};

frame_decoder::frame_decoder(std::uint32_t message_bytes_max, bool deflate)
    : message_bytes_max_(message_bytes_max), deflate_(deflate) {}
frame_decoder::frame_decoder(frame_decoder&& other) noexcept = default;
frame_decoder& frame_decoder::operator=(frame_decoder&& other) noexcept = default;
frame_decoder::~frame_decoder() = default;

static_assert(sizeof(frame_decoder) <= 16, "an idle connection pays for this");

std::size_t frame_decoder::buffered_bytes() const {
  return pending_ == nullptr ? 0 : sizeof(partial_message) + pending_->message.capacity();
}

std::optional<event> frame_decoder::next(std::span<char>& input) {
  std::optional<event> output;
  if (pending_ != nullptr) free_delivered();
  while (!output && !ended_ && !input.empty()) step(input, output);
  if (ended_ && !output) input = {};
  return output;
}

void frame_decoder::step(std::span<char>& input, std::optional<event>& output) {
  if (pending_ != nullptr && pending_->frame_left > 0) {
    take_payload(input, output);
  } else if (pending_ != nullptr && pending_->raw_bytes > 0) {
    collect(input, output);
  } else {
    start_frame(input, output);
  }
}

/// Reads a frame that begins at the front of the input.
void frame_decoder::start_frame(std::span<char>& input, std::optional<event>& output) {
  frame_header header;
  const auto state = read_header(view_of(input), header, deflate_);
  if (state == header_state::illegal) {
    output = fail(header.error);
    return;
  }
  const bool is_whole =
      state == header_state::complete && input.size() - header.bytes >= header.payload_bytes;
  if (state == header_state::incomplete || (header.is_control() && !is_whole))
    return save_partial(input);
  take(input, header.bytes);
  const bool in_place = is_whole && header.final && pending_ == nullptr;
  if (header.is_control()) {
    output = control(header, take(input, static_cast<std::size_t>(header.payload_bytes)));
  } else if (in_place) {
    whole_message(header, take(input, static_cast<std::size_t>(header.payload_bytes)), output);
  } else {
    begin_data(header, input, output);
  }
}

/// Reads a message of one frame that lies whole in the input. This is the hot path: the event is
/// filled in place, since copying it costs as much as decoding a small frame.
void frame_decoder::whole_message(const frame_header& header, std::span<char> payload,
                                  std::optional<event>& output) {
  if (const auto error = check_message_rules(header); error != errc::none) {
    output = fail(error);
    return;
  }
  apply_mask(payload, header.mask);
  const bool is_text = header.code == opcode::text;
  if (header.deflated) {
    pending_ = std::make_unique<partial_message>();
    pending_->text = is_text;
    output = deliver_inflated(view_of(payload));
    return;
  }
  if (is_text && !is_utf8(view_of(payload))) {
    output = fail(errc::bad_utf8);
    return;
  }
  event& message = output.emplace();
  message.kind = is_text ? event_kind::text : event_kind::binary;
  message.payload = view_of(payload);
}

/// Saves the whole input, which is part of a header or of a control frame.
void frame_decoder::save_partial(std::span<char>& input) {
  if (pending_ == nullptr) pending_ = std::make_unique<partial_message>();
  std::ranges::copy(input, pending_->raw.begin());
  pending_->raw_bytes = static_cast<std::uint8_t>(input.size());
  input = {};
}

/// Adds one byte to a partial header or control frame. A longer step could read past its end.
void frame_decoder::collect(std::span<char>& input, std::optional<event>& output) {
  auto& partial = *pending_;
  partial.raw[partial.raw_bytes++] = take(input, 1).front();
  const auto collected = std::span(partial.raw).first(partial.raw_bytes);
  frame_header header;
  const auto state = read_header(view_of(collected), header, deflate_);
  if (state == header_state::illegal) {
    output = fail(header.error);
  } else if (state == header_state::incomplete) {
    return;
  } else if (!header.is_control()) {
    partial.raw_bytes = 0;
    begin_data(header, input, output);
  } else if (collected.size() == header.bytes + header.payload_bytes) {
    partial.delivered = true;
    output = control(header, collected.subspan(header.bytes));
  }
}

errc frame_decoder::check_message_rules(const frame_header& header) const {
  const bool in_message = pending_ != nullptr && pending_->in_message;
  const bool continues = header.code == opcode::continuation;
  if (continues != in_message) {
    return continues ? errc::unexpected_continuation : errc::expected_continuation;
  }
  const std::uint64_t received_bytes = in_message ? pending_->message.size() : 0;
  const bool deflated = in_message ? pending_->deflated : header.deflated;
  const std::uint64_t bytes_max =
      deflated ? deflated_bytes_max(message_bytes_max_) : message_bytes_max_;
  if (header.payload_bytes > bytes_max - received_bytes) return errc::message_too_big;
  if (in_message && pending_->fragments >= limits::websocket_fragments_max) {
    return errc::too_many_fragments;
  }
  return errc::none;
}

/// Starts to collect the payload of a data frame whose header has been read.
void frame_decoder::begin_data(const frame_header& header, std::span<char>& input,
                               std::optional<event>& output) {
  if (const auto error = check_message_rules(header); error != errc::none) {
    output = fail(error);
    return;
  }
  if (pending_ == nullptr) pending_ = std::make_unique<partial_message>();
  auto& partial = *pending_;
  if (!partial.in_message) {
    partial.text = header.code == opcode::text;
    partial.deflated = header.deflated;
  }
  partial.in_message = true;
  partial.final = header.final;
  partial.mask = header.mask;
  partial.frame_left = header.payload_bytes;
  ++partial.fragments;
  take_payload(input, output);
}

void frame_decoder::take_payload(std::span<char>& input, std::optional<event>& output) {
  auto& partial = *pending_;
  const auto size =
      static_cast<std::size_t>(std::min<std::uint64_t>(partial.frame_left, input.size()));
  const auto piece = take(input, size);
  partial.mask = apply_mask(piece, partial.mask);
  partial.frame_left -= size;
  if (partial.text && !partial.deflated && !partial.utf8.feed(view_of(piece))) {
    output = fail(errc::bad_utf8);
    return;
  }
  partial.append(piece);
  if (partial.frame_left == 0 && partial.final) output = finish_message();
}

event frame_decoder::finish_message() {
  auto& partial = *pending_;
  partial.in_message = false;
  if (partial.deflated) {
    const auto deflated = std::exchange(partial.message, {});
    return deliver_inflated(view_of(deflated));
  }
  if (!partial.utf8.complete()) return fail(errc::bad_utf8);
  partial.delivered = true;
  return event{.kind = partial.text ? event_kind::text : event_kind::binary,
               .payload = view_of(partial.message)};
}

/// Inflates to `pending_`, which holds the event's payload until the next call.
event frame_decoder::deliver_inflated(std::string_view deflated) {
  auto& partial = *pending_;
  const auto error = inflate_message(deflated, message_bytes_max_, partial.message);
  if (error != errc::none) return fail(error);
  const auto message = view_of(partial.message);
  if (partial.text && !is_utf8(message)) return fail(errc::bad_utf8);
  partial.delivered = true;
  return event{.kind = partial.text ? event_kind::text : event_kind::binary, .payload = message};
}

event frame_decoder::control(const frame_header& header, std::span<char> payload) {
  apply_mask(payload, header.mask);
  if (header.code == opcode::close) return close(view_of(payload));
  const auto kind = header.code == opcode::ping ? event_kind::ping : event_kind::pong;
  return event{.kind = kind, .payload = view_of(payload)};
}

/// Decodes a close frame, whose payload is empty, or a code and a reason in UTF-8 (RFC 6455, 5.5.1
/// and 7.4).
event frame_decoder::close(std::string_view payload) {
  if (payload.size() == 1) return fail(errc::bad_close_size);
  close_code code = close_code::no_status;
  if (!payload.empty()) {
    const auto byte = [payload](std::size_t i) { return static_cast<std::uint8_t>(payload[i]); };
    code = static_cast<close_code>(byte(0) << 8U | byte(1));
    payload.remove_prefix(2);
    if (!allowed_on_wire(code)) return fail(errc::bad_close_code);
    if (!is_utf8(payload)) return fail(errc::bad_utf8);
  }
  ended_ = true;
  return event{.kind = event_kind::closed, .code = code, .payload = payload};
}

event frame_decoder::fail(errc error) {
  ended_ = true;
  pending_.reset();
  return event{
      .kind = event_kind::failed, .code = close_code_for(error), .error = error, .payload = {}};
}

/// Frees the memory of the last event, and everything after `closed`.
void frame_decoder::free_delivered() {
  auto& partial = *pending_;
  if (ended_ || (partial.delivered && !partial.in_message)) {
    pending_.reset();
  } else if (partial.delivered) {  // The event was a control frame between two fragments.
    partial.raw_bytes = 0;
    partial.delivered = false;
  }
}

}  // namespace gossamer::websocket
