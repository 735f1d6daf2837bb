// The rooms of this node whose sockets other nodes want to have counted.
//
//     room_watched --> hear --> [ rooms ] --> compare --> counts for the directory
//
// A node that watches a room repeats `room_watched` every 10 s. After 30 s without it, the room no
// longer counts. So nothing has to be undone when a node dies or a link breaks.
//
// Pure. Limits: `rooms_max` rooms; more are not counted.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/message.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::cluster {

class watched_rooms {
 public:
  static constexpr duration repeated_every = seconds(10);
  static constexpr duration kept_for = seconds(30);
  /// How often to call `compare` while there are rooms.
  static constexpr duration interval = milliseconds(100);
  static constexpr std::size_t rooms_max = 16'384;

  void hear(const room_watched& watch, time_point now);
  [[nodiscard]] bool empty() const { return rooms_.empty(); }

  struct change {
    std::string nsp;
    std::string room;
    std::int32_t delta = 0;
  };
  using size_function = std::function<std::size_t(const std::string& nsp, const std::string& room)>;
  /// Asks `size_of` for each room, and returns the changes since the last call. A room that nobody
  /// watches any more falls to 0, and is forgotten.
  [[nodiscard]] std::vector<change> compare(time_point now, const size_function& size_of);

 private:
  struct state {
    time_point until;
    std::size_t reported_size = 0;
  };
  /// The key is a namespace and a room.
  std::map<std::pair<std::string, std::string>, state> rooms_;
};

}  // namespace gossamer::cluster
