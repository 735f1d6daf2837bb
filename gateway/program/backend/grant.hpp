// What a token or the `connect` hook allows a client, and the rules for its rooms.
//
// Pure.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/json.hpp"
#include "gossamer/token.hpp"

#include <boost/describe/class.hpp>
#include <boost/json/object.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::backend {

using names = std::vector<std::string>;

/// What a message between nodes can name.
inline constexpr std::size_t rooms_in_list_max = 65'536;

/// The part of a grant that stays with the socket.
struct permissions {
  std::optional<std::string> user{};
  std::optional<double> exp{};  // seconds since 1970
  names rooms{};                // sorted, each once
  names join{};                 // patterns
};
BOOST_DESCRIBE_STRUCT(permissions, (), (user, exp, rooms, join))

struct grant : permissions {
  boost::json::object info{};
  boost::json::object data{};
  std::optional<double> iat{};  // seconds since 1970
};

/// Errors: token_invalid.
[[nodiscard]] outcome<grant> grant_of(const token& valid_token);
/// Takes the value of one member of a token or a reply, and skips it unless it is a field of a
/// grant. False for a wrong type or size.
[[nodiscard]] bool read_grant_field(json_reader& reader, std::string_view name, grant& granted);
/// Takes a list of room names.
[[nodiscard]] bool read_rooms(json_reader& reader, names& rooms, bool allows_user_rooms);

/// How many seconds before `exp` the client is told: 30, or a third of the grant's life. That
/// begins at `iat`, or else now.
[[nodiscard]] double notice_seconds(double exp, std::optional<double> iat, double now);

[[nodiscard]] bool is_room_name(std::string_view name);
[[nodiscard]] inline bool is_user_room(std::string_view room) {
  return room.starts_with("user:");
}
[[nodiscard]] inline std::string room_of_user(std::string_view user) {
  return "user:" + std::string(user);
}

/// The room must be that of a user.
[[nodiscard]] inline std::string_view user_of_room(std::string_view room) {
  return room.substr(room.find(':') + 1);
}
[[nodiscard]] inline failure too_many_rooms() {
  return {"too_many_rooms", "this socket would have too many rooms"};
}

enum class join_rule : std::uint8_t { allowed, forbidden, up_to_the_hook };
/// For a socket that is not in the room. `open_rooms` is the option `join_rooms`.
[[nodiscard]] join_rule rule_for(std::string_view room, const permissions& allowed,
                                 std::span<const std::string> open_rooms);

/// The rooms that the API has taken from a socket, although its grant or `join_rooms` allows them.
struct removed_rooms {
  static constexpr std::size_t count_max = 1000;

  [[nodiscard]] bool has(std::string_view room) const;
  /// False if there are `count_max` others.
  [[nodiscard]] bool add(const std::string& room);
  void allow(std::string_view room);
  /// Allows the rooms that a new grant allows by itself.
  void allow_granted(const permissions& granted);

  names sorted{};
};
BOOST_DESCRIBE_STRUCT(removed_rooms, (), (sorted))

/// The tokens that a session has presented, so that none of them counts as a new grant again.
struct presented_tokens {
  static constexpr std::size_t count_max = 16;

  /// False if it has the token. Forgets the expired ones, and at the bound the one that expires
  /// next. `now` is in seconds since 1970.
  [[nodiscard]] bool add(std::uint64_t digest, double exp, double now);

  std::vector<std::pair<double, std::uint64_t>> by_exp{};
};
BOOST_DESCRIBE_STRUCT(presented_tokens, (), (by_exp))

/// Those of `current` that only the old permissions allow.
[[nodiscard]] names revoked_rooms(std::span<const std::string> current, const permissions& old,
                                  const permissions& renewed,
                                  std::span<const std::string> open_rooms);

}  // namespace gossamer::backend
