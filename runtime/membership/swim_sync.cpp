// Spreads the knowledge of members: by rumours in datagrams, and by syncs, which repair what the
// rumours have missed. Syncs also let a node join, and heal partitions. A *view* is a node's list
// of members.
#include "runtime/membership/codec.hpp"
#include "runtime/membership/swim.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::membership {

/// Sends rumours to a few members, and to one that died recently, so that it can refute if it is
/// alive.
void swim::run_gossip(time_point now) {
  const profile& timing = settings_.timing;
  gossip_at_ =
      std::max(gossip_at_ == never ? now : gossip_at_, last_gossip_ + timing.gossip_interval);
  if (now < gossip_at_) return;
  last_gossip_ = now;
  gossip_at_ = now + timing.gossip_interval;
  const auto anybody = [](const member&) { return true; };
  std::string payload;
  for (const member* peer : table_.pick(random_, timing.gossip_fanout, anybody)) {
    payload = packet_with_rumours(version_for(*peer), {});
    // A packet with only its version byte means that no rumours are left.
    if (payload.size() == 1) return;
    post(peer->record.endpoint, payload);
  }
  const auto& gone_ids = table_.gone();
  if (gone_ids.empty() || payload.size() <= 1) return;
  const member* dead_member = table_.find(gone_ids[random_.below(gone_ids.size())]);
  if (dead_member->state == status::dead && now - dead_member->since < timing.gossip_to_dead) {
    post(dead_member->record.endpoint, std::move(payload));
  }
}

void swim::offer_to(const address& destination, std::uint8_t version, time_point now) {
  if (unwell_) return;
  post_reliable(destination, version, sync_offer{self_, digest(), wall_at(now)});
}

actions swim::contact(time_point now, const address& endpoint) {
  if (running_ && !leaving_) offer_to(endpoint, guess_version(), now);
  return take_actions(now);
}

void swim::run_sync(time_point now) {
  if (now < sync_at_) return;
  const profile& timing = settings_.timing;
  sync_at_ = now + (now < fast_syncs_until_ ? timing.sync_interval : sync_interval(timing, size()));
  for (const member* peer : table_.pick(random_, 1, [](const member&) { return true; })) {
    offer_to(peer->record.endpoint, version_for(*peer), now);
  }
}

/// Makes syncs as frequent as in a small cluster for a while. Call it when a member joins or goes.
/// Updates from syncs are not passed on, so if most members of a large cluster learn an update by a
/// sync, its rumour may miss the remaining few.
void swim::speed_up_syncs(time_point now) {
  const duration interval = settings_.timing.sync_interval;
  fast_syncs_until_ = now + 3 * interval;
  if (sync_at_ != never && sync_at_ > now + interval) sync_at_ = now + drawn_phase(interval);
}

/// Offers a sync to one dead member and to one seed. This never stops, so that a partition heals
/// even if one side has forgotten the other.
void swim::run_heal(time_point now) {
  if (now < heal_at_) return;
  const profile& timing = settings_.timing;
  heal_at_ = now + timing.heal_interval / 2 +
             duration(static_cast<duration::rep>(
                 random_.below(static_cast<std::uint64_t>(timing.heal_interval.count()))));
  table_.forget(now, timing.dead_memory, timing.dead_memory_max);
  // Addresses behind names may change while the node runs.
  if (heal_round_++ % 3 == 0) notify(notice_kind::resolve_seeds, self_);
  std::vector<const member*> dead_members;
  for (const node_id& id : table_.gone()) {
    const member* peer = table_.find(id);
    if (peer->state == status::dead && table_.holder(peer->record.endpoint) == peer)
      dead_members.push_back(peer);
  }
  if (!dead_members.empty()) {
    const member& dead_member = *dead_members[random_.below(dead_members.size())];
    offer_to(dead_member.record.endpoint, version_for(dead_member), now);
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
    const member& peer = *table_.find(id);
    const bool is_expected = peer.state == status::dead && now - peer.since < settings_.hold_time;
    if (is_expected && !std::ranges::contains(absent, peer.record.endpoint))
      absent.push_back(peer.record.endpoint);
  }
  std::erase_if(absent, [this](const address& endpoint) {
    const member* const holder = table_.holder(endpoint);
    return endpoint == self_.endpoint || (holder != nullptr && holder->is_live());
  });
  for (std::size_t left = std::min(absent.size(), absent_probes_max); left != 0; --left) {
    const address& destination = absent[absent_probes_++ % absent.size()];
    const member* const peer = table_.holder(destination);
    std::string packet = begin_packet(peer == nullptr ? self_.versions.min : version_for(*peer));
    // The accusation precedes the ping, so that the member's answer already refutes it.
    if (peer != nullptr && peer->state == status::dead) {
      packet += encode(suspect{peer->record.id, peer->record.incarnation, self_.id});
    }
    post(destination, packet + encode(ping{0, self_.id, self_.id}));
  }
}

void swim::offer_to_random_seed(time_point now) {
  std::vector<address> unknown;
  for (const address& seed : settings_.seeds) {
    if (std::ranges::contains(refusing_seeds_, seed)) continue;
    const member* holder = table_.holder(seed);
    if (seed != self_.endpoint && (holder == nullptr || !holder->is_live()))
      unknown.push_back(seed);
  }
  if (!unknown.empty()) offer_to(unknown[random_.below(unknown.size())], guess_version(), now);
}

