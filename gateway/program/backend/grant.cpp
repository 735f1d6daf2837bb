// Parses grants, which are what a token or the backend allows a client, and applies them to rooms.
#include "gateway/program/backend/grant.hpp"

#include "gateway/program/backend/json_fields.hpp"
#include "gateway/tokens/claims.hpp"
#include "runtime/base/room_pattern.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

constexpr std::size_t room_bytes_max = 255;
constexpr std::size_t info_bytes_max = 1024;
constexpr std::size_t data_bytes_max = 4096;

bool read_object(json_reader& reader, boost::json::object& object, std::size_t bytes_max) {
  object.clear();
  if (take_empty_array(reader)) return true;
  if (!reader.value(object)) return false;
  const std::string text = to_json(object);
  // Reading the text back turns an infinite number into null, which is how hooks and the API show
  // it.
  return (text.size() <= bytes_max && json_reader(text).value(object)) ||
         reader.fail("must have at most " + std::to_string(bytes_max) + " bytes");
}

bool names_exactly(std::span<const std::string> patterns, std::string_view room) {
  return !room.ends_with('*') && std::ranges::find(patterns, room) != patterns.end();
}

}  // namespace

bool is_room_name(std::string_view name) {
  return !name.empty() && name.size() <= room_bytes_max;
}

bool read_rooms(json_reader& reader, names& rooms, bool allows_user_rooms) {
  rooms.clear();
  return reader.each_item([&](std::size_t index) {
    if (index == rooms_in_list_max) return reader.fail("a list has at most 65536 names");
    auto& room = rooms.emplace_back();
    if (!reader.string(room)) return false;
    if (!is_room_name(room)) return reader.fail("must have 1 to 255 bytes");
    return allows_user_rooms || !is_user_room(room) || reader.fail("must not begin with user:");
  });
}

bool read_grant_field(json_reader& reader, std::string_view name, grant& granted) {
  if (take_null(reader)) return true;
  if (name == "sub") return tokens::read_user(reader, granted.user.emplace());
  if (name == "iat") return tokens::read_iat(reader, granted.iat);
  if (name == "exp") return tokens::read_exp(reader, granted.exp.emplace());
  if (name == "join") return read_rooms(reader, granted.join, /*allows_user_rooms=*/true);
  if (name == "info") return read_object(reader, granted.info, info_bytes_max);
  if (name == "data") return read_object(reader, granted.data, data_bytes_max);
  if (name != "rooms") return !reader.take().empty();
  if (!read_rooms(reader, granted.rooms, /*allows_user_rooms=*/false)) return false;
  std::ranges::sort(granted.rooms);
  granted.rooms.erase(std::unique(granted.rooms.begin(), granted.rooms.end()), granted.rooms.end());
  return true;
}

outcome<grant> grant_of(const token& valid_token) {
  grant granted;
  json_reader reader(valid_token.claims_json);
  const bool is_read = reader.each_member([&](std::string_view name) {
    return name == "sub" ? !reader.take().empty() : read_grant_field(reader, name, granted);
  });
  if (!is_read) return tokens::invalid_token(reader.take_error().message());
  if (!valid_token.user.empty()) granted.user = valid_token.user;
  return granted;
}

double notice_seconds(double exp, std::optional<double> iat, double now) {
  constexpr double seconds_max = 30;
  return std::min(seconds_max, (exp - std::min(now, iat.value_or(now))) / 3);
}

join_rule rule_for(std::string_view room, const permissions& allowed,
                   std::span<const std::string> open_rooms) {
  if (is_user_room(room)) return join_rule::forbidden;
  if (names_exactly(open_rooms, room) || names_exactly(allowed.join, room) ||
      std::binary_search(allowed.rooms.begin(), allowed.rooms.end(), room)) {
    return join_rule::allowed;
  }
  // A name without a colon could be the room of another socket's id, so no pattern or hook opens
  // it.
  if (!room.contains(':')) return join_rule::forbidden;
  return matches_room(open_rooms, room) || matches_room(allowed.join, room)
             ? join_rule::allowed
             : join_rule::up_to_the_hook;
}

bool removed_rooms::has(std::string_view room) const {
  return std::binary_search(sorted.begin(), sorted.end(), room);
}

bool removed_rooms::add(const std::string& room) {
  if (has(room)) return true;
  if (sorted.size() == count_max) return false;
  sorted.insert(std::ranges::lower_bound(sorted, room), room);
  return true;
}

void removed_rooms::allow(std::string_view room) {
  std::erase(sorted, room);
}

void removed_rooms::allow_granted(const permissions& granted) {
  std::erase_if(sorted, [&granted](const std::string& room) {
    return rule_for(room, granted, {}) == join_rule::allowed;
  });
}

bool presented_tokens::add(std::uint64_t digest, double exp, double now) {
  const std::pair token(exp, digest);
  if (std::ranges::binary_search(by_exp, token)) return false;
  std::erase_if(by_exp, [now](const auto& entry) { return entry.first <= now; });
  if (by_exp.size() == count_max) by_exp.erase(by_exp.begin());
  by_exp.insert(std::ranges::lower_bound(by_exp, token), token);
  return true;
}

names revoked_rooms(std::span<const std::string> current, const permissions& old,
                    const permissions& renewed, std::span<const std::string> open_rooms) {
  names revoked;
  for (const auto& room : current) {
    if (rule_for(room, old, {}) != join_rule::allowed) continue;
    if (rule_for(room, renewed, open_rooms) != join_rule::allowed) revoked.push_back(room);
  }
  return revoked;
}

}  // namespace gossamer::backend
