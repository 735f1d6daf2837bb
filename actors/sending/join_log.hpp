// The join commands that reach one lane while new sockets wait there for their rooms, with the
// removals and the broadcasts that follow them. Nobody knows yet which commands select such a
// socket, so the log keeps each command once, and a socket *replays* them when it has its rooms.
// The log is indexed by room, so a replay costs nothing for the commands of other sockets.
//
// Pure.
// Limits: `bytes_max` of commands, and as many of broadcasts. The oldest are forgotten, and a
// replay says whether it may have needed them.
#pragma once

#include "actors/socketio/frame_set.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_set>
#include <utility>
#include <vector>

namespace gossamer::detail {

using room_name_set = std::unordered_set<std::string>;

/// Estimates the memory of names that wait, with their entries in an index.
[[nodiscard]] std::size_t held_bytes_of(const std::vector<std::string>& names);

/// The selection of a broadcast or a command. It has names, because it is applied to the rooms that
/// a socket has in the end, and those need not exist yet.
struct held_selection {
  /// `place` comes from `join_log::next_number`. An empty `selected` selects all sockets.
  held_selection(std::uint64_t place, std::vector<std::string> selected,
                 std::vector<std::string> excepted);
  [[nodiscard]] bool selects(const room_name_set& socket_rooms) const;
  [[nodiscard]] std::size_t size_bytes() const { return held_bytes_of(to) + held_bytes_of(except); }

  std::uint64_t number;
  std::vector<std::string> to;  // Both lists are sorted.
  std::vector<std::string> except;
};

struct held_broadcast : held_selection {
  socketio::frame_set frames;
  std::shared_ptr<void> reservation{};
};

struct held_command : held_selection {
  std::optional<std::vector<std::string>> rooms;  // A disconnect or a close has none.
  bool is_join = false;
  std::uint64_t arrived_us = 0;            // The wall clock, in microseconds since 1970.
  std::optional<time_point> late_since{};  // The time at which a late join was issued.
};

class join_log {
 public:
  static constexpr std::size_t bytes_max = std::size_t{16} << 20U;

  /// Makes a room's broadcasts come to this lane for as long as the result lives.
  using room_coverer = std::function<std::shared_ptr<void>(const std::string& room)>;
  template <class Item>
  using by_number = std::map<std::uint64_t, std::shared_ptr<const Item>>;

  /// A socket's place in the log. The commands and broadcasts with higher numbers concern it.
  struct reader {
    std::uint64_t commands_after = 0;
    std::uint64_t events_after = 0;
    time_point created_at;
  };
  struct joined_room {
    std::uint64_t events_after = 0;
    std::uint64_t arrived_us = 0;
    bool is_new = false;  // The socket does not have the room without this join.
  };
  using joined_rooms = std::map<std::string, joined_room, std::less<>>;

  explicit join_log(room_coverer cover) : cover_(std::move(cover)) {}

  [[nodiscard]] std::uint64_t next_number() { return ++last_number_; }
  [[nodiscard]] reader add_reader(time_point created_at);
  void remove_reader(const reader& position);
  [[nodiscard]] bool has_readers() const { return !readers_.empty(); }
  /// Returns true if some reader has yet to replay a join. Other commands matter only then.
  [[nodiscard]] bool has_joins() const { return !commands_.items.empty(); }
  /// Returns true if such a join is for this room, so that its broadcasts must be added.
  [[nodiscard]] bool covers(std::string_view room) const { return rooms_.contains(room); }

  void add(held_command command);
  /// The log must cover each room of `event.to`.
  void add(held_broadcast event);

  /// Returns the rooms that the commands give to a socket in `socket_rooms`. Returns no value if
  /// something forgotten may matter, or if a late join selects the socket, because a removal may
  /// have overtaken that join.
  [[nodiscard]] std::optional<joined_rooms> replay(const reader& position,
                                                   room_name_set socket_rooms) const;
  /// Returns the broadcasts that have followed these joins.
  [[nodiscard]] by_number<held_broadcast> events_of(const joined_rooms& joins) const;

 private:
  /// Items in the order of their numbers. The index has an item for all sockets under an empty
  /// name.
  template <class Item>
  struct indexed_items {
    void push(Item content, std::size_t content_bytes);
    std::shared_ptr<const Item> pop();
    void find(std::string_view room, std::uint64_t after, by_number<Item>& found) const;
    [[nodiscard]] const Item& oldest() const { return *items.front().first; }

    std::deque<std::pair<std::shared_ptr<const Item>, std::size_t>> items;  // Each has its bytes.
    std::map<std::pair<std::string_view, std::uint64_t>, std::shared_ptr<const Item>> index;
    std::size_t size_bytes = 0;
  };
  struct covered_room {
    std::shared_ptr<void> cover;
    std::size_t join_count = 0;
    std::uint64_t forgotten_event = 0;  // The number of the room's last forgotten broadcast.
  };

  void forget_command();
  void forget_event();
  /// Forgets what no reader needs, and what exceeds the limits.
  void trim();

  const room_coverer cover_;
  std::multiset<std::uint64_t> readers_;  // The `commands_after` of each reader.
  indexed_items<held_command> commands_;  // The oldest is always a join.
  indexed_items<held_broadcast> events_;
  std::map<std::string, covered_room, std::less<>> rooms_;
  std::uint64_t last_number_ = 0;
  std::uint64_t forgotten_join_ = 0;  // The number of the last forgotten join.
};

}  // namespace gossamer::detail
