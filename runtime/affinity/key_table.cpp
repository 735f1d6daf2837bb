// Keeps the holders of all keys, and votes on new keys. A record is one node's claim or hold, and
// an orphan is a record of a node that has gone.
#include "runtime/affinity/key_table.hpp"

#include <algorithm>
#include <ranges>
#include <tuple>
#include <unordered_set>
#include <utility>

namespace gossamer::affinity {

// -- records --------------------------------------------------------------------------------------

// A used key wins over an unused key, a hold over a claim, then the older claim, and then the later
// generation.
bool key_table::outranks(const record& a, const record& b) {
  const auto rank_of = [](const record& entry) {
    return std::tuple(!entry.terms.is_used, !entry.is_held, entry.terms.since_us,
                      ~entry.terms.generation, entry.node);
  };
  return rank_of(a) < rank_of(b);
}

key_table::record* key_table::find(const std::string& key, const node_id& node) {
  const auto entry = records_.find(key);
  if (entry == records_.end()) return nullptr;
  const auto found = std::ranges::find(entry->second, node, &record::node);
  return found == entry->second.end() ? nullptr : &*found;
}

const key_table::record* key_table::best_holder(const std::string& key) const {
  const auto entry = records_.find(key);
  if (entry == records_.end()) return nullptr;
  const record* best = nullptr;
  for (const record& candidate : entry->second) {
    if (!candidate.is_held || departures_.contains(candidate.node)) continue;
    if (best == nullptr || outranks(candidate, *best)) best = &candidate;
  }
  return best;
}

std::optional<node_id> key_table::holder_of(const std::string& key) const {
  const record* const holder = best_holder(key);
  return holder == nullptr ? std::nullopt : std::optional(holder->node);
}

std::vector<std::string> key_table::keys_of(const node_id& node) const {
  std::vector<std::string> keys;
  for (const auto& [key, records] : records_) {
    if (std::ranges::contains(records, node, &record::node)) keys.push_back(key);
  }
  return keys;
}

void key_table::put(const std::string& key, const record& new_record) {
  erase(key, new_record.node);
  for (const node_id& id : departures_ | std::views::keys) {
    const record* const orphan = find(key, id);
    if (orphan != nullptr && orphan->terms.since_us == new_record.terms.since_us &&
        orphan->terms.generation <= new_record.terms.generation)
      erase(key, id);  // Its application has brought it back.
  }
  records_[key].push_back(new_record);
  quota_.add(new_record.terms.account);
  if (new_record.node == self_ && new_record.is_held) ++held_count_;
  latest_us_ = std::max(latest_us_, new_record.terms.since_us);
}

void key_table::erase(const std::string& key, const node_id& node) {
  const auto entry = records_.find(key);
  if (entry == records_.end()) return;
  const auto old_record = std::ranges::find(entry->second, node, &record::node);
  if (old_record == entry->second.end()) return;
  quota_.remove(old_record->terms.account);
  if (node == self_ && old_record->is_held) --held_count_;
  entry->second.erase(old_record);
  if (entry->second.empty()) records_.erase(entry);
}

void key_table::take(const std::string& key, tenure terms, time_point now) {
  put(key, {self_, terms, /*is_held=*/true});
  announce({change_kind::hold, key, terms}, now + tick);
  listener_.on_taken(key, terms);
}

void key_table::give_up(const std::string& key) {
  erase(key, self_);
  announce({change_kind::release, key});
}

void key_table::lapse(const std::string& key, tenure terms, time_point now) {
  put(key, {.node = self_, .terms = terms, .is_granted = true, .is_lapsed = true});
  pending_[key].claimed_at = now;
  pending_[key].votes.clear();
  announce({change_kind::claim, key, terms});
  listener_.on_lapsed(key);
}

tenure key_table::new_tenure(std::uint64_t account, bool is_used) {
  return {std::max(listener_.wall_time_us(), latest_us_ + 1), /*generation=*/0, account, is_used};
}

// -- peers ----------------------------------------------------------------------------------------

void key_table::set_roster(const cluster::roster& members, time_point now) {
  const bool had_joined = std::exchange(has_joined_, members.has_joined);
  has_quorum_ = members.has_quorum;
  has_refused_make_ = false;
  host_ = members.host;
  member_count_ = members.peers.size() + 1;
  if (members.self != self_) rename_self(members.self);
  auto former_peers = std::exchange(peers_, {});
  for (const auto& member : members.peers) {
    if (!member.serves() && member.state != cluster::service_state::unknown) continue;
    peers_.insert(former_peers.extract(member.id));
    const peer newcomer{.is_senior = !had_joined, .asked_at = now, .host = member.host};
    peer& peer_state = peers_.try_emplace(member.id, newcomer).first->second;
    if (!std::exchange(peer_state.has_service, member.serves()) && member.serves())
      queue_snapshot(peer_state, /*wants_snapshot=*/true);
  }
  follow_votes(members.votes, now);
  for (const auto& [id, peer_state] : former_peers) {
    if (peer_state.is_synced) departures_[id] = {now, peer_state.is_silent && !votes_.has_votes};
    spread_.set_available(id, /*is_available=*/false);
    if (!votes_.may_keep() || !votes_.may_return) continue;
    for (const std::string& key : keys_of(id))
      announce({change_kind::orphan, key, find(key, id)->terms});
  }
  check_at_ = std::min(check_at_, now);
}

void key_table::follow_votes(const quorum::verdict& votes, time_point now) {
  const bool kept_orphans = keeps_orphans();
  const bool lacked_lease = lacks_lease_;
  lacks_lease_ = !votes.may_keep() &&
                 (lacked_lease || votes_.may_keep() || votes.side == quorum::standing::outnumbered);
  votes_ = votes;
  if (lacks_lease_ && !lacked_lease) {
    for (const std::string& key : keys_of(self_)) {
      if (const record& own = *find(key, self_); own.is_held) lapse(key, own.terms, now);
    }
  } else if (lacked_lease && !lacks_lease_) {
    // The peers may have forgotten this node since they have voted.
    for (pending_key& pending : pending_ | std::views::values) {
      pending.claimed_at = now;
      pending.votes.clear();
    }
    for (const node_id& id : peers_ | std::views::keys) lost(id);
  }
  // The verdict may have changed because a holder has returned, which must first name its keys.
  for (departure& entry : departures_ | std::views::values) {
    if (kept_orphans && !keeps_orphans() && now >= entry.time + orphan_time)
      entry = {now, entry.was_silent, /*is_overdue=*/true};
  }
}

// A node gets a new id when it returns after the others have given it up. Its claims begin anew.
void key_table::rename_self(const node_id& new_id) {
  std::vector<std::pair<std::string, record>> held_keys;
  for (const std::string& key : keys_of(self_)) {
    if (const record& own = *find(key, self_); own.is_owned()) held_keys.emplace_back(key, own);
    erase(key, self_);
  }
  spread_.set_available(std::exchange(self_, new_id), /*is_available=*/false);
  spread_.set_available(self_, phase_ == node_phase::serving);
  for (auto& [key, own] : held_keys) {
    own.node = self_;
    put(key, own);
  }
  for (const auto& [id, peer_state] : peers_) lost(id);
}

void key_table::lost(const node_id& peer_id) {
  const auto entry = peers_.find(peer_id);
  if (entry != peers_.end() && entry->second.has_service)
    queue_snapshot(entry->second, /*wants_snapshot=*/true);
}

node_phase key_table::phase_of(const node_id& peer_id) const {
  const auto entry = peers_.find(peer_id);
  return entry == peers_.end() ? node_phase::stopping : entry->second.phase;
}

void key_table::set_phase(node_phase phase) {
  phase_ = phase;
  spread_.set_available(self_, phase == node_phase::serving);
  for (auto& [id, peer_state] : peers_) {
    if (peer_state.has_service) peer_state.send_at = time_point::min();
  }
}

void key_table::announce(const key_change& change, time_point send_at) {
  for (auto& [id, peer_state] : peers_) {
    if (!peer_state.has_service) continue;
    peer_state.unsent.changes.push_back(change);
    peer_state.send_at = std::min(peer_state.send_at, send_at);
  }
}

void key_table::reply(const node_id& target, key_change change) {
  peer& peer_state = peers_.at(target);
  peer_state.unsent.changes.push_back(std::move(change));
  peer_state.send_at = time_point::min();
}

// The snapshot replaces the unsent changes. Their votes are repeated for the peer's own snapshot.
void key_table::queue_snapshot(peer& target, bool wants_snapshot) {
  target.unsent = {phase_, /*is_snapshot=*/true, wants_snapshot || target.unsent.wants_snapshot};
  target.send_at = time_point::min();
  for (const auto& [key, records] : records_) {
    const auto own = std::ranges::find(records, self_, &record::node);
    if (own == records.end()) {
      if (votes_.may_keep() && votes_.may_return && departures_.contains(records.front().node))
        target.unsent.changes.push_back({change_kind::orphan, key, records.front().terms});
      continue;
    }
    const change_kind kind = own->is_held ? change_kind::hold : change_kind::claim;
    target.unsent.changes.push_back({kind, key, own->terms});
  }
}

void key_table::receive(const node_id& sender, const key_update& update, time_point now) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end() || !entry->second.has_service) return;
  peer& peer_state = entry->second;
  if (!peer_state.is_synced && !update.is_snapshot) return;
  peer_state.is_synced = true;
  peer_state.is_silent = false;
  peer_state.phase = update.phase;
  departures_.erase(sender);
  spread_.set_available(sender, update.phase == node_phase::serving);
  if (update.wants_snapshot) {
    // The peer may have forgotten this node, and with it the votes that it has given.
    for (auto& [key, pending] : pending_) pending.votes.erase(sender);
    peer_state.asked_at = now;
    queue_snapshot(peer_state, /*wants_snapshot=*/false);
  }
  std::vector<std::string> dropped_keys;
  if (update.is_snapshot) {
    std::unordered_set<std::string_view> listed_keys;
    for (const key_change& change : update.changes) {
      if (change.kind == change_kind::claim || change.kind == change_kind::hold)
        listed_keys.insert(change.key);
    }
    dropped_keys = keys_of(sender);
    std::erase_if(dropped_keys, [&](const std::string& key) { return listed_keys.contains(key); });
  }
  for (const std::string& key : dropped_keys) erase(key, sender);
  for (const key_change& change : update.changes) apply(sender, change, update.is_snapshot, now);
  for (const std::string& key : dropped_keys) settle(key, now);
  for (const key_change& change : update.changes) settle(change.key, now);
}

