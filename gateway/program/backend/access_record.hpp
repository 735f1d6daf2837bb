// What a session may do, and which rooms the backend has taken from it. Admission reads this record
// when a client refreshes its token or returns, so that an old token undoes no removal.
//
// Pure.
#pragma once

#include "gateway/program/backend/grant.hpp"

#include <algorithm>
#include <optional>
#include <string_view>

namespace gossamer::backend {

/// These members travel between nodes by their names, as part of `client_state`. An optional member
/// may be missing there.
struct access_record {
  permissions allowed;
  std::optional<presented_tokens> tokens{};
  std::optional<backend::removed_rooms> removed_rooms{};
  /// The rooms that the socket had at its disconnect, without those of its id and its user.
  names last_rooms{};
  /// The rooms that admission has withheld, because `leave` bars the token from them.
  std::optional<names> barred_rooms{};
  /// The barred rooms into which the API or a hook has put the socket nevertheless.
  std::optional<names> given_back{};

  [[nodiscard]] bool was_given_back(std::string_view room) const {
    return given_back && std::ranges::contains(*given_back, room);
  }
  [[nodiscard]] backend::removed_rooms& removed() {
    return removed_rooms ? *removed_rooms : removed_rooms.emplace();
  }
};

}  // namespace gossamer::backend
