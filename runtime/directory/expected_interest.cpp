// Makes broadcasts reach a node that was just told to let sockets join a room, before that node has
// published the room. Each such *expectation* expires after a fixed time.
#include "runtime/directory/expected_interest.hpp"

#include <algorithm>
#include <iterator>

namespace gossamer::directory {

void expected_interest::expect(time_point now, const node_id& peer_id, std::uint64_t room) {
  expire(now);
  const time_point until = now + lasts_;
  if (order_.size() >= max_) {
    everything_[peer_id] = until;
    return;
  }
  order_.push_back({until, room, peer_id});
  std::vector<expectation>& expectations = rooms_[room];
  const auto entry = std::find_if(expectations.begin(), expectations.end(),
                                  [&](const expectation& e) { return e.peer_id == peer_id; });
  if (entry == expectations.end()) {
    expectations.push_back({peer_id, until});
  } else {
    entry->until = until;
  }
}

void expected_interest::expire(time_point now) {
  for (; !order_.empty() && order_.front().until <= now; order_.pop_front()) {
    const auto room = rooms_.find(order_.front().room);
    if (room == rooms_.end()) continue;
    // A later call may have extended the expectation, so look at its own time.
    std::erase_if(room->second, [now](const expectation& e) { return e.until <= now; });
    if (room->second.empty()) rooms_.erase(room);
  }
  std::erase_if(everything_, [now](const auto& e) { return e.second <= now; });
}

void expected_interest::forget(const node_id& peer_id) {
  everything_.erase(peer_id);
  std::erase_if(order_, [&](const end& e) { return e.peer_id == peer_id; });
  for (auto room = rooms_.begin(); room != rooms_.end();) {
    std::erase_if(room->second, [&](const expectation& e) { return e.peer_id == peer_id; });
    room = room->second.empty() ? rooms_.erase(room) : std::next(room);
  }
}

void expected_interest::for_each_node(std::span<const room_key> rooms,
                                      const std::function<void(const node_id&)>& visit) const {
  for (const auto& [id, until] : everything_) visit(id);
  for (const room_key& room : rooms) {
    const auto found = rooms_.find(room.hash);
    if (found == rooms_.end()) continue;
    for (const expectation& entry : found->second) visit(entry.peer_id);
  }
}

time_point expected_interest::next_expiry() const {
  time_point next = order_.empty() ? time_point::max() : order_.front().until;
  for (const auto& [id, until] : everything_) next = std::min(next, until);
  return next;
}

}  // namespace gossamer::directory