void key_table::apply(const node_id& sender, const key_change& change, bool is_snapshot,
                      time_point now) {
  const auto& [kind, key, terms] = change;
  if (kind == change_kind::release) return erase(key, sender);
  if (kind == change_kind::orphan && !records_.contains(key)) {
    departures_[node_id{}] = {now};
    return put(key, {node_id{}, terms, /*is_held=*/true});
  }
  const record* const own = find(key, self_);
  if (kind == change_kind::grant || kind == change_kind::defer) {
    if (own != nullptr && !own->is_held && own->terms.since_us == terms.since_us)
      pending_.at(key).votes[sender] = kind == change_kind::grant;
    return;
  }
  record* const known = find(key, sender);
  if (kind == change_kind::challenge && own != nullptr && own->is_held)
    return reply(sender, {change_kind::confirm, key, terms});
  if (kind == change_kind::confirm && known != nullptr && known->challenged_us == terms.since_us)
    known->is_confirmed = true;
  if (kind != change_kind::claim && kind != change_kind::hold) return;
  if (known == nullptr && !is_snapshot && terms.generation == 0) spread_.count(sender);
  if (kind == change_kind::hold) {
    put(key, {sender, terms, /*is_held=*/true});
    // A vote for a rival is taken back if it has not left yet.
    for (record& rival : records_.at(key)) {
      if (rival.is_held || !peers_.contains(rival.node)) continue;
      for (key_change& vote : peers_.at(rival.node).unsent.changes) {
        if (vote.kind != change_kind::grant || vote.key != key) continue;
        vote.kind = change_kind::defer;
        rival.is_granted = false;
      }
    }
    return;
  }
  const bool was_granted =
      known != nullptr && known->is_granted && known->terms.since_us == terms.since_us;
  const bool has_rival =
      records_.contains(key) && (known == nullptr || records_.at(key).size() > 1);
  const bool is_granted = was_granted || !has_rival;
  put(key, {sender, terms, /*is_held=*/false, is_granted});
  reply(sender, {is_granted ? change_kind::grant : change_kind::defer, key, terms});
}

