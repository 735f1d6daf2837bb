// The rooms of a simulated node: a load of joins, leaves, sockets and counts, and the checks of the
// directory's answers.
//
// A poke says "I am in this room". Every node that gets it, directly or through another node, must
// count its origin among the room's targets from then on. A join that all nodes acknowledged must
// be known to them as long as it lasts.
#pragma once

#include "runtime/directory/key.hpp"
#include "tests/simulation/wired_node.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::simulation {

class room_load {
 public:
  struct joined_room {
    std::uint32_t members = 0;
    time_point at;               // of the first join
    std::uint64_t since = 0;     // the change that published it
    std::set<node_id> known_to;  // nodes that acknowledged it, or requested it
  };
  using report = std::function<void(const std::string&)>;

  room_load(wired_node& owner, report wrong) : node_(owner), wrong_(std::move(wrong)) {}

  /// Joins many rooms at the start, so that a sync has many parts.
  void begin();
  /// One step: joins, leaves, connects or disconnects.
  void work();
  /// Leaves rooms that were joined for a while, and notes which joins have been acknowledged.
  void keep_up();
  [[nodiscard]] time_point wake() const;

  /// Joins a room for a poke, perhaps a new one, and publishes the join.
  [[nodiscard]] directory::room_key join_for_poke();
  /// `origin` was in the room when its head was `seq`.
  void poked(const node_id& origin, std::uint64_t seq, std::uint64_t hash);

  /// A room without members. `summoned` lets this node join it when another node requests that.
  [[nodiscard]] directory::room_key new_room();
  void summoned(const node_id& by, std::uint64_t hash);
  /// Stays in a room for a few seconds, unless it is there already.
  void visit(std::uint64_t hash);

  [[nodiscard]] directory::room_key some_room();
  [[nodiscard]] const std::map<std::uint64_t, joined_room>& rooms() const { return rooms_; }
  [[nodiscard]] const std::vector<directory::room_key>& own_rooms() const { return own_rooms_; }
  [[nodiscard]] std::uint32_t sockets() const { return sockets_; }
  /// True if the room has got its first member between these times.
  [[nodiscard]] bool has_joined(std::uint64_t hash, time_point from, time_point until) const {
    const auto first = joins_.lower_bound({hash, from});
    return first != joins_.end() && *first <= std::pair(hash, until);
  }
  /// This node has a new id.
  void renewed();
  /// Checks what must be true at any time.
  void audit(time_point now) const;

  [[nodiscard]] static const directory::key_maker& keys();
  [[nodiscard]] static std::uint64_t socket_count();

 private:
  void join(const directory::room_key& room);
  void leave_one();
  void connect();
  void disconnect();
  void audit_peers(time_point now) const;

  wired_node& node_;
  report wrong_;
  std::map<std::uint64_t, joined_room> rooms_;
  std::set<std::pair<std::uint64_t, time_point>> joins_;
  std::map<std::uint64_t, time_point> left_at_;  // of published rooms without members
  std::vector<std::uint64_t> unacknowledged_;
  std::vector<directory::room_key> own_rooms_;
  std::deque<std::pair<time_point, std::uint64_t>> fresh_;  // rooms of pokes, which it will leave
  std::uint32_t sockets_ = 0;
  std::uint64_t made_ = 0;
};

}  // namespace gossamer::simulation
