// Chooses the nodes for a message from the rooms that they have published, and adds the nodes whose
// rooms may have changed unseen.
#include "runtime/node/target_selector.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>

namespace gossamer::node {

std::vector<node_id> target_selector::others() const {
  std::vector<node_id> ids;
  for (const auto* peer : swim_.live()) ids.push_back(peer->record.id);
  return ids;
}

std::vector<node_id> target_selector::interested(std::span<const directory::room_key> rooms) const {
  if (routing_ == room_routing::blind || rooms.empty()) return others();
  std::vector<node_id> ids;
  directory_.targets(rooms, ids);
  return ids;
}

std::vector<node_id> target_selector::likely(std::span<const directory::room_key> rooms) const {
  std::vector<node_id> ids;
  ids.reserve(swim_.live().size());
  directory_.known_targets(rooms, ids);
  return ids;
}

void target_selector::add_unlikely(std::vector<node_id>& targets) const {
  if (routing_ != room_routing::unfiltered || targets.size() >= swim_.live().size()) return;
  std::ranges::sort(targets);
  const auto likely_count = std::ssize(targets);
  for (const auto* peer : swim_.live()) {
    if (!std::binary_search(targets.begin(), targets.begin() + likely_count, peer->record.id) &&
        !only_emits(peer->record))
      targets.push_back(peer->record.id);
  }
}

// A member that has confirmed this node's join has published its own earlier joins before, and will
// include this node in its later requests. Any other member may have joined and asked meanwhile, so
// it is asked too. Members that are silent, or that leave a join unconfirmed beyond `late_join`,
// must not hold up requests.
std::vector<node_id> target_selector::to_ask(time_point now,
                                             std::span<const directory::room_key> rooms,
                                             bool follows_join) const {
  const auto is_emitter = [this](const node_id& id) {
    const auto* const peer = swim_.find(id);
    return peer != nullptr && only_emits(peer->record);
  };
  std::vector<node_id> ids = interested(rooms);
  std::erase_if(ids, is_emitter);
  const std::uint64_t join = follows_join
                                 ? directory_.last_join()
                                 : directory_.last_join(rooms, now - timeouts::late_join());
  if (join == 0) return ids;
  const std::vector<node_id> silent = exchange_.silent_since(now - silent_after_);
  for (const node_id& id : others()) {
    if (directory_.is_late(id, now - timeouts::late_join())) continue;
    if (!directory_.has(id, join) && !is_emitter(id) &&
        std::ranges::count(ids, id) + std::ranges::count(silent, id) == 0)
      ids.push_back(id);
  }
  return ids;
}

bool target_selector::add_unheard(time_point now, std::vector<node_id>& targets) {
  constexpr duration scan_interval = milliseconds(100);
  if (now >= silent_check_at_) {
    silent_check_at_ = now + scan_interval;
    silent_ = exchange_.silent_since(now - silent_after_);
  }
  for (const node_id& id : silent_) {
    if (exchange_.is_silent_since(id, now - silent_after_) && !std::ranges::contains(targets, id))
      targets.push_back(id);
  }
  const bool is_filtered = targets.size() < swim_.live().size();
  targets.insert(targets.end(), exchange_.absent().begin(), exchange_.absent().end());
  return is_filtered;
}

}  // namespace gossamer::node
