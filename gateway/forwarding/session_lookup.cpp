// Tracks the questions to other nodes about which of them has a session, and caches the answers. A
// lookup is needed if the session's id does not name exactly one node.
#include "gateway/forwarding/session_lookup.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::forwarding {

std::optional<node_id> session_lookup::known_owner(const session_id& id) const {
  const auto entry = owners_.find(id);
  if (entry == owners_.end()) return std::nullopt;
  return entry->second;
}

const session_lookup::open_lookup* session_lookup::find(std::uint64_t request_number) const {
  const auto entry = lookups_.find(request_number);
  return entry == lookups_.end() ? nullptr : &entry->second;
}

std::optional<std::uint64_t> session_lookup::seek(const std::string& engine, const session_id& id,
                                                  found_handler on_found, time_point now,
                                                  int attempts) {
  const auto entry = requests_.find(id);
  if (entry != requests_.end()) {
    lookups_.at(entry->second).waiting.push_back(std::move(on_found));
    return 0;
  }
  if (lookups_.size() >= sought_max) return std::nullopt;
  const std::uint64_t request_number = ++last_request_;
  requests_.emplace(id, request_number);
  open_lookup& lookup = lookups_[request_number];
  lookup.engine = engine;
  lookup.id = id;
  lookup.waiting.push_back(std::move(on_found));
  lookup.since = now;
  lookup.attempts_left = attempts;
  return request_number;
}

session_lookup::outcome session_lookup::on_asked(std::uint64_t request_number,
                                                 std::vector<node_id> nodes) {
  const auto entry = lookups_.find(request_number);
  if (entry == lookups_.end()) return {};
  entry->second.awaited_nodes = std::move(nodes);
  return entry->second.awaited_nodes.empty() ? retry_or_end(entry) : outcome{};
}

session_lookup::outcome session_lookup::on_answer(std::uint64_t request_number,
                                                  const node_id& sender, bool has_session) {
  const auto entry = lookups_.find(request_number);
  if (entry == lookups_.end()) return {};
  auto& awaited_nodes = entry->second.awaited_nodes;
  if (std::erase(awaited_nodes, sender) == 0) return {};
  if (has_session) return end(entry, sender);
  return awaited_nodes.empty() ? retry_or_end(entry) : outcome{};
}

std::vector<session_lookup::outcome> session_lookup::lose(const node_id& peer_id) {
  if (std::erase_if(owners_, [&](const auto& entry) { return entry.second == peer_id; }) != 0)
    std::erase_if(owners_order_, [this](const session_id& id) { return !owners_.contains(id); });
  std::vector<std::uint64_t> request_numbers;
  request_numbers.reserve(lookups_.size());
  for (const auto& [request_number, lookup] : lookups_) request_numbers.push_back(request_number);
  std::vector<outcome> outcomes;
  outcomes.reserve(request_numbers.size());
  for (const auto request_number : request_numbers)
    outcomes.push_back(on_answer(request_number, peer_id, /*has_session=*/false));
  return outcomes;
}

std::vector<session_lookup::outcome> session_lookup::expire(time_point now) {
  std::vector<outcome> outcomes;
  while (!lookups_.empty() && lookups_.begin()->second.since + timeout <= now) {
    outcomes.push_back(end(lookups_.begin(), std::nullopt));
  }
  return outcomes;
}

// Runs when none of the asked nodes has the session.
session_lookup::outcome session_lookup::retry_or_end(lookup_iterator entry) {
  if (--entry->second.attempts_left > 0) return {.ask_again = entry->first};
  return end(entry, std::nullopt);
}

session_lookup::outcome session_lookup::end(lookup_iterator entry, std::optional<node_id> owner) {
  const session_id id = entry->second.id;
  if (owner && owners_.insert_or_assign(id, *owner).second) {
    owners_order_.push_back(id);
    if (owners_order_.size() > known_max) {
      owners_.erase(owners_order_.front());
      owners_order_.pop_front();
    }
  }
  outcome finding{.waiting = std::move(entry->second.waiting), .owner = owner};
  requests_.erase(id);
  lookups_.erase(entry);
  return finding;
}

}  // namespace gossamer::forwarding
