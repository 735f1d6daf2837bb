// Registers and finds named actors under one lock, and keeps this node's named actors alive.
#include "actors/remote/named_actors_caf.hpp"

#include "runtime/directory/key.hpp"

#include <algorithm>
#include <cstring>
#include <mutex>
#include <stdexcept>

namespace gossamer::detail {

// An actor may end when its handle is released, and then it calls this object. So handles are
// released after the lock.

void named_actors::add_listener(change_listener listener) {
  const std::unique_lock lock(mutex_);
  listeners_.push_back(std::move(listener));
}

void named_actors::notify(const std::string& name) const {
  for (const auto& listener : listeners_) listener(name);
}

bool named_actors::add(const std::string& name, const caf::strong_actor_ptr& actor) {
  caf::strong_actor_ptr released;
  const std::unique_lock lock(mutex_);
  const auto old_entry = names_.own().find(name);
  const caf::actor_id replaced = old_entry == names_.own().end() ? 0 : old_entry->second;
  if (!names_.put(name, actor->id())) {
    throw std::invalid_argument("gossamer: this node has registered too many actors");
  }
  const bool is_new = !handles_.contains(actor->id());
  if (replaced != actor->id()) {
    auto& entry = handles_[actor->id()];
    entry.handle = actor;
    ++entry.name_count;
    released = take_name_from(replaced);
  }
  announce_({name, actor->id()});
  notify(name);
  return is_new;
}

caf::strong_actor_ptr named_actors::take_name_from(caf::actor_id actor) {
  const auto entry = handles_.find(actor);
  if (entry == handles_.end() || --entry->second.name_count != 0) return nullptr;
  return std::exchange(entry->second.handle, nullptr);
}

void named_actors::remove(const std::string& name) {
  caf::strong_actor_ptr released;
  const std::unique_lock lock(mutex_);
  const auto entry = names_.own().find(name);
  if (entry == names_.own().end()) return;
  const caf::actor_id actor = entry->second;
  (void)names_.remove(name);
  released = take_name_from(actor);
  announce_({name, 0});
  notify(name);
}

void named_actors::remove_all(caf::actor_id actor) {
  caf::strong_actor_ptr released;
  const std::unique_lock lock(mutex_);
  if (auto entry = handles_.extract(actor)) released = std::move(entry.mapped().handle);
  for (const std::string& name : names_.remove_all(actor)) {
    announce_({name, 0});
    notify(name);
  }
}

void named_actors::release_all() {
  std::map<caf::actor_id, handle_and_names> released;
  const std::unique_lock lock(mutex_);
  released.swap(handles_);
}

void named_actors::each(const std::function<void(const named_actor&)>& visit) const {
  const std::shared_lock lock(mutex_);
  for (const auto& [name, actor] : names_.own()) visit({name, actor});
}

named_actors::holders named_actors::find(const std::string& name) const {
  holders matches;
  const std::shared_lock lock(mutex_);
  if (const auto own_entry = names_.own().find(name); own_entry != names_.own().end())
    matches.local_actor = own_entry->second;
  auto remote_holders = names_.find(name);
  directory::key_secret order_key{};
  std::memcpy(order_key.data(), &self_, std::min(sizeof self_, order_key.size()));
  std::sort(remote_holders.begin(), remote_holders.end(), [&](const auto& a, const auto& b) {
    return directory::siphash(order_key, a.node.text()) <
           directory::siphash(order_key, b.node.text());
  });
  for (const auto& holder : remote_holders) {
    if (const auto entry = systems_.find(holder.node); entry != systems_.end()) {
      matches.elsewhere.emplace_back(entry->second, holder.actor);
    }
  }
  return matches;
}

void named_actors::renewed(const node_id& self) {
  const std::unique_lock lock(mutex_);
  self_ = self;
}

caf::node_id named_actors::begin(const node_id& member, const caf::node_id& system_id) {
  const std::unique_lock lock(mutex_);
  names_.begin(member);
  return std::exchange(systems_[member], system_id);
}

void named_actors::hear(const node_id& member, std::vector<named_actor> names) {
  const std::unique_lock lock(mutex_);
  for (named_actor& update : names) {
    const std::string name = update.name;
    names_.hear(member, std::move(update));
    notify(name);
  }
}

void named_actors::complete(const node_id& member) {
  const std::unique_lock lock(mutex_);
  names_.complete(member);
  notify({});
}

caf::node_id named_actors::forget(const node_id& member) {
  const std::unique_lock lock(mutex_);
  names_.forget(member);
  notify({});
  const auto entry = systems_.extract(member);
  return entry ? entry.mapped() : caf::node_id();
}

caf::node_id named_actors::system_of(const node_id& member) const {
  const std::shared_lock lock(mutex_);
  const auto entry = systems_.find(member);
  return entry == systems_.end() ? caf::node_id() : entry->second;
}

std::optional<node_id> named_actors::member_with(const caf::node_id& system_id) const {
  const std::shared_lock lock(mutex_);
  const auto entry = std::find_if(systems_.begin(), systems_.end(), [&](const auto& candidate) {
    return candidate.second == system_id;
  });
  if (entry == systems_.end()) return std::nullopt;
  return entry->first;
}

}  // namespace gossamer::detail
