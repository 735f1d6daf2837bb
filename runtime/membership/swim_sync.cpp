#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

/// Sends rumours to a few members, and to one that died recently, so that it can refute if it is
/// alive.
void swim::run_gossip(time_point now) {
  const profile& p = settings_.timing;
  gossip_at_ = std::max(gossip_at_ == never ? now : gossip_at_, last_gossip_ + p.gossip_interval);
  if (now < gossip_at_) return;
  last_gossip_ = now;
  gossip_at_ = now + p.gossip_interval;
  const auto anybody = [](const member&) { return true; };
  std::string payload;
  for (const member* m : table_.pick(random_, p.gossip_fanout, anybody)) {
    payload = packet_with_rumours(version_for(*m), {});
    // Only the version byte: there are no rumours left.
    if (payload.size() == 1) return;
    post(m->record.at, payload);
  }
  const auto& gone = table_.gone();
  if (gone.empty() || payload.size() <= 1) return;
  const member* dead_one = table_.find(gone[random_.below(gone.size())]);
  if (dead_one->state == status::dead && now - dead_one->since < p.gossip_to_dead) {
    post(dead_one->record.at, std::move(payload));
  }
}

void swim::offer_to(const address& to, std::uint8_t version, time_point now) {
  if (unwell_) return;
  post_reliable(to, version, sync_offer{self_, digest(), wall_at(now)});
}

void swim::run_sync(time_point now) {
  if (now < sync_at_) return;
  const profile& p = settings_.timing;
  sync_at_ = now + (now < unsettled_until_ ? p.sync_interval : sync_interval(p, size()));
  for (const member* m : table_.pick(random_, 1, [](const member&) { return true; })) {
    offer_to(m->record.at, version_for(*m), now);
  }
}

/// Call it when a member joins or goes. Updates from syncs are not passed on. So if most members of
/// a large cluster learn the updates by syncs, the rumour may miss a few. Therefore syncs are as
/// frequent as in a small cluster for a while.
void swim::unsettle(time_point now) {
  const duration often = settings_.timing.sync_interval;
  unsettled_until_ = now + 3 * often;
  if (sync_at_ != never && sync_at_ > now + often) sync_at_ = now + drawn_phase(often);
}

/// Offers a sync to one dead member and to one seed. This never stops, so that a partition heals
/// even if one side has forgotten the other.
void swim::run_heal(time_point now) {
  if (now < heal_at_) return;
  const profile& p = settings_.timing;
  heal_at_ = now + p.heal_interval / 2 +
             duration(static_cast<duration::rep>(
                 random_.below(static_cast<std::uint64_t>(p.heal_interval.count()))));
  table_.forget(now, p.dead_memory, p.dead_memory_max);
  // Addresses behind names may change while the node runs.
  if (heal_round_++ % 3 == 0) tell(notice_kind::resolve_seeds, self_);
  std::vector<const member*> dead_ones;
  for (const node_id& id : table_.gone()) {
    const member* m = table_.find(id);
    if (m->state == status::dead && table_.holder(m->record.at) == m) dead_ones.push_back(m);
  }
  if (!dead_ones.empty()) {
    const member& one = *dead_ones[random_.below(dead_ones.size())];
    offer_to(one.record.at, version_for(one), now);
  }
  offer_to_random_seed(now);
}

/// Sends a datagram to the seeds that are no members and to the members that have died lately, so
/// that a restarted seed or the end of a partition is noticed within a second.
void swim::probe_absent(time_point now) {
  if (now < absent_at_) return;
  absent_at_ = now + absent_interval;
  if (unwell_) return;
  std::vector<address> absent = settings_.seeds;
  for (const node_id& id : table_.gone()) {
    const member& m = *table_.find(id);
    const bool is_expected = m.state == status::dead && now - m.since < settings_.hold_time;
    if (is_expected && std::ranges::count(absent, m.record.at) == 0) absent.push_back(m.record.at);
  }
  std::erase_if(absent, [this](const address& at) {
    const member* const holder = table_.holder(at);
    return at == self_.at || (holder != nullptr && holder->is_live());
  });
  for (std::size_t left = std::min(absent.size(), absent_probes_max); left != 0; --left) {
    const address& to = absent[absent_probes_++ % absent.size()];
    const member* const m = table_.holder(to);
    std::string packet = begin_packet(m == nullptr ? self_.versions.min : version_for(*m));
    // The accusation comes first, so that the answer has its refutation.
    if (m != nullptr && m->state == status::dead) {
      packet += encode(suspect{m->record.id, m->record.incarnation, self_.id});
    }
    post(to, packet + encode(ping{0, self_.id, self_.id}));
  }
}

void swim::offer_to_random_seed(time_point now) {
  std::vector<address> unknown;
  for (const address& seed : settings_.seeds) {
    if (std::ranges::count(refusing_seeds_, seed) != 0) continue;
    const member* holder = table_.holder(seed);
    if (seed != self_.at && (holder == nullptr || !holder->is_live())) unknown.push_back(seed);
  }
  if (!unknown.empty()) offer_to(unknown[random_.below(unknown.size())], next_guess(), now);
}

void swim::run_join(time_point now) {
  if (now < join_at_) return;
  if (joined_) {
    join_at_ = never;
    return;
  }
  if (!std::exchange(follows_refusal_, false)) refusing_seeds_.clear();  // they may be up by now
  const duration interval = settings_.timing.join_retry;
  join_at_ = now + interval +
             duration(static_cast<duration::rep>(
                 random_.below(static_cast<std::uint64_t>(interval.count()))));
  offer_to_random_seed(now);
}

