// Moves each singleton of this node through its phases, by the last statuses of the peers.
#include "runtime/shards/singleton_election.hpp"

#include "runtime/directory/key.hpp"
#include "runtime/directory/key_owner.hpp"
#include "runtime/shards/unique_term.hpp"

#include <algorithm>
#include <set>

namespace gossamer::shards {

const singleton_state* singleton_election::peer::find(const std::string& name) const {
  if (!status) return nullptr;
  const auto entry = std::ranges::lower_bound(status->singletons, name, {}, &singleton_state::name);
  return entry != status->singletons.end() && entry->name == name ? &*entry : nullptr;
}

// -- what happens ---------------------------------------------------------------------------------

void singleton_election::changed() {
  ++number_;
  for (auto& [id, peer_state] : peers_) peer_state.is_due = true;
}

void singleton_election::enter(own_singleton& singleton, singleton_phase phase, time_point until) {
  changed();
  singleton.phase = phase;
  singleton.phase_number = number_;
  singleton.until = until;
  singleton.is_told_to_stop = false;
}

bool singleton_election::offer(const std::string& name) {
  if (is_offered_here(name) || offer_count_ >= offers_max) return false;
  ++offer_count_;
  changed();
  own_singleton& singleton = singletons_[name];
  singleton.name = name;
  singleton.is_offered = true;
  singleton.offer_number = number_;
  return true;
}

void singleton_election::set_calling() {
  if (!std::exchange(is_calling_, true)) changed();
}

void singleton_election::set_vacant_names(std::vector<std::string> names) {
  names.resize(std::min(names.size(), offers_max));
  if (names == vacant_names_) return;
  vacant_names_ = std::move(names);
  changed();
}

void singleton_election::set_stage(node_stage stage, time_point now) {
  if (stage <= stage_) return;
  changed();
  stage_ = stage;
  stage_number_ = number_;
  stage_until_ = now + patience;
}

void singleton_election::set_roster(const cluster::roster& members) {
  const bool could_run = may_run();
  if (members.self != roster_.self) peers_.clear();
  roster_ = members;
  if (could_run != may_run() && offer_count_ != 0) changed();
  std::erase_if(peers_, [&](const auto& entry) {
    const auto* const member = members.find(entry.first);
    return member == nullptr || !member->serves();
  });
  std::set<node_id> ids{members.self};
  for (const auto& member : members.peers) {
    ids.insert(member.id);
    if (member.serves()) peers_.try_emplace(member.id);
  }
  std::string id_text;
  for (const node_id& id : ids) id_text += id.text();
  digest_ = directory::siphash({}, id_text);
}

void singleton_election::receive(const node_id& sender, const singleton_status& status) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end() || status.singletons.size() > names_max + offers_max) return;
  entry->second.status = status;
  entry->second.is_due |= status.wants_answer;
  clock_ = std::max(clock_, status.clock);
  for (const singleton_state& state : status.singletons) {
    if (singletons_.size() >= names_max && !singletons_.contains(state.name)) continue;
    own_singleton& singleton = singletons_[state.name];
    singleton.name = state.name;
    if (state.highest_fence <= singleton.highest_fence) continue;
    singleton.highest_fence = state.highest_fence;
    // The node of an older instance may have no link to the node of the newer one.
    for (auto& [id, peer_state] : peers_) {
      const singleton_state* const other = peer_state.find(state.name);
      peer_state.is_due |= other != nullptr && other->phase == singleton_phase::running &&
                           other->fence < state.highest_fence;
    }
  }
}

void singleton_election::lost(const node_id& peer_id) {
  if (const auto entry = peers_.find(peer_id); entry != peers_.end())
    entry->second.is_due = entry->second.is_asked = true;
}

std::uint64_t singleton_election::renew(const std::string& name, std::uint64_t wall_microseconds) {
  own_singleton& singleton = singletons_.at(name);
  // An instance that must give way keeps its fence, or it would end the other instance too.
  if (singleton.phase == singleton_phase::idle || singleton.fence < singleton.highest_fence)
    return singleton.fence;
  clock_ = unique_term(roster_, std::max(clock_ + 1, wall_microseconds));
  singleton.fence = singleton.highest_fence = clock_;
  changed();
  return clock_;
}

void singleton_election::on_ended(const std::string& name) {
  own_singleton& singleton = singletons_.at(name);
  if (singleton.phase == singleton_phase::running) ++singleton.failure_count;
  enter(singleton, singleton_phase::idle);
}

