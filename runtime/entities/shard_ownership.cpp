// Moves each shard of an entity type to its owner. In a *round*, the owner *claims* its shards from
// all peers. It then *pulls* the entities from the nodes that still hold them.
#include "runtime/entities/shard_ownership.hpp"

#include "runtime/base/check.hpp"
#include "runtime/shards/unique_term.hpp"

#include <set>
#include <utility>

namespace gossamer::entities {

using cluster::service_state;

// -- the nodes ------------------------------------------------------------------------------------

bool shard_ownership::is_provider(const node_id& id) const {
  const auto* const peer = roster_.find(id);
  return id == roster_.self ? roster_.is_provider : peer != nullptr && peer->serves();
}

bool shard_ownership::may_have_provider() const {
  return roster_.is_provider || !roster_.has_joined || roster_.others_stay() ||
         roster_.any(service_state::leaving);
}

std::vector<node_id> shard_ownership::other_providers() const {
  std::vector<node_id> providers;
  for (const auto& peer : roster_.peers) {
    if (peer.serves()) providers.push_back(peer.id);
  }
  return providers;
}

void shard_ownership::set_roster(const cluster::roster& members, time_point now) {
  const auto old_providers = other_providers();
  const bool has_lapsed = roster_.votes.may_keep() && !members.votes.may_keep();
  for (std::size_t i = 0; i < shard_count && (has_lapsed || members.merges != roster_.merges);
       ++i) {
    shard_state& state = shards_[i];
    if (has_lapsed) state.term = 0;
    state.has_lapsed |= has_lapsed;
    state.is_doubted = state.is_held || state.is_pulled;
    if (state.is_held) driver_.reload(static_cast<shard_index>(i));
  }
  const bool has_merged = std::exchange(roster_, members).merges != members.merges;
  for (const node_id& id : old_providers) {
    if (is_provider(id)) continue;
    forget(id);
    unchecked_.erase(id);
  }
  for (const node_id& id : other_providers()) {
    if (!std::ranges::binary_search(old_providers, id)) unchecked_.insert(id);
  }
  std::erase_if(callers_, [this](const auto& caller) {
    const bool has_gone = roster_.find(caller.first) == nullptr;
    if (has_gone) forget(caller.first);
    return has_gone || is_provider(caller.first);
  });
  change_view(now);
  // A member that was wrongly taken for dead does not know that this node has taken its shards.
  for (const node_id& id : other_providers()) {
    if (has_merged && !std::ranges::contains(old_providers, id))
      announce_served(id, /*includes_target_shards=*/true);
  }
}

void shard_ownership::leave(time_point now) {
  is_leaving_ = true;
  change_view(now);
}

void shard_ownership::change_view(time_point now) {
  placement_.update(roster_, is_leaving_);
  for (std::size_t i = 0; i < shard_count; ++i) {
    const auto& holders = placement_.holders_of(i);
    shards_[i].owner = holders.empty() ? node_id{} : holders.front();
  }
  start_again(now);
}

void shard_ownership::lost(const node_id& peer_id, time_point now) {
  if (!is_provider(peer_id) && !callers_.contains(peer_id)) return;
  forget(peer_id);
  if (!is_provider(peer_id)) return send_leave_notices();
  start_again(now);
}

// Ends the moves from and to a peer. The entities that have already arrived stay here. The next
// round of claims finds the rest, if the peer still has them.
void shard_ownership::forget(const node_id& peer_id) {
  leave_notices_.erase(peer_id);
  for (shard_state& state : shards_) {
    if (state.target == peer_id) state.target.reset();
    if (state.is_pulled && state.holders.front() == peer_id) state.is_pulled = false;
  }
}

// Gives up the open round of claims, and begins another. A pull that was sent stays open, because
// its entities may be on the way.
void shard_ownership::start_again(time_point now) {
  open_claim_.reset();
  for (shard_state& state : shards_) {
    state.is_settled = state.is_claimed = state.may_serve = false;
    state.holders.resize(state.is_pulled ? 1 : 0);
  }
  claim(now);
  send_leave_notices();
}

// -- claiming -------------------------------------------------------------------------------------

// An open round keeps its number, because a new one would ignore the answers on a slow link.
void shard_ownership::tick(time_point now) {
  if (now < claim_at_) return;
  if (!open_claim_) return claim(now);
  for (const node_id& id : unanswered_) driver_.send(id, *open_claim_);
  claim_at_ = now + claim_interval;
}

// A node sends a claim even if it has no shard to claim, because the answers tell it where the
// other shards are served.
void shard_ownership::claim(time_point now) {
  claim_at_ = time_point::max();
  if (is_closed_ || !roster_.has_joined || roster_.any(service_state::unknown)) return;
  if (roster_.is_provider && !roster_.votes.may_keep()) return;
  shard_claim message{++round_, placement_.digest(), {}};
  for (std::size_t i = 0; i < shard_count; ++i) {
    shard_state& state = shards_[i];
    if (state.owner != roster_.self || state.is_settled || state.is_busy()) continue;
    state.is_claimed = state.may_serve = true;
    message.shards.push_back(static_cast<shard_index>(i));
  }
  const auto providers = other_providers();
  unanswered_ = {providers.begin(), providers.end()};
  for (const node_id& id : providers) driver_.send(id, message);
  open_claim_ = std::move(message);
  claim_at_ = now + claim_interval;
  if (providers.empty()) end_round(now);
}

void shard_ownership::on(const node_id& sender, const shard_claim& message, time_point) {
  // The claimant must wait until this node has saved its entities and gone.
  if (is_closed_) return;
  clock_ = std::max(clock_ + 1, driver_.wall_microseconds());
  claim_answer answer{message.round, clock_};
  for (const shard_index i : message.shards) {
    if (message.digest != placement_.digest() || shards_[i].is_busy()) {
      answer.busy.push_back(i);
    } else if (shards_[i].is_held) {
      answer.held.push_back(i);
    }
  }
  driver_.send(sender, answer);
  if (!is_provider(sender)) return answer_caller(sender, message.digest);
  announce_served(sender);
}

void shard_ownership::answer_caller(const node_id& caller, std::uint64_t digest) {
  if (roster_.find(caller) == nullptr) return;
  callers_[caller] = digest;
  shards_served served;
  for (std::size_t i = 0; i < shard_count && digest == placement_.digest(); ++i) {
    if (shards_[i].term != 0 && shards_[i].is_settled)
      served.shards.push_back({static_cast<shard_index>(i), shards_[i].term});
  }
  if (!served.shards.empty()) driver_.send(caller, served);
}

void shard_ownership::on(const node_id& sender, const claim_answer& message, time_point now) {
  if (!open_claim_ || message.round != round_ || unanswered_.erase(sender) == 0) return;
  note_term(message.clock);
  for (const shard_index i : message.held) {
    if (shards_[i].is_claimed) shards_[i].holders.push_back(sender);
  }
  for (const shard_index i : message.busy) {
    if (shards_[i].is_claimed) shards_[i].may_serve = false;
  }
  if (unanswered_.empty()) end_round(now);
}

// Runs when all peers have answered the claim.
void shard_ownership::end_round(time_point now) {
  open_claim_.reset();
  claim_at_ = time_point::max();
  bool may_be_held_twice = false;
  for (shard_state& state : shards_) {
    const bool is_held_twice = state.is_held && !state.holders.empty();
    if (is_held_twice) state.term = 0;  // Calls wait until the two copies are merged.
    const bool is_refused = std::exchange(state.is_claimed, false) && !state.may_serve;
    if (is_refused) state.holders.clear();
    may_be_held_twice |= is_held_twice || (is_refused && state.is_held);
  }
  if (!may_be_held_twice) {
    for (const node_id& id : std::exchange(unchecked_, {})) announce_served(id);
  }
  advance(now);
}

// Pulls claimed shards from the nodes that have them, serves the shards that are complete, and
// plans another round of claims for the rest.
void shard_ownership::advance(time_point now) {
  auto pulls = static_cast<std::size_t>(std::ranges::count(shards_, true, &shard_state::is_pulled));
  shards_served served;
  for (std::size_t i = 0; i < shard_count; ++i) {
    shard_state& state = shards_[i];
    if (state.is_claimed || state.is_pulled || state.is_stopping) continue;
    if (!state.holders.empty()) {
      if (pulls >= pulls_max) continue;
      ++pulls;
      state.is_pulled = true;
      state.is_doubted |= state.is_held || state.holders.size() > 1;
      driver_.send(state.holders.front(), shard_pull{static_cast<shard_index>(i)});
    } else if (state.may_serve && !is_sole(state)) {
      continue;  // The next change of the votes begins another round.
    } else if (std::exchange(state.may_serve, false)) {
      if (served.shards.empty())
        clock_ = shards::unique_term(roster_, std::max(clock_ + 1, driver_.wall_microseconds()));
      if (std::exchange(state.is_doubted, false)) driver_.reload(static_cast<shard_index>(i));
      state.is_held = state.is_settled = true;
      state.has_lapsed = false;
      state.term = clock_;
      served.shards.push_back({static_cast<shard_index>(i), state.term});
    } else if (state.owner == roster_.self && !state.is_settled && !open_claim_) {
      claim_at_ = std::min(claim_at_, now + (is_barred() ? claim_interval : retry_pause));
    }
  }
  if (served.shards.empty()) return;
  driver_.send(roster_.self, served);
  for (const node_id& id : other_providers()) driver_.send(id, served);
  for (const auto& [id, digest] : callers_) {
    if (digest == placement_.digest()) driver_.send(id, served);
  }
}

void shard_ownership::announce_served(const node_id& target, bool includes_target_shards) {
  const bool is_checked = !unchecked_.contains(target);
  shards_served served;
  for (std::size_t i = 0; i < shard_count; ++i) {
    if (shards_[i].term != 0 && (is_checked || shards_[i].is_settled ||
                                 (includes_target_shards && shards_[i].owner == target)))
      served.shards.push_back({static_cast<shard_index>(i), shards_[i].term});
  }
  if (!served.shards.empty()) driver_.send(target, served);
}

void shard_ownership::renew(shard_index shard, std::uint64_t term, time_point now) {
  shard_state& state = shards_[shard];
  if (state.term > term || state.term == 0) return;
  note_term(term);
  state.is_settled = false;
  advance(now);
}

// -- moving ---------------------------------------------------------------------------------------

void shard_ownership::on(const node_id& sender, const shard_pull& message, time_point) {
  shard_state& state = shards_[message.shard];
  if (is_closed_ || !state.is_held || state.owner != sender || state.is_busy() || !is_sole(state)) {
    return driver_.send(sender, pull_end{message.shard, /*is_given=*/false});
  }
  state.term = 0;
  state.is_stopping = true;
  state.target = sender;
  if (std::exchange(state.is_doubted, false)) driver_.reload(message.shard);
  driver_.stop_shard(message.shard);
}

void shard_ownership::on_stopped(shard_index shard, const std::vector<bytes>& parts,
                                 time_point now) {
  shard_state& state = shards_[shard];
  GOSSAMER_CHECK(state.is_stopping);
  state.is_stopping = false;
  const auto target = std::exchange(state.target, std::nullopt);
  state.is_held = !target;
  state.is_in_transit = target && !parts.empty();
  for (const bytes& part : parts) {
    if (target) {
      driver_.send(*target, shard_part{shard, part});
    } else {
      driver_.import(shard, part);
    }
  }
  if (target) driver_.send(*target, pull_end{shard, /*is_given=*/true});
  send_leave_notices();
  advance(now);
}

void shard_ownership::on(const node_id& sender, const shard_part& message, time_point) {
  shard_state& state = shards_[message.shard];
  if (!state.is_pulled || state.holders.front() != sender) return;
  state.is_held = true;
  driver_.import(message.shard, message.entities);
}

void shard_ownership::on(const node_id& sender, const pull_end& message, time_point now) {
  shard_state& state = shards_[message.shard];
  if (!state.is_pulled || state.holders.front() != sender) return;
  state.is_pulled = false;
  state.holders.erase(state.holders.begin());
  state.is_held |= message.is_given;
  state.has_lapsed &= !message.is_given;
  if (!message.is_given) {
    state.may_serve = false;
    state.holders.clear();
  }
  advance(now);
}

// -- leaving --------------------------------------------------------------------------------------

// The notices wait until this node has no shard, because until then the handlers of other entities
// may still call it.
void shard_ownership::send_leave_notices() {
  if (!is_leaving_ || !roster_.is_provider || std::ranges::any_of(shards_, &shard_state::is_held))
    return;
  auto peers = other_providers();
  for (const auto& [id, digest] : callers_) peers.push_back(id);
  for (const node_id& id : peers) {
    if (leave_notices_.try_emplace(id, false).second)
      driver_.send(id, leave_notice{/*is_answer=*/false});
  }
}

void shard_ownership::on(const node_id& sender, const leave_notice& message, time_point) {
  if (!message.is_answer) return driver_.send(sender, leave_notice{/*is_answer=*/true});
  if (const auto notice = leave_notices_.find(sender); notice != leave_notices_.end())
    notice->second = true;
}

void shard_ownership::close(time_point now) {
  is_closed_ = true;
  start_again(now);
}

bool shard_ownership::is_moving() const {
  return std::ranges::any_of(shards_, [](const auto& s) { return s.is_pulled || s.is_stopping; });
}

std::size_t shard_ownership::in_transit_count() const {
  return static_cast<std::size_t>(std::ranges::count_if(shards_, &shard_state::is_in_transit));
}

bool shard_ownership::has_left() const {
  if (!is_leaving_) return false;
  if (!roster_.any(service_state::present) && !roster_.any(service_state::unknown)) return true;
  return std::ranges::none_of(shards_, [](const auto& s) { return s.is_held || s.is_busy(); }) &&
         std::ranges::all_of(leave_notices_, [](const auto& notice) { return notice.second; });
}

void shard_ownership::audit() const {
  std::size_t pull_count = 0;
  for (const shard_state& state : shards_) {
    GOSSAMER_CHECK(state.term == 0 ||
                   (state.is_held && !state.is_stopping && state.term <= clock_));
    GOSSAMER_CHECK(!state.is_settled || (state.is_held && state.owner == roster_.self));
    GOSSAMER_CHECK(!state.is_pulled || !state.holders.empty());
    GOSSAMER_CHECK(!state.target || state.is_stopping);
    if (state.is_pulled) ++pull_count;
  }
  GOSSAMER_CHECK(pull_count <= pulls_max);
}

}  // namespace gossamer::entities
