// Finds the joins that an event of another node has overtaken. That happens only while backpressure
// keeps this process from reading its application. Other nodes' events cannot wait then, because
// two overloaded nodes would wait for each other.
//
// Pure. Limits: `rooms_max` rooms. Beyond them, an event counts for all rooms.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <string>
#include <unordered_map>
#include <vector>

namespace gossamer::npm_child {

class overtaken_joins {
 public:
  static constexpr std::size_t rooms_max = 65'536;

  /// Records an event that has been delivered ahead of the application's messages.
  void add(const std::vector<std::string>& rooms, time_point now) {
    for (const std::string& room : rooms) {
      if (events_.size() < rooms_max) {
        events_[std::hash<std::string_view>()(room)] = now;
      } else {
        overflowed_at_ = now;
      }
    }
  }
  /// Returns true if the room has had such an event since the application made this join.
  [[nodiscard]] bool has_missed(std::string_view room, time_point joined_at) const {
    if (events_.empty()) return false;
    const auto found = events_.find(std::hash<std::string_view>()(room));
    return joined_at <
           (found == events_.end() ? overflowed_at_ : std::max(found->second, overflowed_at_));
  }
  /// Call it when the application's messages are no longer delayed.
  void clear() { *this = {}; }

 private:
  std::unordered_map<std::size_t, time_point> events_;  // The last event, by the hash of its room.
  time_point overflowed_at_ = time_point::min();
};

}  // namespace gossamer::npm_child
