// Chooses the rooms that keep their latest events (entries), and how much they keep; see
// <gossamer/history.hpp>. The store is the database in `options::store`.
#pragma once

#include "gossamer/args.hpp"

#include <chrono>
#include <cstddef>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

struct history_entry;

/// Gives some rooms their own size and age. An unset field has its value from `history_options`.
struct history_rule {
  /// The name of a room, or a prefix with `*` after it.
  std::string rooms;
  std::optional<std::size_t> size{};
  std::optional<std::chrono::milliseconds> age{};
};

/// Give all nodes of a cluster the same options.
struct history_options {
  /// The rooms that have a history: names, or prefixes with `*` after them.
  std::vector<std::string> rooms{};
  /// The most entries of a room, 1 to 10,000. A room also keeps at most 16 MiB. With a store,
  /// `size` may be up to 10^12, and 0 means no limit.
  std::size_t size = 100;
  /// The time for which an entry is kept, up to a year. With a store, it may be up to 100 years,
  /// and 0 means no limit.
  std::chrono::milliseconds age = std::chrono::hours(1);
  /// The limit for the name and the arguments of one entry. It may be up to 1 MiB.
  std::size_t entry_bytes_max = std::size_t{64} << 10U;
  /// The memory limit for all rooms of this node. Over it, the largest rooms lose their oldest
  /// entries.
  std::size_t bytes_max = std::size_t{256} << 20U;
  /// The number of nodes that hold each room, 1 to 5.
  std::size_t copies = 2;
  std::string nsp = "/";
  /// If set, this function makes the arguments that clients get for an entry. If it returns
  /// nothing, they get no event. Several threads may call it at once.
  std::function<std::optional<args>(const history_entry&)> arguments_for_clients{};
  /// Replays of one user (`socket::charge_to`), or else of one connection, are slowed to this rate
  /// on each node, after a burst of one second. 0: no limit.
  std::size_t replay_bytes_per_second_max = 0;
  /// The rooms that these rules name have a history too. A room follows the rule with its name, or
  /// else the rule with the longest matching prefix.
  std::vector<history_rule> rules{};
};

}  // namespace gossamer
