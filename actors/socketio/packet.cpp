// Decodes and checks the name of an incoming event. As in Node, the name may be a number.
#include "actors/socketio/packet.hpp"

#include "actors/socketio/errc.hpp"
#include "actors/socketio/json_text.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/event_names.hpp"
#include "runtime/base/limits.hpp"

#include <algorithm>
#include <array>

namespace gossamer::socketio {

namespace {

// An integer with at most this many digits is below 2^53, so JavaScript prints it unchanged.
constexpr std::size_t plain_number_digits_max = 15;

}  // namespace

bool is_reserved_event(std::string_view name) {
  static constexpr std::array<std::string_view, 6> reserved{
      "connect", "connect_error", "disconnect", "disconnecting", "newListener", "removeListener"};
  return std::find(reserved.begin(), reserved.end(), name) != reserved.end();
}

error_code set_event_name(std::string_view raw, packet& decoded) {
  decoded.has_name = true;
  if (!raw.starts_with('"')) {
    if (raw.size() <= plain_number_digits_max && std::all_of(raw.begin(), raw.end(), is_digit)) {
      decoded.plain_name = raw;
    } else {
      append_js_number(decoded.decoded_name, parse_json_number(raw));
    }
    return {};
  }
  decoded.plain_name = raw.substr(1, raw.size() - 2);
  if (decoded.plain_name.contains('\\')) {
    append_decoded(decoded.decoded_name, decoded.plain_name);
  }
  if (is_reserved_event(decoded.name())) return errc::invalid_payload;
  if (decoded.name().size() > limits::event_name_bytes_max) return errc::event_name_too_long;
  return {};
}

}  // namespace gossamer::socketio

bool gossamer::is_reserved_event_name(std::string_view name) {
  return socketio::is_reserved_event(name);
}
