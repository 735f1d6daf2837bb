#include "runtime/cluster/watched_rooms.hpp"

namespace gossamer::cluster {

void watched_rooms::hear(const room_watched& watch, time_point now) {
  const auto key = std::pair(watch.nsp, watch.room);
  const auto entry = rooms_.find(key);
  if (entry != rooms_.end()) {
    entry->second.until = now + kept_for;
  } else if (rooms_.size() < rooms_max) {
    rooms_.emplace(key, state{now + kept_for});
  }
}

std::vector<watched_rooms::change> watched_rooms::compare(time_point now,
                                                          const size_function& size_of) {
  std::vector<change> changes;
  for (auto entry = rooms_.begin(); entry != rooms_.end();) {
    const auto& [nsp, room] = entry->first;
    const bool is_over = now >= entry->second.until;
    const std::size_t size = is_over ? 0 : size_of(nsp, room);
    const auto delta =
        static_cast<std::int64_t>(size) - static_cast<std::int64_t>(entry->second.reported_size);
    if (delta != 0) changes.push_back({nsp, room, static_cast<std::int32_t>(delta)});
    entry->second.reported_size = size;
    entry = is_over ? rooms_.erase(entry) : std::next(entry);
  }
  return changes;
}

}  // namespace gossamer::cluster
