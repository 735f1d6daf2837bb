// The messages of presence; docs/internals/wire/presence.md describes them.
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

/// Of two infos for one user, the greater one counts on all nodes.
struct user_info {
  std::uint64_t version = 0;
  bytes json;
  friend bool operator==(const user_info&, const user_info&) = default;
  friend bool operator<(const user_info& a, const user_info& b) {
    return std::pair(a.version, a.json.view()) < std::pair(b.version, b.json.view());
  }
};

enum class user_state : std::uint8_t {
  absent,     // the sender has no socket of this user
  present,    // it has one or more
  lingering,  // it has none, but still lists the user
};

struct user_entry {
  user_key key;
  user_state state = user_state::absent;
  user_info info{};
  std::uint32_t linger_ms = 0;  // that are left
  bool operator==(const user_entry&) const = default;
};

/// From one with `is_first` to the next one with `is_complete`, updates name all of the sender's
/// users. Later ones name those that have changed.
struct update {
  std::uint64_t number = 0;
  bool is_first = false;
  bool is_complete = false;
  std::vector<user_entry> entries{};
  bool operator==(const update&) const = default;
};

struct receipt {
  std::uint64_t number = 0;   // of the last update
  bool wants_all = false;     // one is missing
  bool wants_others = false;  // with all: also the users of third nodes, as lingering
  bool operator==(const receipt&) const = default;
};

using presence_message = std::variant<update, receipt>;

[[nodiscard]] bytes encode(const presence_message& message);
/// Empty if it is malformed, or of a later release.
[[nodiscard]] std::optional<presence_message> decode_presence_message(std::string_view input);

}  // namespace gossamer::room_presence
