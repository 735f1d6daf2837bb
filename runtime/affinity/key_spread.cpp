// Chooses the node for a new key by the numbers of keys that the nodes have recently taken.
#include "runtime/affinity/key_spread.hpp"

#include <algorithm>

namespace gossamer::affinity {

void key_spread::set_available(const node_id& node, bool is_available) {
  if (is_available) {
    loads_.try_emplace(node, node_load{highest_count_});
  } else if (loads_.erase(node) != 0) {
    std::erase_if(offers_, [&node](const auto& offer) { return offer.second == node; });
  }
}

void key_spread::count(const node_id& node) {
  const auto entry = loads_.find(node);
  if (entry == loads_.end()) return;
  if (entry->second.offered_count == 0) return increase(entry->second);
  --entry->second.offered_count;
}

std::optional<node_id> key_spread::choose(const node_id& self) {
  if (loads_.empty()) return std::nullopt;
  auto& [idlest_node, lowest_load] = *std::ranges::min_element(
      loads_, {}, [](const auto& entry) { return entry.second.key_count; });
  const auto own_entry = loads_.find(self);
  if (own_entry != loads_.end() && own_entry->second.key_count < lowest_load.key_count + lead_max)
    return self;
  increase(lowest_load);
  lowest_load.offered_count = std::min(lowest_load.offered_count + 1, offered_max);
  return idlest_node;
}

std::optional<node_id> key_spread::choose_for(const std::string& key, const node_id& self) {
  for (const auto& [offered_key, node] : offers_) {
    if (offered_key == key) return node;
  }
  const auto taker = choose(self);
  if (taker && *taker != self) offers_.emplace_back(key, *taker);
  if (offers_.size() > offered_max) offers_.pop_front();
  return taker;
}

void key_spread::increase(node_load& load) {
  load.key_count = std::max(load.key_count, highest_count_ - lag_max) + 1;
  highest_count_ = std::max(highest_count_, load.key_count);
}

}  // namespace gossamer::affinity
