// Passes the presence changes of small rooms on at once, and collects those of large rooms into
// occasional summaries, so that the traffic does not grow with the square of a room's size.
#include "runtime/presence/diff_limiter.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::room_presence {

void diff_limiter::note_change(large_room& room, const presence_change& change) const {
  room.count = change.count;
  room.has_changed = true;
  for (const present_user& user : change.joined) room.left.erase(user.user);
  room.needs_list |= room.left.size() + change.left.size() > users_max_;
  if (room.needs_list) return room.left.clear();
  room.left.insert(change.left.begin(), change.left.end());
}

diff_limiter::for_subscribers diff_limiter::pass(std::span<const presence_change> changes,
                                                 time_point now) {
  for_subscribers output;
  for (const presence_change& change : changes) {
    const bool has_other_users = !change.joined.empty() || !change.left.empty();
    if (change.count > users_max_ + users_max_ / 10 || rooms_.contains(change.room)) {
      if (has_other_users) note_change(rooms_[change.room], change);
    } else if (has_other_users || (sends_updates_ && !change.updated.empty())) {
      output.diffs.push_back(change);
      if (!sends_updates_) output.diffs.back().updated.clear();
    }
  }
  wake_ = time_point::max();
  for (auto next = rooms_.begin(); next != rooms_.end();) {
    const auto room_entry = next++;
    auto& [name, room] = *room_entry;
    if (!room.has_changed) continue;
    if (now < room.next_at) {
      wake_ = std::min(wake_, room.next_at);
      continue;
    }
    const bool is_small = room.count <= users_max_;
    if (std::exchange(room.needs_list, false) || is_small) {
      output.rooms_to_list.push_back(name);
    } else {
      presence_change& diff = output.diffs.emplace_back();
      diff.room = name;
      diff.count = room.count;
      diff.left.assign(room.left.begin(), room.left.end());
    }
    const auto sizes = static_cast<duration::rep>(room.count / users_max_);
    room.next_at = now + std::min<duration>(sizes * interval_per_size, interval_max);
    room.has_changed = false;
    room.left.clear();
    if (is_small) rooms_.erase(room_entry);
  }
  return output;
}

}  // namespace gossamer::room_presence
