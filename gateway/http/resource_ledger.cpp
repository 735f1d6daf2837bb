#include "gateway/http/resource_ledger.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <utility>

namespace gossamer::http {

std::vector<void*> resource_ledger::report(lane_index from, std::vector<holding> own,
                                           const bounds& within) {
  const std::lock_guard lock(mutex_);
  auto& reported = reports_[from];
  std::size_t left = total_;
  for (const holding& one : std::exchange(reported, std::move(own))) left -= one.amount;
  for (const holding& one : reported) left += one.amount;

  std::size_t total = left;
  std::vector<void*> evicted;
  if (left > within.soft && !reported.empty()) {
    // The order decides between equal holdings, so it must be the same for all lanes.
    std::vector<holding> all;
    std::size_t first_own = 0;
    for (const auto& [lane, holdings] : reports_) {
      if (lane == from) first_own = all.size();
      all.insert(all.end(), holdings.begin(), holdings.end());
    }
    for (const std::size_t i : choose_evictions(all, within.soft, within.account_min)) {
      if (left <= within.hard && !all[i].is_stalled) continue;
      left -= all[i].amount;
      if (i < first_own || i - first_own >= reported.size()) continue;
      total -= std::exchange(reported[i - first_own].amount, 0);
      evicted.push_back(all[i].holder);
    }
  }
  total_ = total;
  eviction_count_ += evicted.size();
  return evicted;
}

std::optional<account_id> resource_ledger::largest(std::size_t account_min) const {
  const std::lock_guard lock(mutex_);
  boost::unordered_flat_map<account_id, std::size_t> sums;
  std::optional<account_id> found;
  for (const auto& [lane, holdings] : reports_) {
    for (const holding& one : holdings) {
      const std::size_t sum = sums[one.account] += one.amount;
      if (sum <= account_min) continue;
      account_min = sum;
      found = one.account;
    }
  }
  return found;
}

}  // namespace gossamer::http