// -- deciding -------------------------------------------------------------------------------------

// Two new nodes may not know of each other yet. One of their peers then knows both, so a node
// starts nothing until its peers have once known the same members as it does.
void singleton_election::agree(time_point now) {
  if (has_agreed_ || offer_count_ == 0 || !roster_.has_joined) return;
  if (!agree_until_) agree_until_ = now + patience;
  const auto agrees = [this](const auto& entry) {
    return entry.second.status && entry.second.status->digest == digest_;
  };
  has_agreed_ = now >= *agree_until_ || (is_informed() && std::ranges::all_of(peers_, agrees));
  if (has_agreed_) return;
  if (now >= ask_at_) {
    ask_at_ = now + ask_interval;
    for (auto& entry : peers_) {
      if (!agrees(entry)) entry.second.is_due = entry.second.is_asked = true;
    }
  }
  wake_ = std::min(wake_, ask_at_);
}

std::optional<std::pair<node_id, node_stage>> singleton_election::first_choice(
    const own_singleton& singleton) const {
  std::pair<node_stage, std::uint32_t> best_rank{node_stage::closing, 0};
  std::vector<node_id> ids;
  const auto consider = [&](const node_id& id, node_stage stage, const singleton_state& state) {
    const std::pair rank(stage, state.failure_count);
    if (!state.is_offered || stage >= node_stage::closing || rank > best_rank) return;
    if (std::exchange(best_rank, rank) != rank) ids.clear();
    ids.push_back(id);
  };
  if (may_run()) consider(roster_.self, stage_, singleton);
  for (const auto& [id, peer_state] : peers_) {
    const singleton_state* const state = peer_state.find(singleton.name);
    if (state != nullptr && peer_state.status->may_run)
      consider(id, peer_state.status->stage, *state);
  }
  if (ids.empty()) return std::nullopt;
  std::vector<std::string> texts;
  texts.reserve(ids.size());
  for (const node_id& id : ids) texts.push_back(id.text());
  const auto index = directory::owner_of(singleton.name, texts) - texts.data();
  return std::pair(ids[static_cast<std::size_t>(index)], best_rank.first);
}

bool singleton_election::is_elsewhere(const std::string& name, singleton_phase phase) const {
  return std::ranges::any_of(peers_, [&](const auto& entry) {
    const singleton_state* const state = entry.second.find(name);
    return state != nullptr && state->phase == phase;
  });
}

// A peer that has heard of this node's offer asks this node before it starts an instance. So only
// the peers with an offer of their own must answer the claim, and a hanging caller delays nothing.
bool singleton_election::is_claim_granted(const own_singleton& singleton) const {
  return has_agreed_ && !roster_.any(cluster::service_state::unknown) &&
         !is_elsewhere(singleton.name, singleton_phase::claiming) &&
         std::ranges::all_of(peers_, [&](const auto& entry) {
           const singleton_state* const state = entry.second.find(singleton.name);
           const bool is_rival = state != nullptr && state->is_offered;
           return entry.second.has_heard(is_rival ? singleton.phase_number
                                                  : singleton.offer_number);
         });
}

bool singleton_election::have_callers_heard(std::uint64_t number) const {
  return std::ranges::all_of(peers_, [number](const auto& entry) {
    return !entry.second.status || !entry.second.status->is_calling ||
           entry.second.has_heard(number);
  });
}

void singleton_election::advance(own_singleton& singleton, time_point now,
                                 std::uint64_t wall_microseconds, orders& output) {
  using enum singleton_phase;
  const std::string& name = singleton.name;
  const auto choice = first_choice(singleton);
  const bool must_end = !may_run() || singleton.fence < singleton.highest_fence;
  if (singleton.phase == running &&
      (must_end || stage_ == node_stage::closing || (choice && choice->second < stage_)))
    enter(singleton, stopping, now + patience);
  if (singleton.phase == stopping && singleton.is_told_to_stop && now >= singleton.until) {
    output.overdue.push_back(name);
    enter(singleton, idle);
  }
  if (singleton.phase == stopping && !singleton.is_told_to_stop &&
      (must_end || now >= singleton.until || have_callers_heard(singleton.phase_number))) {
    singleton.is_told_to_stop = true;
    singleton.until = now + end_time_;
    output.stops.push_back(name);
  }
  const bool is_chosen = choice && choice->first == roster_.self && roster_.votes.may_take() &&
                         !is_elsewhere(name, running) && !is_elsewhere(name, stopping);
  // With votes, a silent rival leaves the roster before the wait for it ends.
  if (singleton.phase == idle && is_chosen)
    enter(singleton, claiming, now + (roster_.votes.has_votes ? 3 : 1) * patience);
  if (singleton.phase == claiming && !is_chosen) enter(singleton, idle);
  if (singleton.phase == claiming && (now >= singleton.until || is_claim_granted(singleton))) {
    enter(singleton, running);
    singleton.fence = singleton.highest_fence;
    output.starts.emplace_back(name, renew(name, wall_microseconds));
  }
  if (singleton.until > now) wake_ = std::min(wake_, singleton.until);
}

