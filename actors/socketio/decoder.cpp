// Parses the packets of Socket.IO's default format, such as `2/chat,7["event",1]`. The JSON is
// checked, but stays text. Types 5 and 6 announce binary attachments, which follow as separate
// messages; placeholder objects stand for them in the JSON.
#include "actors/socketio/decoder.hpp"

#include "actors/socketio/args_block.hpp"
#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/json_marks.hpp"
#include "gossamer/placeholders.hpp"

#include <algorithm>
#include <cstdint>
#include <span>
#include <utility>

namespace gossamer::socketio {
namespace {

std::size_t digit_count(std::string_view text) {
  return static_cast<std::size_t>(std::find_if_not(text.begin(), text.end(), is_digit) -
                                  text.begin());
}

std::string_view take(std::string_view& text, std::size_t size) {
  const auto head = text.substr(0, size);
  text.remove_prefix(head.size());
  return head;
}

// Takes the number of attachments, such as `3-`, off the start of `rest`.
result<std::size_t> take_attachment_count(std::string_view& rest, std::size_t count_max) {
  const std::string_view digits = take(rest, digit_count(rest));
  if (digits.empty() || !rest.starts_with('-')) return errc::illegal_attachments;
  rest.remove_prefix(1);
  const double count = parse_json_number(digits);
  if (count == 0) return errc::illegal_attachments;
  if (count > static_cast<double>(count_max)) return errc::too_many_attachments;
  return static_cast<std::size_t>(count);
}

error_code take_namespace(std::string_view& rest, std::size_t size_max, packet& decoded) {
  if (!rest.starts_with('/')) return {};
  const std::size_t comma = rest.find(',');
  decoded.nsp = take(rest, comma);
  if (comma != std::string_view::npos) rest.remove_prefix(1);
  if (decoded.nsp.size() > size_max) return errc::namespace_too_long;
  return {};
}

error_code set_event(const json_outline& outline, std::span<const bytes> attachments,
                     packet& decoded) {
  if (outline.kind != json_kind::array || outline.item_count == 0) return errc::invalid_payload;
  const char first = outline.first.front();
  if (first != '"' && first != '-' && !is_digit(first)) return errc::invalid_payload;
  decoded.args =
      args_view(outline.rest, outline.item_count - 1, attachments, decoded.storage.get());
  return set_event_name(outline.first, decoded);
}

// Checks that the JSON payload suits the packet's type, and finds the event's name and arguments.
error_code set_payload(packet& decoded, std::span<const bytes> attachments, std::size_t depth_max) {
  const json_outline outline = outline_json(decoded.payload, depth_max);
  switch (decoded.type) {
    case packet_type::connect:
      if (outline.kind == json_kind::object) return {};
      break;
    case packet_type::disconnect: break;
    case packet_type::event: return set_event(outline, attachments, decoded);
    case packet_type::ack:
      if (outline.kind != json_kind::array) break;
      decoded.args =
          args_view(outline.items, outline.item_count, attachments, decoded.storage.get());
      return {};
    case packet_type::connect_error:
      if (outline.kind == json_kind::object || outline.kind == json_kind::string) return {};
      break;
  }
  return errc::invalid_payload;
}

// Decodes what follows the type and the number of attachments.
error_code decode_body(std::string_view rest, std::span<const bytes> attachments,
                       const decoder_options& options, packet& decoded) {
  if (const auto error = take_namespace(rest, options.namespace_bytes_max, decoded)) return error;
  if (const std::size_t digits = digit_count(rest); digits != 0) {
    decoded.id = ack_id::parse(take(rest, digits));
  }
  decoded.payload = rest;
  // Someone who types packets by hand may send white space or a line end after `40`.
  const bool is_blank = rest.find_first_not_of(" \t\r\n") == std::string_view::npos;
  if (is_blank && decoded.type == packet_type::connect) decoded.payload = rest = {};
  if (rest.empty()) return {};
  return set_payload(decoded, attachments, options.json_depth_max);
}

// Works like `decode_body` on the text in `block`, which the packet takes over. The client's tabs
// become spaces, so that they cannot imitate the tabs that mark values such as `undefined` in our
// internal JSON.
error_code decode_copy(args_block* block, const decoder_options& options, packet& decoded) {
  decoded.storage = args_block_ptr(block);
  if (const auto error = decode_body(block->text(), block->attachments(), options, decoded))
    return error;
  // The cast is safe, because the payload is a part of the block, which is not shared yet.
  marks::clear({const_cast<char*>(decoded.payload.data()), decoded.payload.size()});
  return {};
}

}  // namespace

// A packet whose attachments are still missing. Its block is not shared before the packet is
// complete.
struct decoder::assembly {
  socketio::packet packet;
  std::span<bytes> attachments;
  std::size_t received_count = 0;
  std::size_t held_bytes = 0;
};

decoder::decoder() = default;
decoder::decoder(decoder&&) noexcept = default;
decoder& decoder::operator=(decoder&&) noexcept = default;
decoder::~decoder() = default;

std::size_t decoder::held_bytes() const {
  return assembly_ == nullptr ? 0 : assembly_->held_bytes;
}

result<std::optional<packet>> decoder::on_text(std::string_view message,
                                               const decoder_options& options) {
  if (assembly_ != nullptr) {
    assembly_.reset();
    return errc::text_inside_binary;
  }
  if (message.empty() || message[0] < '0' || message[0] > '6') return errc::unknown_packet_type;
  std::string_view rest = message.substr(1);
  std::optional<packet> decoded(std::in_place);
  const int type = message[0] - '0';
  if (type <= 4) {
    decoded->type = static_cast<packet_type>(type);
    const auto error = !rest.contains('\t')
                           ? decode_body(rest, {}, options, *decoded)
                           : decode_copy(args_block::make(rest, 0), options, *decoded);
    if (error) return error;
    return decoded;
  }
  decoded->type = type == 5 ? packet_type::event : packet_type::ack;
  const auto count = take_attachment_count(rest, options.attachments_max);
  if (!count) return count.error();
  auto* block = args_block::make(rest, *count);
  const std::span<bytes> attachments = block->attachments();
  if (const auto error = decode_copy(block, options, *decoded)) return error;
  if (!placeholders_in_range(decoded->payload, *count)) return errc::illegal_attachments;
  assembly_ =
      std::make_unique<assembly>(assembly{std::move(*decoded), attachments, 0, message.size()});
  return std::optional<packet>();
}

result<std::optional<packet>> decoder::on_binary(bytes message) {
  if (assembly_ == nullptr) return errc::binary_without_header;
  assembly_->held_bytes += message.size();
  assembly_->attachments[assembly_->received_count++] = std::move(message);
  if (assembly_->received_count < assembly_->attachments.size()) return std::optional<packet>();
  std::optional<packet> decoded(std::move(assembly_->packet));
  assembly_.reset();
  return decoded;
}

}  // namespace gossamer::socketio
