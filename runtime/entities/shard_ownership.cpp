#include "runtime/entities/shard_ownership.hpp"

#include "runtime/base/check.hpp"

#include <utility>

namespace gossamer::entities {

using cluster::service_state;

// -- the nodes ------------------------------------------------------------------------------------

bool shard_ownership::is_provider(const node_id& id) const {
  const auto* const peer = roster_.find(id);
  return id == roster_.self || (peer != nullptr && peer->serves());
}

std::vector<node_id> shard_ownership::other_providers() const {
  std::vector<node_id> all;
  for (const auto& one : roster_.peers) {
    if (one.serves()) all.push_back(one.id);
  }
  return all;
}

void shard_ownership::set_roster(const cluster::roster& now, time_point time) {
  const auto before = other_providers();
  for (std::size_t i = 0; i < shard_count && now.merges != roster_.merges; ++i) {
    shard_state& one = shards_[i];
    one.is_doubted = one.is_held || one.is_pulled;
    if (one.is_held) driver_.reload(static_cast<shard_index>(i));
  }
  const bool has_merged = std::exchange(roster_, now).merges != now.merges;
  for (const node_id& id : before) {
    if (is_provider(id)) continue;
    forget(id);
    unchecked_.erase(id);
  }
  for (const node_id& id : other_providers()) {
    if (!std::ranges::binary_search(before, id)) unchecked_.insert(id);
  }
  change_view(time);
  // A member that has only seemed to have ended does not know that this node took its shards.
  for (const node_id& id : other_providers()) {
    if (has_merged && std::ranges::count(before, id) == 0) tell_served(id, true);
  }
}

void shard_ownership::leave(time_point now) {
  is_leaving_ = true;
  change_view(now);
}

void shard_ownership::change_view(time_point now) {
  placement_.update(roster_, is_leaving_);
  for (std::size_t i = 0; i < shard_count; ++i) shards_[i].owner = placement_.holders_of(i).front();
  start_again(now);
}

void shard_ownership::lost(const node_id& who, time_point now) {
  if (!is_provider(who)) return;
  forget(who);
  start_again(now);
}

// The entities of a shard that have arrived stay here. The next round finds the rest, if that node
// still has them.
void shard_ownership::forget(const node_id& who) {
  leave_notices_.erase(who);
  for (shard_state& one : shards_) {
    if (one.target == who) one.target.reset();
    if (one.is_pulled && one.holders.front() == who) one.is_pulled = false;
  }
}

// A pull that was sent must end, because its state may be on the way.
void shard_ownership::start_again(time_point now) {
  is_round_open_ = false;
  for (shard_state& one : shards_) {
    one.is_settled = one.is_claimed = one.may_serve = false;
    one.holders.resize(one.is_pulled ? 1 : 0);
  }
  claim(now);
  send_leave_notices();
}

// -- claiming -------------------------------------------------------------------------------------

void shard_ownership::tick(time_point now) {
  if (now < claim_at_) return;
  for (shard_state& one : shards_) {
    if (!std::exchange(one.is_claimed, false)) continue;
    one.holders.clear();
    one.may_serve = false;
  }
  claim(now);
}

// A node sends a claim even if it has no shard to claim, because the answers tell it where the
// other shards are served.
void shard_ownership::claim(time_point now) {
  claim_at_ = time_point::max();
  if (is_closed_ || !roster_.has_joined || roster_.any(service_state::unknown)) return;
  shard_claim made{++round_, placement_.digest(), {}};
  for (std::size_t i = 0; i < shard_count; ++i) {
    shard_state& one = shards_[i];
    if (one.owner != roster_.self || one.is_settled || one.is_busy()) continue;
    one.is_claimed = one.may_serve = true;
    made.shards.push_back(static_cast<shard_index>(i));
  }
  const auto others = other_providers();
  unanswered_ = {others.begin(), others.end()};
  for (const node_id& id : others) driver_.send(id, made);
  is_round_open_ = true;
  claim_at_ = now + round_time_max;
  if (others.empty()) end_round(now);
}

void shard_ownership::on(const node_id& from, const shard_claim& m, time_point) {
  if (is_closed_) return;  // the claimant must wait until this node has saved its entities and gone
  clock_ = std::max(clock_ + 1, driver_.wall_microseconds());
  claim_answer answer{m.round, clock_};
  for (const shard_index i : m.shards) {
    if (m.digest != placement_.digest() || shards_[i].is_busy()) {
      answer.busy.push_back(i);
    } else if (shards_[i].is_held) {
      answer.held.push_back(i);
    }
  }
  driver_.send(from, answer);
  tell_served(from);
}

void shard_ownership::on(const node_id& from, const claim_answer& m, time_point now) {
  if (!is_round_open_ || m.round != round_ || unanswered_.erase(from) == 0) return;
  heard_term(m.clock);
  for (const shard_index i : m.held) {
    if (shards_[i].is_claimed) shards_[i].holders.push_back(from);
  }
  for (const shard_index i : m.busy) {
    if (shards_[i].is_claimed) shards_[i].may_serve = false;
  }
  if (unanswered_.empty()) end_round(now);
}

void shard_ownership::end_round(time_point now) {
  is_round_open_ = false;
  claim_at_ = time_point::max();
  bool may_be_held_twice = false;
  for (shard_state& one : shards_) {
    const bool is_held_twice = one.is_held && !one.holders.empty();
    if (is_held_twice) one.term = 0;  // Calls wait for the merge.
    const bool is_refused = std::exchange(one.is_claimed, false) && !one.may_serve;
    if (is_refused) one.holders.clear();
    may_be_held_twice |= is_held_twice || (is_refused && one.is_held);
  }
  if (!may_be_held_twice) {
    for (const node_id& id : std::exchange(unchecked_, {})) tell_served(id);
  }
  advance(now);
}

// Pulls what it may, serves what is complete, and plans a round for the rest.
void shard_ownership::advance(time_point now) {
  auto pulls = static_cast<std::size_t>(std::ranges::count(shards_, true, &shard_state::is_pulled));
  shards_served served;
  for (std::size_t i = 0; i < shard_count; ++i) {
    shard_state& one = shards_[i];
    if (one.is_claimed || one.is_pulled || one.is_stopping) continue;
    if (!one.holders.empty()) {
      if (pulls >= pulls_max) continue;
      ++pulls;
      one.is_pulled = true;
      one.is_doubted |= one.is_held || one.holders.size() > 1;
      driver_.send(one.holders.front(), shard_pull{static_cast<shard_index>(i)});
    } else if (std::exchange(one.may_serve, false)) {
      if (served.shards.empty()) clock_ = std::max(clock_ + 1, driver_.wall_microseconds());
      if (std::exchange(one.is_doubted, false)) driver_.reload(static_cast<shard_index>(i));
      one.is_held = one.is_settled = true;
      one.term = clock_;
      served.shards.push_back({static_cast<shard_index>(i), one.term});
    } else if (one.owner == roster_.self && !one.is_settled && !is_round_open_) {
      claim_at_ = std::min(claim_at_, now + retry_pause);
    }
  }
  if (served.shards.empty()) return;
  driver_.send(roster_.self, served);
  for (const node_id& id : other_providers()) driver_.send(id, served);
}

void shard_ownership::tell_served(const node_id& to, bool names_its_own) {
  const bool is_checked = !unchecked_.contains(to);
  shards_served served;
  for (std::size_t i = 0; i < shard_count; ++i) {
    if (shards_[i].term != 0 &&
        (is_checked || shards_[i].is_settled || (names_its_own && shards_[i].owner == to)))
      served.shards.push_back({static_cast<shard_index>(i), shards_[i].term});
  }
  if (!served.shards.empty()) driver_.send(to, served);
}

void shard_ownership::renew(shard_index shard, std::uint64_t term, time_point now) {
  shard_state& one = shards_[shard];
  if (one.term > term || one.term == 0) return;
  heard_term(term);
  one.is_settled = false;
  advance(now);
}

// -- moving ---------------------------------------------------------------------------------------

void shard_ownership::on(const node_id& from, const shard_pull& m, time_point) {
  shard_state& one = shards_[m.shard];
  if (is_closed_ || !one.is_held || one.owner != from || one.is_busy()) {
    return driver_.send(from, pull_end{m.shard, false});
  }
  one.term = 0;
  one.is_stopping = true;
  one.target = from;
  if (std::exchange(one.is_doubted, false)) driver_.reload(m.shard);
  driver_.stop_shard(m.shard);
}

void shard_ownership::stopped(shard_index shard, const std::vector<bytes>& parts, time_point now) {
  shard_state& one = shards_[shard];
  GOSSAMER_CHECK(one.is_stopping);
  one.is_stopping = false;
  const auto target = std::exchange(one.target, std::nullopt);
  one.is_held = !target;
  one.is_in_transit = target && !parts.empty();
  for (const bytes& part : parts) {
    if (target) {
      driver_.send(*target, shard_part{shard, part});
    } else {
      driver_.import(shard, part);
    }
  }
  if (target) driver_.send(*target, pull_end{shard, true});
  send_leave_notices();
  advance(now);
}

void shard_ownership::on(const node_id& from, const shard_part& m, time_point) {
  shard_state& one = shards_[m.shard];
  if (!one.is_pulled || one.holders.front() != from) return;
  one.is_held = true;
  driver_.import(m.shard, m.entities);
}

void shard_ownership::on(const node_id& from, const pull_end& m, time_point now) {
  shard_state& one = shards_[m.shard];
  if (!one.is_pulled || one.holders.front() != from) return;
  one.is_pulled = false;
  one.holders.erase(one.holders.begin());
  if (!m.is_given) {
    one.may_serve = false;
    one.holders.clear();
  }
  advance(now);
}

// -- leaving --------------------------------------------------------------------------------------

// Nested calls come for as long as this node has a shard.
void shard_ownership::send_leave_notices() {
  if (!is_leaving_ || std::ranges::any_of(shards_, &shard_state::is_held)) return;
  for (const node_id& id : other_providers()) {
    if (leave_notices_.try_emplace(id, false).second) driver_.send(id, leave_notice{false});
  }
}

void shard_ownership::on(const node_id& from, const leave_notice& m, time_point) {
  if (!m.is_answer) return driver_.send(from, leave_notice{true});
  if (const auto asked = leave_notices_.find(from); asked != leave_notices_.end())
    asked->second = true;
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
         std::ranges::all_of(leave_notices_, [](const auto& one) { return one.second; });
}

void shard_ownership::audit() const {
  std::size_t pull_count = 0;
  for (const shard_state& one : shards_) {
    GOSSAMER_CHECK(one.term == 0 || (one.is_held && !one.is_stopping && one.term <= clock_));
    GOSSAMER_CHECK(!one.is_settled || (one.is_held && one.owner == roster_.self));
    GOSSAMER_CHECK(!one.is_pulled || !one.holders.empty());
    GOSSAMER_CHECK(!one.target || one.is_stopping);
    if (one.is_pulled) ++pull_count;
  }
  GOSSAMER_CHECK(pull_count <= pulls_max);
}

}  // namespace gossamer::entities
