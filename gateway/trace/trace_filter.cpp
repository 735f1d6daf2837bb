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
  const std::string_view kept =
      text.substr(0, std::clamp(bytes_left, text_bytes_min, text_bytes_max));
  bytes_left -= std::min(bytes_left, kept.size());
  return boost::json::string(repaired_utf8(kept) + (kept.size() == text.size() ? "" : "..."));
}

boost::json::value cut_value(const boost::json::value& given, std::size_t& bytes_left) {
  constexpr std::size_t items_max = 20;
  constexpr std::size_t value_bytes = 8;
  bytes_left -= std::min(bytes_left, value_bytes);
  if (const auto* text = given.if_string()) return cut_text(*text, bytes_left);
  if (!given.is_structured()) return given;
  if (bytes_left == 0) return "...";
  if (const auto* members = given.if_object()) {
    boost::json::object made;
    for (const auto& [key, one] : *members) {
      if (made.size() < items_max) made[cut_text(key, bytes_left)] = cut_value(one, bytes_left);
    }
    return made;
  }
  boost::json::array made;
  for (const auto& one : given.get_array()) {
    if (made.size() == items_max) return made.emplace_back("..."), made;
    made.push_back(cut_value(one, bytes_left));
  }
  return made;
}

}  // namespace

bool trace_filter::is_valid() const {
  return !id.empty() && user.size() + room.size() + socket.size() != 0 &&
         std::max({id.size(), user.size(), room.size(), socket.size()}) <= name_bytes_max;
}

bool trace_filter::matches_socket(std::string_view its_id) const {
  // A client of Engine.IO 3 knows its id as `NAMESPACE#ID`.
  const auto bare = [](std::string_view text) { return text.substr(text.rfind('#') + 1); };
  return !socket.empty() &&
         bare(socket) ==
             (socket.starts_with('~') ? std::string_view(log_alias(bare(its_id))) : bare(its_id));
}

bool trace_filter::matches_rooms(std::span<const std::string> rooms) const {
  return std::ranges::any_of(rooms, [this](const std::string& one) {
    if (!one.empty() && (one == room || matches_socket(one) || one == user)) return true;
    return !user.empty() && one.ends_with(user) &&
           !is_alphanumeric(one[one.size() - user.size() - 1]);
  });
}

bool trace_filter::matches(const trace_note& note) const {
  if ((!user.empty() && note.user == user) || matches_socket(note.socket)) return true;
  return note.socket.empty() ? matches_rooms(note.rooms)
                             : !room.empty() && std::ranges::count(note.rooms, room) != 0;
}

boost::json::object fields_of(const trace_note& note) {
  boost::json::object all{{"kind", note.kind}};
  if (!note.user.empty()) all["user"] = note.user;
  if (!note.socket.empty()) all["socket"] = note.socket;
  if (!note.rooms.empty()) all["rooms"] = boost::json::array(note.rooms.begin(), note.rooms.end());
  for (const auto& [key, one] : note.details) all.emplace(key, one);
  std::size_t bytes_left = 4096;
  return cut_value(all, bytes_left).as_object();
}

}  // namespace gossamer::tracing