// -- the application's calls ----------------------------------------------------------------------

void key_table::locate(const std::string& key, const key_lookup& lookup, time_point now) {
  const bool is_made = lookup.mode == lookup_mode::make;
  if (const auto holder = holder_of(key); holder && !is_made)
    return listener_.on_located(lookup.number, lookup_result::held, *holder);
  if (lookup_count_ == lookups_max)
    return listener_.on_located(lookup.number, lookup_result::unavailable, {});
  ++lookup_count_;
  auto& lookups = pending_[key].lookups;
  lookups.emplace(is_made ? lookups.begin() : lookups.end(), lookup,
                  now + (is_made ? make_timeout : milliseconds(lookup_timeout)));
  settle(key, now);
}

void key_table::hold(const std::string& key, const tenure& terms, time_point now, bool is_lapsed) {
  if (displaced_.erase({terms.since_us, terms.generation, key}) != 0) return;
  const record* const own = find(key, self_);
  if (is_lapsed || lacks_lease_ || (own != nullptr && own->is_lapsed)) {
    lapse(key, terms, now);
  } else {
    announce({change_kind::hold, key, terms}, own != nullptr ? now + tick : now);
    put(key, {self_, terms, /*is_held=*/true});
  }
  settle(key, now);
}

void key_table::release(const std::string& key, time_point now) {
  const record* const own = find(key, self_);
  if (own == nullptr || !own->is_owned()) return;
  give_up(key);
  settle(key, now);
}

