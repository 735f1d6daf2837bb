// Matches sockets, users, rooms and keys against the filter of a `gossamer trace`, and bounds the
// size of its lines.
#include "gateway/trace/trace_filter.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/log_alias.hpp"
#include "runtime/base/utf8.hpp"

#include <boost/json/value.hpp>

#include <algorithm>

namespace gossamer::tracing {
namespace {

boost::json::string cut_text(std::string_view text, std::size_t& bytes_left) {
  constexpr std::size_t text_bytes_min = 32;
  constexpr std::size_t text_bytes_max = 1024;
  const std::string_view prefix =
      text.substr(0, std::clamp(bytes_left, text_bytes_min, text_bytes_max));
  bytes_left -= std::min(bytes_left, prefix.size());
  return boost::json::string(repaired_utf8(prefix) + (prefix.size() == text.size() ? "" : "..."));
}

boost::json::value cut_value(const boost::json::value& input, std::size_t& bytes_left) {
  constexpr std::size_t items_max = 20;
  constexpr std::size_t value_bytes = 8;
  bytes_left -= std::min(bytes_left, value_bytes);
  if (const auto* text = input.if_string()) return cut_text(*text, bytes_left);
  if (!input.is_structured()) return input;
  if (bytes_left == 0) return "...";
  if (const auto* members = input.if_object()) {
    boost::json::object output;
    for (const auto& [key, value] : *members) {
      if (output.size() < items_max)
        output[cut_text(key, bytes_left)] = cut_value(value, bytes_left);
    }
    return output;
  }
  boost::json::array output;
  for (const auto& value : input.get_array()) {
    if (output.size() == items_max) {
      output.emplace_back("...");
      break;
    }
    output.push_back(cut_value(value, bytes_left));
  }
  return output;
}

}  // namespace

bool trace_filter::is_valid() const {
  const std::size_t longest_name_bytes =
      std::max({user.size(), room.size(), socket.size(), key ? key->size() : 0});
  return !id.empty() && longest_name_bytes != 0 &&
         std::max(id.size(), longest_name_bytes) <= name_bytes_max;
}

bool trace_filter::matches_socket(std::string_view candidate) const {
  // A client of Engine.IO 3 knows its id as `NAMESPACE#ID`.
  const auto bare = [](std::string_view text) { return text.substr(text.rfind('#') + 1); };
  return !socket.empty() &&
         bare(socket) == (socket.starts_with('~') ? std::string_view(log_alias(bare(candidate)))
                                                  : bare(candidate));
}

bool trace_filter::matches_rooms(std::span<const std::string> rooms) const {
  return std::ranges::any_of(rooms, [this](const std::string& name) {
    if (!name.empty() && (name == room || matches_socket(name) || name == user)) return true;
    return !user.empty() && name.ends_with(user) &&
           !is_alphanumeric(name[name.size() - user.size() - 1]);
  });
}

bool trace_filter::matches(const trace_note& note) const {
  if ((!user.empty() && note.user == user) || matches_socket(note.socket)) return true;
  if (key && !key->empty()) {
    const auto* const detail = note.details.if_contains("key");
    if (detail != nullptr && detail->is_string() && detail->get_string() == *key) return true;
  }
  return note.socket.empty() ? matches_rooms(note.rooms)
                             : !room.empty() && std::ranges::contains(note.rooms, room);
}

boost::json::object fields_of(const trace_note& note) {
  boost::json::object members{{"kind", note.kind}};
  if (!note.user.empty()) members["user"] = note.user;
  if (!note.socket.empty()) members["socket"] = note.socket;
  if (!note.rooms.empty())
    members["rooms"] = boost::json::array(note.rooms.begin(), note.rooms.end());
  for (const auto& [key, value] : note.details) members.emplace(key, value);
  std::size_t bytes_left = 4096;
  return cut_value(members, bytes_left).as_object();
}

}  // namespace gossamer::tracing