actions swim::connection_refused(time_point now, const address& at) {
  const auto is_left = [this](const address& seed) {
    return seed != self_.at && std::ranges::count(refusing_seeds_, seed) == 0;
  };
  if (member* const m = table_.holder(at)) m->refuses = true;
  const bool joins = running_ && !joined_ && table_.live().empty();
  if (joins && is_left(at) && std::ranges::count(settings_.seeds, at) != 0) {
    refusing_seeds_.push_back(at);
    follows_refusal_ = std::ranges::any_of(settings_.seeds, is_left);
    if (follows_refusal_) join_at_ = now;
  }
  return finish(now);
}

void swim::set_joined() {
  if (joined_) return;
  refusing_seeds_.clear();
  joined_ = true;
  tell(notice_kind::joined, self_);
}

bool swim::may_answer_offer(time_point now) {
  if (now - offers_since_ >= seconds(1)) {
    offers_since_ = now;
    offers_answered_ = 0;
  }
  if (offers_answered_ >= offers_per_second_max) {
    ++counters_.offers_refused;
    return false;
  }
  ++offers_answered_;
  return true;
}

void swim::on(const sync_offer& m, const arrival& in, time_point now) {
  if (m.source.id == self_.id || leaving_ || !may_answer_offer(now)) return;
  if (const auto why = objection(m, now)) {
    refuse(m.source, *why, now, clock_ahead(m.clock, now));
    post_reliable(in.from, in.version, sync_refused{self_, wall_at(now), *why});
    return;
  }
  hear_alive(m.source, in, now);
  const member* source = table_.find(m.source.id);
  if (source == nullptr) return;  // a later boot has its address
  ++counters_.syncs;
  const std::uint8_t version = version_for(*source);
  if (source->is_live() && m.digest == digest()) {
    post_reliable(in.from, version, sync_same{self_.id});
    set_joined();
  } else {
    post_reliable(in.from, version, whole_view(true, now));
  }
}

void swim::on(const sync_state& m, const arrival& in, time_point now) {
  if (m.source == self_.id || leaving_) return;
  // Whoever has accepted this node has it in its view. Another view is for an earlier boot at this
  // address.
  const bool has_self =
      std::any_of(m.entries.begin(), m.entries.end(),
                  [this](const sync_entry& e) { return e.record.id == self_.id; });
  if (!joined_ && !has_self) return;
  // All others already know the content of this node's first sync.
  quiet_ = table_.live().empty();
  for (const sync_entry& e : m.entries) merge(e, m.source, in, now);
  quiet_ = false;
  const member* source = table_.find(m.source);
  if (source == nullptr) return;
  set_joined();
  if (m.answer) post_reliable(in.from, version_for(*source), whole_view(false, now));
}

void swim::on(const sync_same& m, const arrival&, time_point) {
  if (table_.find(m.source) != nullptr) set_joined();
}

/// Merges one entry of another node's view. A member that is dead there only becomes a suspect
/// here, so that it can refute.
void swim::merge(const sync_entry& e, const node_id& source, const arrival& in, time_point now) {
  const member_record& r = e.record;
  // Otherwise nodes would remind each other of this member for ever.
  if (e.age >= settings_.timing.dead_memory) return;
  // Any later boot at an address ends the earlier one, even if it came and went without this node
  // noticing.
  member* holder = table_.holder(r.at);
  const bool gone = e.state == status::dead || e.state == status::left;
  if (gone && holder != nullptr && holder->is_live() && booted_after(r, holder->record) &&
      acceptable(r, now)) {
    retire(*holder, now);
  }
  switch (e.state) {
    case status::alive: hear_alive(r, in, now); return;
    case status::suspect:
      hear_alive(r, in, now);
      on(suspect{r.id, r.incarnation, source}, in, now);
      return;
    case status::dead:
      learn_of_dead(e, now);
      on(suspect{r.id, r.incarnation, source}, in, now);
      return;
    case status::left: on(dead{r.id, r.incarnation, r.id}, in, now); return;
  }
}

/// The offer finds out whether the member can be reached from here, or refuses connections.
void swim::learn_of_dead(const sync_entry& e, time_point now) {
  const member_record& r = e.record;
  const bool is_known =
      r.at == self_.at || table_.find(r.id) != nullptr || table_.holder(r.at) != nullptr;
  if (e.age >= settings_.hold_time || is_known || r.id == self_.id || fault_of(r, now)) return;
  member* const m = table_.insert(r, now);
  if (m == nullptr) return;
  table_.set_state(*m, status::dead, now - e.age);
  tell(notice_kind::found_down, r);
  offer_to(r.at, version_for(*m), now);
}

sync_state swim::whole_view(bool answer, time_point now) const {
  sync_state view{self_.id, answer, {{status::alive, seconds(0), self_}}};
  for (const member* m : table_.live()) view.entries.push_back({m->state, seconds(0), m->record});
  for (const node_id& id : table_.gone()) {
    const member* m = table_.find(id);
    const auto age = std::chrono::duration_cast<seconds>(now - m->since);
    view.entries.push_back({m->state, std::min(age, sync_age_max), m->record});
  }
  return view;
}

}  // namespace gossamer::membership
