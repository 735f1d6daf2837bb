// The messages in which nodes tell each other which users are in which rooms.
// docs/internals/wire/presence.md describes them.
#pragma once

#include "gossamer/bytes.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::room_presence {

struct user_key {
  std::string room;
  std::string user;
  auto operator<=>(const user_key&) const = default;
};

/// The application's data about a user. Of two infos for one user, all nodes show the greater.
struct user_info {
  std::uint64_t version = 0;
  bytes json;
  friend bool operator==(const user_info&, const user_info&) = default;
  friend bool operator<(const user_info& a, const user_info& b) {
    return std::pair(a.version, a.json.view()) < std::pair(b.version, b.json.view());
  }
};

enum class user_state : std::uint8_t {
  absent,     // The sender has no socket of this user.
  present,    // The sender has at least one socket of this user.
  lingering,  // The sender has no socket of this user, but still lists the user.
};

struct user_entry {
  user_key key;
  user_state state = user_state::absent;
  user_info info{};
  std::uint32_t linger_ms = 0;  // How much longer a lingering user stays listed.
  bool operator==(const user_entry&) const = default;
};

/// The updates from `is_first` up to `is_complete` name all of the sender's users. Later updates
/// name only the users that have changed.
struct update {
  std::uint64_t number = 0;
  bool is_first = false;
  bool is_complete = false;
  std::vector<user_entry> entries{};
  bool operator==(const update&) const = default;
};

struct receipt {
  std::uint64_t number = 0;  // The number of the last update that the sender has taken.
  bool wants_all = false;    // An update is missing, so the sender asks for all users.
  /// With `wants_all`, also asks for the users of third nodes, as lingering users.
  bool wants_others = false;
  bool operator==(const receipt&) const = default;
};

using presence_message = std::variant<update, receipt>;

[[nodiscard]] bytes encode(const presence_message& message);
/// Returns nothing if the message is malformed, or of a later release.
[[nodiscard]] std::optional<presence_message> decode_presence_message(std::string_view input);

}  // namespace gossamer::room_presence
