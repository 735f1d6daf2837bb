// Lists the actors for a stop, and keeps their names and tallies for the log and the metrics.
#include "runtime/lanes/actor_census_caf.hpp"

#include "runtime/base/utf8.hpp"

#include <caf/actor_cast.hpp>

#include <algorithm>

namespace gossamer {
namespace {

caf::strong_actor_ptr living(const caf::actor_addr& address) {
  auto handle = caf::actor_cast<caf::strong_actor_ptr>(address);
  if (handle != nullptr && handle->get()->getf(caf::abstract_actor::is_cleaned_up_flag)) return {};
  return handle;
}

}  // namespace

// CAF does not count hidden actors, so a stop does not wait for them.
void actor_census::started(caf::abstract_actor& actor) {
  if (!actor.getf(caf::abstract_actor::is_registered_flag)) return;
  const std::lock_guard lock(mutex_);
  if (actors_.size() >= sweep_at_size_) forget_ended();
  actors_.push_back(actor.address());
}

// Removes the actors that have ended, because an address keeps its actor's memory allocated. The
// next sweep comes when the list has doubled.
void actor_census::forget_ended() {
  std::erase_if(actors_, [](const auto& address) { return living(address) == nullptr; });
  sweep_at_size_ = std::max<std::size_t>(64, 2 * actors_.size());
}

std::vector<caf::strong_actor_ptr> actor_census::alive() const {
  std::vector<caf::strong_actor_ptr> actors;
  const std::lock_guard lock(mutex_);
  for (const caf::actor_addr& address : actors_) {
    if (auto handle = living(address)) actors.push_back(std::move(handle));
  }
  return actors;
}

bool actor_census::give_name(caf::actor_id actor, const std::string& name, bool is_supervised) {
  const std::lock_guard lock(names_mutex_);
  const auto [entry, is_new] = names_.try_emplace(actor, name, is_supervised);
  entry->second.is_supervised |= is_supervised;
  return is_new;
}

void actor_census::forget_name(caf::actor_id actor) {
  const std::lock_guard lock(names_mutex_);
  names_.erase(actor);
}

std::string actor_census::name_of(caf::actor_id actor, const std::string& own_name) const {
  const std::lock_guard lock(names_mutex_);
  const auto entry = names_.find(actor);
  return entry == names_.end() ? own_name : entry->second.text;
}

bool actor_census::is_supervised(caf::actor_id actor) const {
  const std::lock_guard lock(names_mutex_);
  const auto entry = names_.find(actor);
  return entry != names_.end() && entry->second.is_supervised;
}

std::shared_ptr<supervisor_tally> actor_census::tally_of(const std::string& kind,
                                                         const std::string& name) {
  std::pair key(kind, repaired_utf8(name));
  const std::lock_guard lock(names_mutex_);
  if (tallies_.size() >= tallies_max && !tallies_.contains(key)) key.second = "(other)";
  auto& tally = tallies_[key];
  if (tally == nullptr) tally = std::make_shared<supervisor_tally>();
  return tally;
}

actor_census::tally_map actor_census::tallies() const {
  const std::lock_guard lock(names_mutex_);
  return tallies_;
}

}  // namespace gossamer
