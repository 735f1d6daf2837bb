// The options of <gossamer/history.hpp>.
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

/// The size and age of some rooms. What it leaves out is as in `history_options`.
struct history_rule {
  /// A name, or a prefix with `*` after it.
  std::string rooms;
  std::optional<std::size_t> size{};
  std::optional<std::chrono::milliseconds> age{};
};

/// Give all nodes the same ones.
struct history_options {
  /// Names, or prefixes with `*` after them.
  std::vector<std::string> rooms{};
  /// The entries of a room, 1 to 10,000. A room also keeps at most 16 MiB. With a store, it is up
  /// to 10^12, and 0 means no limit.
  std::size_t size = 100;
  /// Up to a year. With a store, it is up to 100 years, and 0 means no limit.
  std::chrono::milliseconds age = std::chrono::hours(1);
  /// The name and the arguments of an entry, up to 1 MiB.
  std::size_t entry_bytes_max = std::size_t{64} << 10U;
  /// The memory of this node's rooms. Over it, the largest rooms lose their oldest entries.
  std::size_t bytes_max = std::size_t{256} << 20U;
  /// The nodes that hold each room, 1 to 5.
  std::size_t copies = 2;
  std::string nsp = "/";
  /// If set, clients get what it returns as the arguments, or without a value no event. Several
  /// lanes may call it at once.
  std::function<std::optional<args>(const history_entry&)> arguments_for_clients{};
  /// Replays of one user (`socket::charge_to`), or else of one connection, are slowed to this rate
  /// on each node, after a burst of one second. 0: no limit.
  std::size_t replay_bytes_per_second_max = 0;
  /// Their rooms have a history too. A room follows the rule with its name, or its longest prefix.
  std::vector<history_rule> rules{};
};

}  // namespace gossamer
