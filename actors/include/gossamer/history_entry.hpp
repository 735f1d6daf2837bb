// What the calls of history.hpp return.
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
  std::uint64_t number = 0;  // It counts from 1, and again after `forget`.
  std::chrono::sys_time<std::chrono::milliseconds> time{};
  std::string event{};
  args arguments{};
  std::optional<std::string> replaces{};  // the position of the entry that this one has erased
  /// If that entry had replaced one too, this is the first position of the chain. A reader may have
  /// missed those in between.
  std::optional<std::string> original{};

  /// The argument of a typed event, or `values` of several. Empty for another event or other types.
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
  bool is_repeat = false;  // The room had an entry with this key.
};

struct history_page {
  std::vector<history_entry> entries;  // oldest first; none after a replay
  std::string position;                // of the room's newest entry
  bool complete = true;
  std::string reason{};  // if it is not complete: entries_removed or unknown_position
  /// The page has ended at 16 MiB or 10,000 entries, short of its count. Read on with `since` from
  /// its last entry if it came from `since`, and otherwise with `before` from its first.
  bool has_more = false;
};

}  // namespace gossamer