void key_table::release_all(time_point now) {
  for (pending_key& pending : pending_ | std::views::values) {
    while (pending.is_made()) answer_first(pending, lookup_result::unavailable);
  }
  for (const std::string& key : keys_of(self_)) release(key, now);
}

// -- decisions ------------------------------------------------------------------------------------

void key_table::settle(const std::string& key, time_point now) {
  yield_to_rival(key);
  if (const auto entry = pending_.find(key); entry != pending_.end()) {
    pending_key& pending = entry->second;
    if (const auto refusal = refusal_of(key, now)) {
      while (!pending.lookups.empty()) answer_first(pending, *refusal);
    }
    if (has_joined_ && now >= pending.claimed_at + pending.retry_time)
      begin_claim(key, pending, now);
    const bool is_made = pending.is_made();
    if (const record* const own = find(key, self_); own != nullptr && own->is_lapsed) {
      if (has_won(key, pending)) take(key, own->terms, now);
    } else if (own != nullptr && !own->is_held) {
      if (pending.lookups.empty() || own->terms.is_used != is_made || !has_joined_ ||
          !has_quorum_ || (phase_ == node_phase::stopping && !is_made)) {
        give_up(key);
      } else if (has_won(key, pending)) {
        // A claim that has waited in a partition must not outrank a game that began meanwhile.
        take(key, new_tenure(own->terms.account, is_made), now);
      }
    } else if (own != nullptr && is_made) {
      // The application may make a key while the news that this node has taken it is on its way.
      tenure terms = own->terms;
      terms.is_used = true;
      take(key, terms, now);
    }
    if (const record* const holder = best_holder(key);
        holder != nullptr && (holder->terms.is_used || !is_made)) {
      while (!pending.lookups.empty()) answer_first(pending, lookup_result::held, holder->node);
    }
    const record* const own = find(key, self_);
    if (pending.lookups.empty() && (own == nullptr || !own->is_lapsed)) pending_.erase(entry);
  }
  grant_next(key);
}

