#include "runtime/tracking/diff_limiter.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::tracking {

void diff_limiter::note(large_room& room, const presence_change& change) const {
  room.count = change.count;
  room.has_changed = true;
  for (const present_user& one : change.joined) room.left.erase(one.user);
  room.needs_list |= room.left.size() + change.left.size() > users_max_;
  if (room.needs_list) return room.left.clear();
  room.left.insert(change.left.begin(), change.left.end());
}

void diff_limiter::list_updated(std::vector<std::string>& rooms_to_list, time_point now) {
  std::erase_if(updated_, [now](const auto& one) {
    return one.second.count == 0 && one.second.next_at <= now;
  });
  for (auto& [name, room] : updated_) {
    if (room.next_at <= now) {
      rooms_to_list.push_back(name);
      room = {0, now + static_cast<duration::rep>(room.count) * update_interval_per_user};
    } else if (room.count != 0) {
      wake_ = std::min(wake_, room.next_at);
    }
  }
}

diff_limiter::for_subscribers diff_limiter::pass(std::span<const presence_change> changes,
                                                 time_point now) {
  for_subscribers made;
  for (const presence_change& one : changes) {
    if (lists_updates_ && !one.updated.empty()) updated_[one.room].count = one.count;
    if (one.joined.empty() && one.left.empty()) continue;
    if (one.count > users_max_ + users_max_ / 10 || rooms_.contains(one.room)) {
      note(rooms_[one.room], one);
    } else {
      made.diffs.push_back(one);
    }
  }
  wake_ = time_point::max();
  for (auto at = rooms_.begin(); at != rooms_.end();) {
    const auto here = at++;
    auto& [name, room] = *here;
    if (!room.has_changed) continue;
    if (now < room.next_at) {
      wake_ = std::min(wake_, room.next_at);
      continue;
    }
    const bool is_small = room.count <= users_max_;
    if (std::exchange(room.needs_list, false) || is_small) {
      made.rooms_to_list.push_back(name);
    } else {
      presence_change& diff = made.diffs.emplace_back();
      diff.room = name;
      diff.count = room.count;
      diff.left.assign(room.left.begin(), room.left.end());
    }
    const auto sizes = static_cast<duration::rep>(room.count / users_max_);
    room.next_at = now + std::min<duration>(sizes * interval_per_size, interval_max);
    room.has_changed = false;
    room.left.clear();
    if (is_small) rooms_.erase(here);
  }
  list_updated(made.rooms_to_list, now);
  return made;
}

}  // namespace gossamer::tracking
