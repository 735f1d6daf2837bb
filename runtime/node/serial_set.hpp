// A set of ascending numbers in bounded memory. Pure.
//
// Limits: beyond `ranges_max` ranges, the two oldest are merged. So the set may contain old numbers
// that were never added, but it loses none.
#pragma once

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>

namespace gossamer::node {

class serial_set {
 public:
  static constexpr std::size_t ranges_max = 16'384;

  /// Adds a number, which must be larger than all earlier numbers.
  void add(std::uint64_t serial) {
    if (ranges_.empty() || ranges_.back().last + 1 != serial) ranges_.push_back({serial, serial});
    ranges_.back().last = serial;
    if (ranges_.size() <= ranges_max) return;
    ranges_[1].first = ranges_[0].first;
    ranges_.pop_front();
  }
  /// Returns true if the set has a number that is above `after`, and at most `through`.
  [[nodiscard]] bool has_any(std::uint64_t after, std::uint64_t through) const {
    const auto next = std::ranges::upper_bound(ranges_, after, {}, &range::last);
    return after < through && next != ranges_.end() && next->first <= through;
  }

 private:
  struct range {
    std::uint64_t first = 0;
    std::uint64_t last = 0;
  };
  std::deque<range> ranges_;
};

}  // namespace gossamer::node
