// Who is in a room, and how that changes. See <gossamer/presence.hpp>.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace gossamer {

struct present_user {
  std::string user;
  std::string info_json;
  friend bool operator==(const present_user&, const present_user&) = default;
};

struct presence_list {
  std::string room;
  std::size_t count = 0;            // The number of all users, also those beyond the list's limit.
  std::vector<present_user> users;  // Sorted by id.
};

/// A change of a room's users. Each list is sorted by id, and a user is in at most one list.
struct presence_change {
  std::string room;
  std::size_t count = 0;  // The number of users after the change.
  std::vector<present_user> joined;
  std::vector<present_user> updated;  // The users whose info has changed.
  std::vector<std::string> left;
};

/// The argument of `gossamer:presence`: `{"room","count","users":[{"user","info"}]}`.
[[nodiscard]] std::string json_of(const presence_list& list);
/// The argument of `gossamer:presence_diff`: `{"room","count","joined","left"}`.
[[nodiscard]] std::string json_of(const presence_change& change);

namespace detail {
/// Returns `json_of(change)`, with the further member `updated` if any info has changed.
[[nodiscard]] std::string json_with_updates(const presence_change& change);
}  // namespace detail

}  // namespace gossamer
