// The API's latest `leave` and `disconnect` commands, of all nodes.
//
// A command changes only the sockets that are connected, and only their present rooms. This log
// tells what else it has outdated: the reply of a hook that was asked before it, and the rooms in
// an event that still waits. Both remember their `position`. A command may be here several times.
//
// Runs on: any thread.
// Limits: `names_max`. A command that is forgotten counts as a `disconnect` of all sockets.
#pragma once

#include "gateway/program/backend/grant.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <mutex>
#include <optional>
#include <set>

namespace gossamer::backend {

struct removal {
  bool all = false;
  names to{};
  names except{};
  std::optional<names> rooms{};  // of a leave
  friend auto operator<=>(const removal&, const removal&) = default;
};
BOOST_DESCRIBE_STRUCT(removal, (), (all, to, except, rooms))

/// The commands from a position on, without the `excused` ones.
struct removal_range {
  std::uint64_t since = 0;
  std::set<removal> excused{};
};

class recent_removals {
 public:
  static constexpr std::size_t names_max = 500'000;

  void add(removal command);
  /// The number of commands so far.
  [[nodiscard]] std::uint64_t position() const;
  /// True if a later command takes something from a socket in these rooms, which may also join the
  /// rooms that match `patterns`. Its id is one of `rooms`. A `leave` for all sockets takes only
  /// rooms that it is in.
  [[nodiscard]] bool affect(const removal_range& later, const names& rooms,
                            const names& patterns = {}) const;
  /// The distinct commands from this position on that are not forgotten.
  [[nodiscard]] std::set<removal> commands(std::uint64_t since) const;
  /// The rooms that the later commands leave to such a socket.
  [[nodiscard]] names remaining(std::uint64_t since, names rooms) const;

 private:
  using counted = std::map<removal, std::size_t>;

  mutable std::mutex mutex_;
  counted distinct_;  // each with its number of entries, because each lane may add a command
  std::deque<counted::iterator> latest_;
  std::uint64_t forgotten_ = 0;
  std::size_t names_count_ = 0;
};

}  // namespace gossamer::backend
