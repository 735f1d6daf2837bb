#include "gateway/program/backend/whisper.hpp"

#include "gateway/program/backend/grant.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/room_pattern.hpp"

#include <bit>
#include <fmt/format.h>
#include <utility>

namespace gossamer::backend {
namespace {

/// False for a value that would break the parser of some receiver. socket.io-parser 4.0 calls
/// `hasOwnProperty` on each object of a binary packet.
bool is_readable(json_reader& in, int depth, bool is_binary) {
  constexpr int depth_max = 64;
  const json_kind kind = in.next();
  if (kind != json_kind::array && kind != json_kind::object) return !in.take().empty();
  if (depth > depth_max) return false;
  const auto is_next_readable = [&](std::size_t) { return is_readable(in, depth + 1, is_binary); };
  if (kind == json_kind::array) return in.each_item(is_next_readable);
  return in.each_member([&](std::string_view name) {
    return !(is_binary && name == "hasOwnProperty") && is_next_readable(0);
  });
}

}  // namespace

outcome<whisper> read_whisper(const args& sent, const std::optional<std::string>& user,
                              const settings& rules) {
  std::size_t size = sent.items().size();
  for (const bytes& one : sent.attachments()) size += one.size();
  if (size > rules.whisper_bytes_max) {
    return failure{"too_large",
                   "a whisper has at most " + std::to_string(rules.whisper_bytes_max) + " bytes"};
  }
  auto room = sent.get<std::string>(0);
  const auto event = sent.get<std::string>(1);
  if (!room || !is_room_name(*room) || !event || event->empty()) {
    return failure{"bad_arguments", "the first arguments must be a room and the name of an event"};
  }
  if (!matches_room(rules.whisper_rooms, *room))
    return failure{"forbidden", "this room is not among whisper_rooms"};
  const std::string rest = array_of(sent.from(2));
  json_reader in(rest);
  if (!is_readable(in, 0, !sent.attachments().empty())) {
    return failure{
        "bad_arguments",
        "the arguments are nested over 64 deep, or have binary data and the key hasOwnProperty"};
  }
  const std::string json = object_writer()
                               .add("room", *room)
                               .add("user", user)
                               .add("event", *event)
                               .add("args", raw_json{rest})
                               .finish();
  return whisper{std::move(*room), args(json, 1, sent.attachments())};
}

args in_ascii(const args& given) {
  std::string text;
  unsigned point = 0;
  int missing = 0;
  for (const char c : given.items()) {
    const auto byte = static_cast<unsigned char>(c);
    const int ones = std::countl_one(byte);
    point = (ones == 1 ? point << 6U : 0) | (byte & (0x7fU >> ones));
    missing = ones == 1 ? missing - 1 : ones - 1;
    if (ones == 0) text += c;
    if (missing != 0) continue;
    if (point > 0xffff) text += fmt::format("\\u{:04x}", 0xd7c0 + (point >> 10U));
    text += fmt::format("\\u{:04x}", point > 0xffff ? 0xdc00 | (point & 0x3ffU) : point);
  }
  return {text, given.size(), given.attachments()};
}

}  // namespace gossamer::backend