std::optional<lookup_result> key_table::refusal_of(const std::string& key, time_point now) const {
  using enum quorum::standing;
  if (holder_of(key)) return std::nullopt;
  if (votes_.side == outnumbered || votes_.side == tied) return lookup_result::outnumbered;
  const auto entry = records_.find(key);
  if (!votes_.may_take() || !keeps_orphans() || entry == records_.end()) return std::nullopt;
  const auto gone = departures_.find(entry->second.front().node);
  const bool is_blocked = gone != departures_.end() && now >= gone->second.time + orphan_time;
  return is_blocked ? std::optional(lookup_result::unavailable) : std::nullopt;
}

void key_table::yield_to_rival(const std::string& key) {
  const record* const own = find(key, self_);
  if (own == nullptr) return;
  for (record& rival : records_.at(key)) {
    if (departures_.contains(rival.node) || !outranks(rival, *own)) continue;
    const bool is_handover = rival.terms.since_us == own->terms.since_us &&
                             rival.terms.generation > own->terms.generation;
    const bool is_conflict = own->terms.is_used && !is_handover;
    if (is_conflict && own->is_held && !challenge(key, own->terms, rival)) continue;
    if (own->is_held && !own->terms.is_used) {
      if (displaced_.size() == displaced_max) displaced_.erase(displaced_.begin());
      displaced_.emplace(own->terms.since_us, own->terms.generation, key);
    }
    if (own->is_owned()) listener_.on_displaced(key, rival.node, is_conflict);
    return give_up(key);
  }
}

// After a loss of messages, the rival's snapshot replaces its record, so the challenge is repeated.
bool key_table::challenge(const std::string& key, const tenure& own_terms, record& rival) {
  if (std::exchange(rival.challenged_us, own_terms.since_us) != own_terms.since_us) {
    rival.is_confirmed = false;
    reply(rival.node, {change_kind::challenge, key, own_terms});
  }
  return rival.is_confirmed;
}

bool key_table::is_obstacle(const record& entry) const {
  return entry.is_held || entry.is_granted || departures_.contains(entry.node);
}

// Votes for the oldest deferred claim, once the key has no holder and no claim with this node's
// vote.
void key_table::grant_next(const std::string& key) {
  const auto entry = records_.find(key);
  const auto obstructs = [this](const record& other) { return is_obstacle(other); };
  if (entry == records_.end() || std::ranges::any_of(entry->second, obstructs)) return;
  record& oldest = *std::ranges::min_element(entry->second, outranks);
  oldest.is_granted = true;
  reply(oldest.node, {change_kind::grant, key, oldest.terms});
}

void key_table::begin_claim(const std::string& key, pending_key& pending, time_point now) {
  while (!pending.lookups.empty() && is_free(key, pending.is_made())) {
    const key_lookup& lookup = pending.lookups.front().first;
    if (!quota_.allows(lookup.account)) {
      answer_first(pending, lookup_result::over_limit);
      continue;
    }
    const auto taker = choose_taker(key, lookup.mode);
    if (!taker) {
      answer_first(pending, lookup_result::unavailable);
    } else if (*taker != self_) {
      answer_first(pending, lookup_result::offered, *taker);
    } else {
      const tenure terms = new_tenure(lookup.account, pending.is_made());
      pending.claimed_at = now;
      pending.retry_time = std::clamp(2 * pending.retry_time, tick, retry_time_max);
      pending.votes.clear();
      spread_.count(self_);
      put(key, {self_, terms, /*is_held=*/false, /*is_granted=*/true});
      return announce({change_kind::claim, key, terms});
    }
  }
}

