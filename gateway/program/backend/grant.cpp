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

bool read_object(json_reader& in, boost::json::object& out, std::size_t bytes_max) {
  out.clear();
  if (take_empty_array(in)) return true;
  if (!in.value(out)) return false;
  const std::string text = to_json(out);
  // An infinite number becomes null, as it is shown everywhere.
  return (text.size() <= bytes_max && json_reader(text).value(out)) ||
         in.fail("must have at most " + std::to_string(bytes_max) + " bytes");
}

bool names_exactly(std::span<const std::string> patterns, std::string_view room) {
  return !room.ends_with('*') && std::ranges::find(patterns, room) != patterns.end();
}

}  // namespace

bool is_room_name(std::string_view name) {
  return !name.empty() && name.size() <= room_bytes_max;
}

bool read_rooms(json_reader& in, names& out, bool allows_user_rooms) {
  out.clear();
  return in.each_item([&](std::size_t index) {
    if (index == rooms_in_list_max) return in.fail("a list has at most 65536 names");
    auto& room = out.emplace_back();
    if (!in.string(room)) return false;
    if (!is_room_name(room)) return in.fail("must have 1 to 255 bytes");
    return allows_user_rooms || !is_user_room(room) || in.fail("must not begin with user:");
  });
}

bool read_grant_field(json_reader& in, std::string_view name, grant& into) {
  if (take_null(in)) return true;
  if (name == "sub") return tokens::read_user(in, into.user.emplace());
  if (name == "iat") return tokens::read_iat(in, into.iat);
  if (name == "exp") return tokens::read_exp(in, into.exp.emplace());
  if (name == "join") return read_rooms(in, into.join, true);
  if (name == "info") return read_object(in, into.info, info_bytes_max);
  if (name == "data") return read_object(in, into.data, data_bytes_max);
  if (name != "rooms") return !in.take().empty();
  if (!read_rooms(in, into.rooms, false)) return false;
  std::ranges::sort(into.rooms);
  into.rooms.erase(std::unique(into.rooms.begin(), into.rooms.end()), into.rooms.end());
  return true;
}

outcome<grant> grant_of(const token& checked) {
  grant made;
  json_reader in(checked.claims_json);
  const bool is_read = in.each_member([&](std::string_view name) {
    return name == "sub" ? !in.take().empty() : read_grant_field(in, name, made);
  });
  if (!is_read) return tokens::invalid_token(in.take_error().message());
  if (!checked.user.empty()) made.user = checked.user;
  return made;
}

double notice_seconds(double exp, std::optional<double> iat, double now) {
  constexpr double seconds_max = 30;
  return std::min(seconds_max, (exp - std::min(now, iat.value_or(now))) / 3);
}

join_rule rule_for(std::string_view room, const permissions& of,
                   std::span<const std::string> open) {
  if (is_user_room(room)) return join_rule::forbidden;
  if (names_exactly(open, room) || names_exactly(of.join, room) ||
      std::binary_search(of.rooms.begin(), of.rooms.end(), room)) {
    return join_rule::allowed;
  }
  // A socket's id is a room, and has no colon.
  if (room.find(':') == std::string_view::npos) return join_rule::forbidden;
  return matches_room(open, room) || matches_room(of.join, room) ? join_rule::allowed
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

void removed_rooms::allow_those_of(const permissions& granted) {
  std::erase_if(sorted, [&granted](const std::string& room) {
    return rule_for(room, granted, {}) == join_rule::allowed;
  });
}

bool presented_tokens::add(std::uint64_t digest, double exp, double now) {
  const std::pair token(exp, digest);
  if (std::ranges::binary_search(by_exp, token)) return false;
  std::erase_if(by_exp, [now](const auto& one) { return one.first <= now; });
  if (by_exp.size() == count_max) by_exp.erase(by_exp.begin());
  by_exp.insert(std::ranges::lower_bound(by_exp, token), token);
  return true;
}

names revoked_rooms(std::span<const std::string> current, const permissions& old,
                    const permissions& now, std::span<const std::string> open) {
  names revoked;
  for (const auto& room : current) {
    if (rule_for(room, old, {}) != join_rule::allowed) continue;
    if (rule_for(room, now, open) != join_rule::allowed) revoked.push_back(room);
  }
  return revoked;
}

}  // namespace gossamer::backend
