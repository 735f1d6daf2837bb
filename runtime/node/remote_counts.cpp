// Shares the socket counts of other nodes as atomic counters, which any thread reads without a
// request. A counter is forgotten when its last reader has dropped it.
#include "runtime/node/remote_counts.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

remote_counts::count remote_counts::get(std::uint64_t key,
                                        std::optional<cluster::room_watched> room) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found != entries_.end()) {
    if (auto value = found->second.value.lock()) return value;
  }
  if (entries_.size() >= forget_at_ || rooms_ >= cluster::adapter::watches_max) forget_unread();
  if (room && rooms_ >= cluster::adapter::watches_max) return nullptr;
  const auto counter = std::make_shared<std::atomic<std::uint64_t>>(0);
  entry& place = entries_[key];
  if (room && !place.room) ++rooms_;
  place = {counter, std::move(room)};
  return counter;
}

void remote_counts::forget_unread() {
  std::erase_if(entries_, [this](const auto& keyed_entry) {
    if (!keyed_entry.second.value.expired()) return false;
    if (keyed_entry.second.room) --rooms_;
    return true;
  });
  forget_at_ = std::max<std::size_t>(64, 2 * entries_.size());
}

void remote_counts::set(std::uint64_t key, std::uint64_t value) {
  const std::lock_guard lock(mutex_);
  const auto found = entries_.find(key);
  if (found == entries_.end()) return;
  if (const auto counter = found->second.value.lock())
    counter->store(value, std::memory_order_relaxed);
}

std::vector<cluster::room_watched> remote_counts::rooms() {
  const std::lock_guard lock(mutex_);
  forget_unread();
  std::vector<cluster::room_watched> watched;
  watched.reserve(rooms_);
  for (const auto& [key, count_entry] : entries_) {
    if (count_entry.room) watched.push_back(*count_entry.room);
  }
  return watched;
}

}  // namespace gossamer::node
