// The results of reading and writing a room's history; see <gossamer/history.hpp>. An entry is one
// stored event, and a position is a text that names an entry's place in its room.
#pragma once

#include "gossamer/args.hpp"
#include "gossamer/contract.hpp"
#include "gossamer/operators.hpp"

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

struct history_entry {
  std::string position;
  std::uint64_t number = 0;  // Entries are numbered from 1, and from 1 again after `forget`.
  std::chrono::sys_time<std::chrono::milliseconds> time{};
  std::string event{};
  args arguments{};
  std::optional<std::string> replaces{};  // The position of the entry that this entry has erased.
  /// If the erased entry had itself replaced an entry, this is the first position of that chain. A
  /// reader may have missed the entries in between.
  std::optional<std::string> original{};

  /// Returns the argument of a typed event, or `values` if the event has several. Returns nothing
  /// if the entry is another event, or its arguments have other types.
  template <class... Ts>
  [[nodiscard]] auto as(const typed_event<void, Ts...>& contract) const {
    using first = typename typed_event<void, Ts...>::argument_type;
    using value = std::conditional_t<sizeof...(Ts) == 1, first, values<Ts...>>;
    return event == contract.name ? detail::answer_in<value>(arguments) : std::nullopt;
  }
};

struct history_receipt {
  std::string position;
  std::uint64_t number = 0;
  bool is_repeat = false;  // True if the room already had an entry with the call's `key`.
};

struct history_page {
  std::vector<history_entry> entries;  // The oldest entry is first. A replay returns none.
  std::string position;                // The position of the room's newest entry.
  bool complete = true;
  std::string reason{};  // For an incomplete page: entries_removed or unknown_position.
  /// The page has ended at 16 MiB or 10,000 entries, short of its count. Read on with `since` from
  /// its last entry if it came from `since`, and otherwise with `before` from its first.
  bool has_more = false;
};

}  // namespace gossamer
