// Remembers recent removals of sockets from rooms. A partition can delay another node's join
// command, and such a *late join* must not give back a room that a later removal has taken.
//
// Pure.
#pragma once

#include "gossamer/detail/operations.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// Where and when a command was issued, on this node's clock.
struct command_source {
  node_id node;  // The id is empty for this node.
  time_point issued_at;
};

/// The `sockets_leave`, `disconnect_sockets` and `close_connections` of all nodes that have reached
/// a server. Each is kept with its selection, because it may select a socket only through a room of
/// the late join.
///
/// Runs on: any thread.
/// Limits: `bytes_max` and `age_max`; the oldest commands are forgotten.
class removal_log {
 public:
  static constexpr std::size_t bytes_max = std::size_t{8} << 20U;
  static constexpr duration age_max = std::chrono::minutes(10);

  void add(std::string_view nsp, std::shared_ptr<const socket_removal> removal,
           const command_source& source);
  /// Returns the rooms of `joined` that a socket in the rooms `present` would still have, had the
  /// join come on time. Returns no value if the socket would have been disconnected, or if a
  /// forgotten command may matter. Commands of the join's own node do not count, because they
  /// arrive in order.
  [[nodiscard]] std::optional<std::vector<std::string>> remaining(
      std::string_view nsp, const command_source& join, const std::vector<std::string>& present,
      std::vector<std::string> joined) const;

 private:
  struct entry {
    std::shared_ptr<const socket_removal> removal;
    command_source source;
    std::vector<std::size_t> keys;  // The hashes under which `index_` has this entry.
    std::size_t size_bytes = 0;
  };
  /// The hash of a namespace and a selected room, the time of a command, and its number.
  using index_key = std::tuple<std::size_t, time_point, std::uint64_t>;

  mutable std::mutex mutex_;
  std::deque<entry> entries_;
  std::set<index_key> index_;
  std::uint64_t forgotten_count_ = 0;
  time_point forgotten_until_ = time_point::min();
  std::size_t bytes_ = 0;
};

/// The last rooms that one socket has left by `socket::leave`. They are kept with the socket, so
/// that no client can push the removals of other sockets out of a shared log.
///
/// Limits: `rooms_max`.
class left_rooms {
 public:
  static constexpr std::size_t rooms_max = 32;

  void add(std::string_view room, time_point now);
  /// Returns the rooms of `joined` that the socket has not left since the time `since`. Returns no
  /// value if a forgotten leave may matter.
  [[nodiscard]] std::optional<std::vector<std::string>> remaining(
      time_point since, std::vector<std::string> joined) const;

 private:
  /// The hash of each room's name, with the time at which the room was left; oldest first.
  std::vector<std::pair<std::size_t, time_point>> left_;
  time_point forgotten_until_ = time_point::min();
};

}  // namespace gossamer::detail
