// Keeps this node's table of actor names, and its copies of the other nodes' tables.
#include "actors/remote/actor_names.hpp"

#include "runtime/base/check.hpp"

namespace gossamer::detail {

bool actor_names::put(const std::string& name, std::uint64_t actor) {
  if (own_names_.size() >= names_max && !own_names_.contains(name)) return false;
  (void)remove(name);
  own_names_[name] = actor;
  by_actor_.emplace(actor, name);
  GOSSAMER_CHECK(by_actor_.size() == own_names_.size());
  return true;
}

bool actor_names::remove(const std::string& name) {
  const auto found = own_names_.extract(name);
  if (found) by_actor_.erase({found.mapped(), name});
  return !found.empty();
}

std::vector<std::string> actor_names::remove_all(std::uint64_t actor) {
  std::vector<std::string> removed;
  auto entry = by_actor_.lower_bound({actor, {}});
  for (; entry != by_actor_.end() && entry->first == actor; entry = by_actor_.erase(entry)) {
    own_names_.erase(entry->second);
    removed.push_back(entry->second);
  }
  return removed;
}

void actor_names::change(names& table, named_actor update) {
  if (update.actor == 0) {
    table.erase(update.name);
  } else if (table.size() < names_max || table.contains(update.name)) {
    table[std::move(update.name)] = update.actor;
  }
}

void actor_names::hear(const node_id& node, named_actor update) {
  if (const auto listing = incomplete_.find(node); listing != incomplete_.end()) {
    change(listing->second, std::move(update));
  } else {
    change(others_[node], std::move(update));
  }
}

void actor_names::complete(const node_id& node) {
  if (auto listing = incomplete_.extract(node)) others_[node] = std::move(listing.mapped());
}

void actor_names::forget(const node_id& node) {
  others_.erase(node);
  incomplete_.erase(node);
}

std::vector<actor_names::holder> actor_names::find(const std::string& name) const {
  std::vector<holder> holders;
  for (const auto& [node, names] : others_) {
    if (const auto entry = names.find(name); entry != names.end())
      holders.push_back({node, entry->second});
  }
  return holders;
}

}  // namespace gossamer::detail