void swim::run_join(time_point now) {
  if (now < join_at_) return;
  if (joined_) {
    join_at_ = never;
    return;
  }
  // A new round tries all seeds again, because those that refused may be up by now.
  if (!std::exchange(follows_refusal_, false)) refusing_seeds_.clear();
  const duration interval = settings_.timing.join_retry;
  join_at_ = now + interval +
             duration(static_cast<duration::rep>(
                 random_.below(static_cast<std::uint64_t>(interval.count()))));
  offer_to_random_seed(now);
}

actions swim::connection_refused(time_point now, const address& endpoint) {
  const auto is_untried = [this](const address& seed) {
    return seed != self_.endpoint && !std::ranges::contains(refusing_seeds_, seed);
  };
  if (member* const peer = table_.holder(endpoint)) peer->refuses = true;
  const bool joins = running_ && !joined_ && table_.live().empty();
  if (joins && is_untried(endpoint) && std::ranges::contains(settings_.seeds, endpoint)) {
    refusing_seeds_.push_back(endpoint);
    follows_refusal_ = std::ranges::any_of(settings_.seeds, is_untried);
    if (follows_refusal_) join_at_ = now;
  }
  return take_actions(now);
}

void swim::set_joined() {
  if (joined_) return;
  refusing_seeds_.clear();
  joined_ = true;
  notify(notice_kind::joined, self_);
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

void swim::on(const sync_offer& offer, const arrival& origin, time_point now) {
  if (offer.source.id == self_.id || leaving_ || !may_answer_offer(now)) return;
  if (const auto reason = objection(offer, now)) {
    refuse(offer.source, *reason, now, clock_ahead(offer.clock, now));
    post_reliable(origin.source, origin.version, sync_refused{self_, wall_at(now), *reason});
    return;
  }
  hear_alive(offer.source, origin, now);
  const member* sender = table_.find(offer.source.id);
  if (sender == nullptr) return;  // A later boot has the sender's address.
  ++counters_.syncs;
  const std::uint8_t version = version_for(*sender);
  if (sender->is_live() && offer.digest == digest()) {
    post_reliable(origin.source, version, sync_same{self_.id});
    set_joined();
  } else {
    post_reliable(origin.source, version, whole_view(/*wants_answer=*/true, now));
  }
}

void swim::on(const sync_state& view, const arrival& origin, time_point now) {
  if (view.source == self_.id || leaving_) return;
  // A node that has accepted this node lists it in its view. A view without this node was meant for
  // an earlier boot at this address.
  const bool has_self =
      std::any_of(view.entries.begin(), view.entries.end(),
                  [this](const sync_entry& entry) { return entry.record.id == self_.id; });
  if (!joined_ && !has_self) return;
  // This node does not spread what it learns in its first sync, because all members know that.
  quiet_ = table_.live().empty();
  for (const sync_entry& entry : view.entries) merge(entry, view.source, origin, now);
  quiet_ = false;
  const member* sender = table_.find(view.source);
  if (sender == nullptr) return;
  set_joined();
  if (view.wants_answer)
    post_reliable(origin.source, version_for(*sender), whole_view(/*wants_answer=*/false, now));
}

void swim::on(const sync_same& incoming, const arrival&, time_point) {
  if (table_.find(incoming.source) != nullptr) set_joined();
}

/// Merges one entry of another node's view. A member that is dead there only becomes a suspect
/// here, so that it can refute.
void swim::merge(const sync_entry& entry, const node_id& sender, const arrival& origin,
                 time_point now) {
  const member_record& record = entry.record;
  // Old entries are ignored, or nodes would remind each other of a dead member for ever.
  if (entry.age >= settings_.timing.dead_memory) return;
  // Any later boot at an address ends the earlier one, even if it came and went without this node
  // noticing.
  member* holder = table_.holder(record.endpoint);
  const bool is_gone = entry.state == status::dead || entry.state == status::left;
  if (is_gone && holder != nullptr && holder->is_live() && booted_after(record, holder->record) &&
      acceptable(record, now)) {
    retire(*holder, now);
  }
  switch (entry.state) {
    case status::alive: hear_alive(record, origin, now); return;
    case status::suspect:
      hear_alive(record, origin, now);
      on(suspect{record.id, record.incarnation, sender}, origin, now);
      return;
    case status::dead:
      learn_of_dead(entry, now);
      on(suspect{record.id, record.incarnation, sender}, origin, now);
      return;
    case status::left: on(dead{record.id, record.incarnation, record.id}, origin, now); return;
  }
}

/// Remembers an unknown member that another node has lately declared dead, as it may return. The
/// offer of a sync finds out whether the member can be reached from here, or refuses connections.
void swim::learn_of_dead(const sync_entry& entry, time_point now) {
  const member_record& record = entry.record;
  const bool is_known = record.endpoint == self_.endpoint || table_.find(record.id) != nullptr ||
                        table_.holder(record.endpoint) != nullptr;
  if (entry.age >= settings_.hold_time || is_known || record.id == self_.id ||
      fault_of(record, now))
    return;
  member* const peer = table_.insert(record, now);
  if (peer == nullptr) return;
  table_.set_state(*peer, status::dead, now - entry.age);
  notify(notice_kind::found_down, record);
  offer_to(record.endpoint, version_for(*peer), now);
}

sync_state swim::whole_view(bool wants_answer, time_point now) const {
  sync_state view{self_.id, wants_answer, {{status::alive, seconds(0), self_}}};
  for (const member* peer : table_.live())
    view.entries.push_back({peer->state, seconds(0), peer->record});
  for (const node_id& id : table_.gone()) {
    const member* peer = table_.find(id);
    const auto age = std::chrono::duration_cast<seconds>(now - peer->since);
    view.entries.push_back({peer->state, std::min(age, sync_age_max), peer->record});
  }
  return view;
}

}  // namespace gossamer::membership
