// Describes a cluster's two lists of revocations: revoked users, and users whose tokens have lost a
// room.
//
// Each list has its own service and file.
//
// Pure.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>
#include <utility>

namespace gossamer::revocation {

inline constexpr std::size_t user_bytes_max = 128;
inline constexpr std::size_t room_bytes_max = 255;

/// Returns a key of the list of rooms: the length of the user in one byte, the user, and the room.
[[nodiscard]] inline std::string room_key(std::string_view user, std::string_view room) {
  return std::string(1, static_cast<char>(user.size())).append(user).append(room);
}

/// Returns the user and the room of a `room_key`, or two empty texts for a malformed key.
[[nodiscard]] inline std::pair<std::string_view, std::string_view> split_room_key(
    std::string_view key) {
  const std::size_t user_bytes = key.empty() ? 0 : static_cast<unsigned char>(key.front());
  if (user_bytes >= key.size()) return {};
  return {key.substr(1, user_bytes), key.substr(1 + user_bytes)};
}

struct list_kind {
  const char* name;     // The name of the list's service and file.
  const char* content;  // What the list holds, in words for messages.
  std::size_t key_bytes_max;
  std::string_view (*user_of)(std::string_view key);
};

inline constexpr list_kind user_list{"revocations", "revoked users", user_bytes_max,
                                     [](std::string_view key) { return key; }};
inline constexpr list_kind room_list{
    "room-revocations", "revoked rooms", 1 + user_bytes_max + room_bytes_max,
    [](std::string_view key) { return split_room_key(key).first; }};

}  // namespace gossamer::revocation
