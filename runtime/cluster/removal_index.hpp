// Tells whether a session that has moved between nodes may have missed a *removal*: a command that
// makes sockets leave rooms or disconnect. It keeps the keys of the rooms that one node's latest
// removals have selected, with the removals' numbers (*serials*).
//
// Pure. Limits: `keys_max`. A removal that is forgotten, or has no keys, counts for every room.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <set>
#include <span>
#include <utility>

namespace gossamer::cluster {

class removal_index {
 public:
  static constexpr std::size_t keys_max = 4096;

  /// Records a removal that selects the rooms with these keys. No key may be 0.
  void add(std::uint64_t serial, std::span<const std::uint64_t> keys) {
    if (keys.empty()) add({any_key, serial});
    for (const std::uint64_t key : keys) add({key, serial});
  }

  /// Returns true if a removal with a serial in (`after`, `through`] may have selected one of these
  /// keys.
  [[nodiscard]] bool selects(std::span<const std::uint64_t> keys, std::uint64_t after,
                             std::uint64_t through) const {
    const auto was_selected = [&](std::uint64_t key) {
      const auto next = by_key_.upper_bound({key, after});
      return next != by_key_.end() && *next <= entry(key, through);
    };
    return after < std::min(forgotten_, through) || was_selected(any_key) ||
           std::ranges::any_of(keys, was_selected);
  }

 private:
  using entry = std::pair<std::uint64_t, std::uint64_t>;  // A key and a serial.
  static constexpr std::uint64_t any_key = 0;

  void add(entry removal) {
    if (by_key_.insert(removal).second) by_age_.push_back(removal);
    if (by_age_.size() <= keys_max) return;
    forgotten_ = std::max(forgotten_, by_age_.front().second);
    by_key_.erase(by_age_.front());
    by_age_.pop_front();
  }

  std::set<entry> by_key_;
  std::deque<entry> by_age_;
  std::uint64_t forgotten_ = 0;
};

}  // namespace gossamer::cluster