bool key_table::is_free(const std::string& key, bool is_made) const {
  const auto entry = records_.find(key);
  const auto yields = [this](const record& other) {
    return other.node != self_ && !other.terms.is_used;
  };
  return entry == records_.end() || (is_made && std::ranges::all_of(entry->second, yields));
}

// A stopping node that is asked again names another node, because the first may be blocked.
std::optional<node_id> key_table::choose_taker(const std::string& key, lookup_mode mode) {
  if (!has_quorum_) return std::nullopt;
  if (mode == lookup_mode::make) {
    // Each vote in vain would stop the application for `make_timeout`.
    const auto silent_count = static_cast<std::size_t>(
        std::ranges::count_if(peers_, [](const auto& entry) { return entry.second.is_silent; }));
    const auto answers = [this](const node_id& id) { return !peers_.at(id).is_silent; };
    const bool may_win = is_majority_without(silent_count) && has_most_hosts(answers);
    return may_win || !has_refused_make_ ? std::optional(self_) : std::nullopt;
  }
  if (phase_ == node_phase::stopping) return spread_.choose(self_);
  return mode == lookup_mode::claim ? self_ : spread_.choose_for(key, self_);
}

// Later claims do not wait for a silent peer, and no keys are offered to it.
bool key_table::is_silent(const node_id& peer_id, peer& peer_state, time_point claimed_at) {
  const milliseconds timeout = peer_state.is_synced ? vote_timeout : first_vote_timeout;
  peer_state.is_silent |= checked_at_ >= std::max(claimed_at, peer_state.asked_at) + timeout;
  if (peer_state.is_silent) spread_.set_available(peer_id, /*is_available=*/false);
  return peer_state.is_silent;
}

bool key_table::has_won(const std::string& key, const pending_key& pending) {
  for (const record& other : records_.at(key)) {
    if (other.node != self_ && is_obstacle(other)) return false;
  }
  std::size_t silent_count = 0;
  std::size_t new_count = 0;
  for (auto& [id, peer_state] : peers_) {
    // A new peer has no keys yet, and may take longer to meet than a made key can wait.
    if (pending.is_made() && !peer_state.is_synced && !peer_state.is_senior) {
      ++new_count;
      continue;
    }
    if (const auto vote = pending.votes.find(id); vote != pending.votes.end()) {
      if (!vote->second) return false;
      continue;
    }
    if (!is_silent(id, peer_state, pending.claimed_at)) return false;
    ++silent_count;
  }
  // But it may vote for a silent peer's claim, so it is no part of a majority against that peer.
  const bool is_split = silent_count != 0 || std::ranges::any_of(departures_ | std::views::values,
                                                                 &departure::was_silent);
  return is_majority_without(is_split ? silent_count + new_count : 0) &&
         has_most_hosts([&pending](const node_id& id) { return pending.votes.contains(id); });
}

// Some voters may have no table. Their hosts are not needed if the verdict says that only the peers
// can have keys, and all hosts of those agree.
bool key_table::has_most_hosts(const std::function<bool(const node_id&)>& agrees) const {
  if (!votes_.has_votes || !votes_.may_keep()) return !votes_.has_votes;
  const auto counts = [&](const std::string& host) {
    return host == host_ || std::ranges::any_of(peers_, [&](const auto& entry) {
             return entry.second.host == host && agrees(entry.first);
           });
  };
  return votes_.list.share_of(counts) == quorum::share::majority ||
         (votes_.may_take() &&
          std::ranges::all_of(peers_ | std::views::values, counts, &peer::host));
}

