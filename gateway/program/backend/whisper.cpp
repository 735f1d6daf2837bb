// Checks a whisper, which is an event that a client sends straight to the other members of a room.
#include "gateway/program/backend/whisper.hpp"

#include "gateway/program/backend/grant.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/room_pattern.hpp"

#include <bit>
#include <fmt/format.h>
#include <utility>

namespace gossamer::backend {
namespace {

/// Returns false for a value that would break the parser of some receiver. socket.io-parser 4.0
/// calls `hasOwnProperty` on each object of a binary packet.
bool is_readable(json_reader& reader, int depth, bool is_binary) {
  constexpr int depth_max = 64;
  const json_kind kind = reader.next();
  if (kind != json_kind::array && kind != json_kind::object) return !reader.take().empty();
  if (depth > depth_max) return false;
  const auto is_next_readable = [&](std::size_t) {
    return is_readable(reader, depth + 1, is_binary);
  };
  if (kind == json_kind::array) return reader.each_item(is_next_readable);
  return reader.each_member([&](std::string_view name) {
    return !(is_binary && name == "hasOwnProperty") && is_next_readable(0);
  });
}

bool are_readable(const args_view& items) {
  const bool is_binary = !items.attachments().empty();
  constexpr auto none = std::string_view::npos;
  if (items.items().find('{') == none && items.items().find('[') == none) return true;
  const std::string array = array_of(items);
  json_reader reader(array);
  return is_readable(reader, 0, is_binary);
}

/// Returns the text of the first item if that is a string. `decoded` holds a text that had escapes.
std::optional<std::string_view> first_string_of(const args_view& items, std::string& decoded) {
  const std::string_view json = items.raw(0);
  if (json.starts_with('"') && !json.contains('\\')) return json.substr(1, json.size() - 2);
  auto text = items.get<std::string>(0);
  if (!text) return std::nullopt;
  return decoded = std::move(*text);
}

}  // namespace

outcome<whisper> read_whisper(const args& arguments, const std::optional<std::string>& user,
                              const settings& rules) {
  std::size_t size = arguments.items().size();
  for (const bytes& attachment : arguments.attachments()) size += attachment.size();
  if (size > rules.whisper_bytes_max) {
    return failure{"too_large",
                   "a whisper has at most " + std::to_string(rules.whisper_bytes_max) + " bytes"};
  }
  const args_view after_room = arguments.view().from(1);
  std::string decoded_room;
  std::string decoded_event;
  const auto room = first_string_of(arguments.view(), decoded_room);
  const auto event = first_string_of(after_room, decoded_event);
  if (!room || !is_room_name(*room) || !event || event->empty()) {
    return failure{"bad_arguments", "the first arguments must be a room and the name of an event"};
  }
  if (!matches_room(rules.whisper_rooms, *room))
    return failure{"forbidden", "this room is not among whisper_rooms"};
  const args_view rest = after_room.from(1);
  if (!are_readable(rest)) {
    return failure{
        "bad_arguments",
        "the arguments are nested over 64 deep, or have binary data and the key hasOwnProperty"};
  }
  socketio::scratch_text scratch;
  std::string& json = *scratch;
  append_json_string(json += R"({"room":)", *room);
  json += R"(,"user":)";
  if (user) {
    append_json_string(json, *user);
  } else {
    json += "null";
  }
  append_json_string(json += R"(,"event":)", *event);
  json.append(R"(,"args":[)").append(rest.items()).append("]}");
  return whisper{std::string(*room), args(json, 1, arguments.attachments())};
}

args in_ascii(const args& arguments) {
  std::string text;
  unsigned code_point = 0;
  int missing_bytes = 0;
  for (const char character : arguments.items()) {
    const auto byte = static_cast<unsigned char>(character);
    const int leading_ones = std::countl_one(byte);
    code_point = (leading_ones == 1 ? code_point << 6U : 0) | (byte & (0x7fU >> leading_ones));
    missing_bytes = leading_ones == 1 ? missing_bytes - 1 : leading_ones - 1;
    if (leading_ones == 0) text += character;
    if (missing_bytes != 0) continue;
    if (code_point > 0xffff) text += fmt::format("\\u{:04x}", 0xd7c0 + (code_point >> 10U));
    text +=
        fmt::format("\\u{:04x}", code_point > 0xffff ? 0xdc00 | (code_point & 0x3ffU) : code_point);
  }
  return {text, arguments.size(), arguments.attachments()};
}

}  // namespace gossamer::backend
