// Collects the changes of this node's socket counts, so that each flush publishes only the last
// value of each count.
#include "runtime/directory/own_counts.hpp"

#include "runtime/base/check.hpp"

namespace gossamer::directory {

void own_counts::adjust(std::uint64_t key, std::int32_t delta) {
  std::uint32_t& value = values_[key];
  GOSSAMER_CHECK(delta >= 0 || value >= 0U - static_cast<std::uint32_t>(delta));
  value += static_cast<std::uint32_t>(delta);
  if (value == 0) values_.erase(key);
  dirty_.insert(key);
}

std::uint32_t own_counts::value(std::uint64_t key) const {
  const auto found = values_.find(key);
  return found == values_.end() ? 0 : found->second;
}

void own_counts::flush(std::vector<op>& changes, bucket_digests& digests) {
  for (const std::uint64_t key : dirty_) {
    const std::uint32_t current = value(key);
    const auto found = published_.find(key);
    const std::uint32_t before = found == published_.end() ? 0 : found->second;
    if (current == before) continue;
    if (before == 0 && published_.size() >= counts_max_) continue;
    if (before != 0) digests.toggle_count(key, before);
    if (current != 0) digests.toggle_count(key, current);
    if (current == 0) {
      published_.erase(key);
    } else {
      published_[key] = current;
    }
    changes.push_back({key, current, op_kind::count});
  }
  dirty_.clear();
}

std::vector<op> own_counts::published() const {
  std::vector<op> changes;
  changes.reserve(published_.size());
  for (const auto& [key, value] : published_) changes.push_back({key, value, op_kind::count});
  return changes;
}

}  // namespace gossamer::directory
