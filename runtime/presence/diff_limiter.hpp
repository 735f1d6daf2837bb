// Bounds the *differences*, the reports of users who have joined or left, that the subscribers of
// large rooms get.
//
// If each of N subscribers heard of each of N users, a crowd would cost N squared. But a subscriber
// lists only `users_max` users. So the differences of a larger room give its count and name nobody
// who has joined, and they come the more seldom the larger the room is. When a room is small again,
// or more than `users_max` users have left at once, its subscribers get a new list instead.
// Lists are expensive, so a room becomes large only a tenth above the size at which it is small.
//
// Pure. Limits: keeps at most `users_max` ids for each large room.
#pragma once

#include "gossamer/presence_list.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

namespace gossamer::room_presence {

class diff_limiter {
 public:
  /// The time between the differences of a large room, for each `users_max` users.
  static constexpr milliseconds interval_per_size{250};
  static constexpr seconds interval_max{5};

  struct for_subscribers {
    std::vector<presence_change> diffs;
    std::vector<std::string> rooms_to_list;
  };

  /// `users_max` must not be 0. With `sends_updates`, the differences of small rooms also name the
  /// users whose info has changed.
  explicit diff_limiter(std::size_t users_max, bool sends_updates = false)
      : users_max_(users_max), sends_updates_(sends_updates) {}

  /// Takes one batch of changes, which may be empty, and returns what the subscribers get now.
  [[nodiscard]] for_subscribers pass(std::span<const presence_change> changes, time_point now);
  /// Returns when `pass` will release a delayed difference or list, even without further changes.
  [[nodiscard]] time_point wake() const { return wake_; }

 private:
  struct large_room {
    std::size_t count = 0;
    std::set<std::string> left;
    bool has_changed = false;
    bool needs_list = false;
    time_point next_at = time_point::min();
  };

  void note_change(large_room& room, const presence_change& change) const;

  const std::size_t users_max_;
  const bool sends_updates_;
  std::map<std::string, large_room> rooms_;
  time_point wake_ = time_point::max();
};

}  // namespace gossamer::room_presence
