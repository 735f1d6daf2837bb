#include "gateway/program/bench/sequence_check.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::bench {

sequence_check::verdict sequence_check::receive(std::uint64_t number) {
  const bool is_late = number < next_;
  if (is_late) {
    auto entry = std::ranges::upper_bound(gaps_, number, {}, &gap::end);
    if (entry == gaps_.end() || number < entry->first) return verdict::doubled;
    const gap lower_part{std::exchange(entry->first, number + 1), number};
    if (entry->first == entry->end) entry = gaps_.erase(entry);
    if (lower_part.first != lower_part.end) gaps_.insert(entry, lower_part);
  } else {
    if (number != next_) gaps_.push_back({next_, number});
    next_ = number + 1;
  }
  if (gaps_.size() > gaps_max) gaps_.erase(gaps_.begin());
  ++received_;
  return is_late ? verdict::reordered : verdict::in_order;
}

}  // namespace gossamer::bench