// If the hosts do not vote, a silent peer counts for as long as its orphans stay. At the end of a
// partition, the roster may drop the last silent peer a moment before the others return.
bool key_table::is_majority_without(std::size_t peer_count) const {
  const auto departed_count = static_cast<std::size_t>(std::ranges::count_if(
      departures_, [](const auto& entry) { return entry.second.was_silent; }));
  return 2 * peer_count + departed_count < peers_.size() + 1 &&
         member_count_ - peer_count >= members_min_;
}

void key_table::answer_first(pending_key& pending, lookup_result result, const node_id& node) {
  listener_.on_located(pending.lookups.front().first.number, result, node);
  pending.lookups.pop_front();
  --lookup_count_;
}

// -- time -----------------------------------------------------------------------------------------

void key_table::expire_orphans(time_point now) {
  if (keeps_orphans()) return;
  const bool may_return = std::ranges::any_of(
      peers_, [](const auto& entry) { return entry.second.phase == node_phase::starting; });
  const milliseconds wait = may_return ? orphan_time_max : orphan_time;
  for (auto entry = departures_.begin(); entry != departures_.end();) {
    if (now < entry->second.time + wait || peers_.contains(entry->first)) {
      ++entry;
      continue;
    }
    std::size_t used_count = 0;
    for (const std::string& key : keys_of(entry->first)) {
      used_count += find(key, entry->first)->terms.is_used && records_.at(key).size() == 1 ? 1 : 0;
      erase(key, entry->first);
      settle(key, now);
    }
    if (entry->second.is_overdue && used_count != 0 && !has_store_)
      listener_.on_abandoned(used_count);
    entry = departures_.erase(entry);
  }
}

void key_table::expire_lookups(time_point now) {
  for (auto entry = pending_.begin(); entry != pending_.end();) {
    const std::string key = entry++->first;
    settle(key, now);  // A vote that has just ended counts, however late this check is.
    const auto rest = pending_.find(key);
    if (rest == pending_.end()) continue;
    for (pending_key& pending = rest->second;
         !pending.lookups.empty() && now >= pending.lookups.front().second;) {
      has_refused_make_ |= pending.is_made();
      answer_first(pending, lookup_result::unavailable);
    }
  }
}

time_point key_table::flush(time_point now) {
  if (now >= check_at_) {
    if (now >= check_at_ + pause_min) {
      for (auto& [id, peer_state] : peers_) peer_state.asked_at = now;
    }
    checked_at_ = now;
    // A check visits all waiting keys, so it becomes rarer while many of them wait.
    constexpr std::size_t keys_per_tick = 1000;
    check_at_ = now + tick * (1 + pending_.size() / keys_per_tick);
    expire_orphans(now);
    if (!lacks_lease_ || lookup_count_ != 0) expire_lookups(now);
  }
  const bool is_idle = (pending_.empty() || (lacks_lease_ && lookup_count_ == 0)) &&
                       (departures_.empty() || keeps_orphans());
  time_point wake = is_idle ? time_point::max() : check_at_;
  // A new node's vote may stand in for that of a holder which the claimant cannot hear. So it waits
  // for the keys of the earlier nodes, but not for so long that this node would seem silent.
  const bool is_learning = std::ranges::any_of(peers_ | std::views::values, [now](const peer& p) {
    return p.is_senior && !p.is_synced && now < p.asked_at + pause_min;
  });
  for (auto& [id, peer_state] : peers_) {
    if (is_learning &&
        std::ranges::contains(peer_state.unsent.changes, change_kind::grant, &key_change::kind))
      peer_state.send_at = now + tick;
    if (peer_state.send_at <= now) {
      peer_state.send_at = time_point::max();
      peer_state.unsent.phase = phase_;
      listener_.send(id, std::exchange(peer_state.unsent, {}));
    }
    wake = std::min(wake, peer_state.send_at);
  }
  return wake;
}

}  // namespace gossamer::affinity