singleton_election::orders singleton_election::tick(time_point now,
                                                    std::uint64_t wall_microseconds) {
  orders output;
  wake_ = stage_ == node_stage::closing && now < stage_until_ ? stage_until_ : time_point::max();
  agree(now);
  for (auto& [name, singleton] : singletons_) {
    if (singleton.is_offered) advance(singleton, now, wall_microseconds, output);
  }
  for (auto& [id, peer_state] : peers_) {
    if (!std::exchange(peer_state.is_due, false)) continue;
    singleton_status status{
        number_,
        peer_state.status ? peer_state.status->number : 0,
        digest_,
        std::max(clock_, wall_microseconds),
        std::exchange(peer_state.is_asked, false) || !peer_state.has_heard(number_),
        stage_,
        may_run(),
        is_calling_};
    for (const auto& [name, singleton] : singletons_) status.singletons.push_back(singleton);
    status.vacant_names = vacant_names_;
    output.messages.emplace_back(id, std::move(status));
  }
  return output;
}

// -- what callers need ----------------------------------------------------------------------------

std::optional<singleton_election::holder> singleton_election::holder_of(
    const std::string& name) const {
  const auto entry = singletons_.find(name);
  if (entry == singletons_.end()) return std::nullopt;
  const std::uint64_t fence = entry->second.highest_fence;
  const auto is_current = [fence](const singleton_state* state) {
    return state != nullptr && state->phase == singleton_phase::running && state->fence == fence;
  };
  if (is_current(&entry->second)) return holder{roster_.self, fence};
  for (const auto& [id, peer_state] : peers_) {
    if (is_current(peer_state.find(name))) return holder{id, fence};
  }
  return std::nullopt;
}

bool singleton_election::is_offered_here(const std::string& name) const {
  const auto entry = singletons_.find(name);
  return entry != singletons_.end() && entry->second.is_offered;
}

bool singleton_election::is_vacant(const node_id& id, const std::string& name) const {
  if (id == roster_.self) return std::ranges::contains(vacant_names_, name);
  const auto entry = peers_.find(id);
  return entry != peers_.end() && entry->second.status &&
         std::ranges::contains(entry->second.status->vacant_names, name);
}

bool singleton_election::is_offered(const std::string& name, node_stage stage_max) const {
  return (is_offered_here(name) && stage_ <= stage_max) ||
         std::ranges::any_of(peers_, [&](const auto& entry) {
           const singleton_state* const state = entry.second.find(name);
           return state != nullptr && state->is_offered && entry.second.status->stage <= stage_max;
         });
}

bool singleton_election::is_informed() const {
  return roster_.has_joined && !roster_.any(cluster::service_state::unknown) &&
         std::ranges::all_of(peers_, [](const auto& entry) { return entry.second.has_heard(1); });
}

node_stage singleton_election::stage_of(const node_id& id) const {
  if (id == roster_.self) return stage_;
  const auto entry = peers_.find(id);
  return entry != peers_.end() && entry->second.status ? entry->second.status->stage
                                                       : node_stage::serving;
}

bool singleton_election::has_callers() const {
  return std::ranges::any_of(peers_, [](const auto& entry) {
    return entry.second.status && entry.second.status->is_calling;
  });
}

bool singleton_election::has_left(time_point now) const {
  const auto is_idle = [](const auto& entry) {
    return entry.second.phase == singleton_phase::idle;
  };
  return stage_ == node_stage::closing && std::ranges::all_of(singletons_, is_idle) &&
         (now >= stage_until_ || have_callers_heard(stage_number_));
}

}  // namespace gossamer::shards
