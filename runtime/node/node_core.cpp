#include "runtime/node/node_core.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_metadata.hpp"
#include "runtime/node/partial_partition.hpp"

#include <algorithm>
#include <optional>
#include <utility>

namespace gossamer::node {

using cluster::link_event;
using directory::member_change;
using membership::address;
using membership::member_record;
using membership::notice_kind;

namespace {

constexpr duration reconcile_interval = seconds(30);
/// Checks that look at all peers run at most this often.
constexpr duration scan_interval = milliseconds(100);

membership::settings membership_settings(const core_settings& of) {
  auto made = of.membership;
  made.hold_time = of.messages.link.hold_time;
  return made;
}

/// What the directory knows of a member must outlast the member's hold.
directory::settings directory_settings(const core_settings& of) {
  auto made = of.rooms;
  const duration hold = of.messages.link.hold_time + 2 * of.messages.link.reconnect_within;
  made.dead_hold = std::max(made.dead_hold, hold);
  made.expected_for = std::max(made.expected_for, hold);
  return made;
}

std::optional<member_change> change_of(notice_kind kind) {
  switch (kind) {
    case notice_kind::up: return member_change::up;
    case notice_kind::suspected: return member_change::suspected;
    case notice_kind::recovered: return member_change::recovered;
    case notice_kind::down: return member_change::down;
    case notice_kind::left: return member_change::left;
    case notice_kind::replaced: return member_change::replaced;
    case notice_kind::updated: return member_change::updated;
    default: return {};
  }
}

directory::member directory_member(const member_record& r) {
  directory::member m{r.id, r.epoch, {r.tag}};
  m.tags.insert(m.tags.end(), r.former_tags.begin(), r.former_tags.end());
  m.awaits_all_acks = !domain_of(r).is_announced;
  return m;
}

/// How many of the first messages are broadcasts of one link session to one namespace.
std::size_t leading_events(std::span<const cluster::arrived_message> all) {
  const cluster::arrived_message& first = all.front();
  const auto* const first_event = std::get_if<cluster::broadcast>(&first.what);
  if (first_event == nullptr) return 0;
  const auto other = std::ranges::find_if_not(all, [&](const cluster::arrived_message& one) {
    const auto* const event = std::get_if<cluster::broadcast>(&one.what);
    return event != nullptr && one.from == first.from && one.head == first.head &&
           one.place.session == first.place.session && event->image.nsp == first_event->image.nsp;
  });
  return static_cast<std::size_t>(other - all.begin());
}

}  // namespace

node_core::node_core(transport& network, listener& owner, const core_settings& settings,
                     random_source& random, time_point now)
    : transport_(network),
      listener_(owner),
      filters_by_room_(settings.filters_by_room),
      join_rule_(settings.expects_seeds || !settings.membership.seeds.empty(), settings.join_time,
                 now),
      version_(settings.membership.metadata),
      gossip_takes_(3 * settings.membership.timing.gossip_interval),
      silent_after_(settings.messages.link.heartbeat_interval * 3 / 2),
      apart_from_(now + settings.join_time),
      swim_(membership_settings(settings), random, now),
      directory_(directory_settings(settings), directory_member(swim_.self()), random, now),
      exchange_(settings.messages),
      services_(*this, settings.members_min, settings.messages.link.silence_max) {}

// -- membership -----------------------------------------------------------------------------------

void node_core::start(time_point now) {
  reconcile_at_ = now + reconcile_interval;
  execute(now, swim_.start(now));
  check_joined(now);  // A node without seeds has joined before its first turn ends.
}

void node_core::set_seeds(time_point now, std::vector<address> seeds) {
  execute(now, swim_.seeds_resolved(now, std::move(seeds)));
}

void node_core::set_unwell(time_point now, bool is_unwell) {
  execute(now, swim_.unwell(now, is_unwell));
}

void node_core::drain(time_point now) {
  execute(now, swim_.drain(now));
}

bool node_core::has_flushed() {
  if (!services_.is_idle()) return false;
  if (!last_sent_) {
    last_sent_ = link_ends();
    exchange_.ask_for_credit();
  }
  return std::ranges::all_of(*last_sent_, [this](const auto& one) {
    const auto* const out = exchange_.outgoing(one.first);
    return out == nullptr || out->confirmed() >= one.second.all || refusing_.contains(one.first) ||
           unlinked_.contains(one.first);
  });
}

std::map<node_id, node_core::link_end> node_core::link_ends() const {
  std::map<node_id, link_end> ends;
  for (const node_id& id : others()) {
    const auto* const out = exchange_.outgoing(id);
    ends[id] = {out->end(), out->owed_end()};
  }
  return ends;
}

void node_core::leave(time_point now) {
  unsent_check_at_ = time_point::max();
  auto unsent = exchange_.unreached(unsent_named_max / 2);
  if (!last_sent_) last_sent_ = link_ends();
  for (const auto& [id, end] : *last_sent_) {
    const auto* const out = exchange_.outgoing(id);
    if (out != nullptr && out->acknowledged() < end.owed && std::ranges::count(unsent, id) == 0)
      unsent.push_back(id);
  }
  if (std::exchange(unsent_, unsent) != unsent) publish_metadata(now);
  leave_at_ = std::min(leave_at_, metadata_known_at_);
  say_goodbye_if_due(now);
}

void node_core::say_goodbye_if_due(time_point now) {
  if (now < leave_at_) return;
  leave_at_ = time_point::max();
  execute(now, swim_.leave(now));
}

void node_core::receive_packet(time_point now, const address& from, std::string_view packet,
                               membership::channel via) {
  execute(now, swim_.receive(now, from, packet, via));
}

const membership::member* node_core::living_at(const address& at) const {
  const auto* m = swim_.holder(at);
  return m != nullptr && m->is_live() ? m : nullptr;
}

void node_core::execute(time_point now, const membership::actions& orders) {
  swim_wake_ = orders.wake;
  transport_.transmit(orders);
  for (const membership::notice& n : orders.notices) on_member(now, n);
}

void node_core::on_member(time_point now, const membership::notice& n) {
  const member_record& r = n.subject;
  const bool is_met = n.kind == notice_kind::up || n.kind == notice_kind::found_down;
  if (is_met) exchange_.member_up({r.id, r.name}, now, now >= apart_from_);
  if (const auto change = change_of(n.kind)) {
    execute(now, directory_.member_changed(now, *change, directory_member(r)));
  }
  switch (n.kind) {
    case notice_kind::up: refusing_.erase(r.id); [[fallthrough]];
    case notice_kind::suspected:
    case notice_kind::recovered: update_ended(r.id); break;
    case notice_kind::found_down:
    case notice_kind::down: on_down(now, r.id); break;
    case notice_kind::left:
    case notice_kind::replaced: on_gone(now, n); break;
    case notice_kind::renewed:
      own_updates_ = 0;
      exchange_.renewed(now);
      services_.merged();
      execute(now, directory_.renew(now, r.id, r.epoch));
      [[fallthrough]];
    case notice_kind::tag_changed: directory_.add_tag(r.tag); break;
    default: break;
  }
  services_.members_changed();
  listener_.on_member(n);
  // The listener may just have reported what was published while this node was alone.
  if (is_met) gaps_.met(now, r.id);
  if (is_met) services_.met(r.id, now);
  if (n.kind == notice_kind::up) send_member_list(now, {&r.id, 1});
  if (n.kind == notice_kind::down || n.kind == notice_kind::left || n.kind == notice_kind::replaced)
    lose(r.id);
}

void node_core::on_down(time_point now, const node_id& who) {
  const auto* const m = swim_.find(who);
  const time_point since = m == nullptr ? now : m->since;
  gaps_.report_skipped(now, who);
  update_ended(who);
  exchange_.member_down(who, since);
  metadata_changed_ |= unlinked_.erase(who) != 0;
  taken_over_.insert(who);
}

void node_core::on_gone(time_point now, const membership::notice& n) {
  const node_id& who = n.subject.id;
  const bool was_down = exchange_.incoming(who) != nullptr && !exchange_.is_up(who);
  if (n.kind == notice_kind::replaced && (was_down || exchange_.is_held(who)))
    gaps_.ended_silently(n.subject);
  // It may have served behind a partition until its end.
  if (taken_over_.erase(who) != 0 || was_down) services_.merged();
  exchange_.member_gone(who);
  metadata_changed_ |= unlinked_.erase(who) != 0;
  refusing_.erase(who);
  // A node without its name forgets the others, which have not ended.
  if (!swim_.name_holder()) gaps_.abandoned_by(now, n.subject);
}

void node_core::update_ended(const node_id& who) {
  const auto* const m = swim_.find(who);
  if (m == nullptr) return;
  exchange_.set_ended(who, has_ended(*m));
  services_.members_changed();
  if (has_ended(*m)) {
    taken_over_.insert(who);
  } else if (m->is_live() && taken_over_.erase(who) != 0) {
    services_.merged();
  }
}

std::vector<std::string> node_core::missing() const {
  std::vector<std::string> names;
  for (const auto* const ids : {&unlinked_, &exchange_.absent()}) {
    for (const node_id& id : *ids) {
      const auto* const m = swim_.find(id);
      if (m != nullptr && exchange_.is_held(id) && !has_ended(*m)) names.push_back(m->record.name);
    }
  }
  return names;
}

void node_core::lose(const node_id& who) {
  listener_.on_lost(who);
  services_.lost(who);
}

std::string node_core::name_of(const node_id& who) const {
  if (who == self().id) return self().name;
  const auto* const m = swim_.find(who);
  return m == nullptr ? who.text() : m->record.name;
}

void node_core::check_joined(time_point now) {
  const bool had_joined = has_joined();
  join_rule_.update(swim_, exchange_, refusing_, now);
  services_.set_joined(has_joined());
  if (has_joined() && !had_joined) send_member_list(now, others());
}

void node_core::send_member_list(time_point now, std::span<const node_id> to) {
  (void)exchange_.send(to, join_rule_.own_list(swim_), cluster::priority::control, now);
}

// -- links ----------------------------------------------------------------------------------------

void node_core::receive_batch(time_point now, const node_id& from, const node_id& to,
                              std::string_view batch) {
  if (to != self().id) return;  // for an earlier boot
  const error_code failed = exchange_.receive(from, batch, now);
  if (failed == cluster::errc::unknown_peer) return;
  if (refusing_.erase(from) != 0) update_ended(from);
  const auto* const m = failed ? swim_.find(from) : nullptr;
  if (m != nullptr) transport_.close_link(m->record, failed);
}

void node_core::link_opened(time_point now, const address& at) {
  if (const auto* m = living_at(at)) exchange_.connection_opened(m->record.id, now);
}

void node_core::link_alive(time_point now, const address& at) {
  if (const auto* m = living_at(at)) execute(now, swim_.link_heard(now, m->record.id));
}

void node_core::link_transferred(time_point now, const address& at, bool incoming, bool outgoing) {
  const auto* const m = living_at(at);
  if (m == nullptr) return;
  exchange_.transferred(m->record.id, incoming, outgoing, now);
  if (outgoing) services_.delivered_to(m->record.id);
}

void node_core::link_broken(time_point now, const address& at) {
  const auto* m = living_at(at);
  if (m == nullptr) return;
  const node_id id = m->record.id;
  execute(now, swim_.link_broken(now, id));
  exchange_.connection_lost(id, now);
  gaps_.report_skipped(now, id);
  execute(now, directory_.link_lost(now, id));
}

void node_core::link_refused(time_point now, const address& at) {
  execute(now, swim_.connection_refused(now, at));
  const auto* const m = swim_.holder(at);
  if (m == nullptr) return;
  if (!m->is_live() && !exchange_.is_held(m->record.id)) return;
  refusing_.insert(m->record.id);
  update_ended(m->record.id);
}

void node_core::on_link(time_point now, const cluster::link_notice& n) {
  const auto* const m = swim_.find(n.peer);
  const bool lives = m != nullptr && m->is_live();
  switch (n.what) {
    case link_event::timed_out:
      if (!lives) break;
      transport_.close_link(m->record, {});
      break;
    case link_event::missing:
      if (lives && !only_emits(m->record)) metadata_changed_ |= unlinked_.insert(n.peer).second;
      break;
    case link_event::restored: metadata_changed_ |= unlinked_.erase(n.peer) != 0; break;
    case link_event::hold_ended:
      if (m != nullptr) gaps_.abandoned_by(now, m->record);
      if (lives) break;
      taken_over_.erase(n.peer);
      refusing_.erase(n.peer);
      services_.merged();  // It may have served behind a partition, and ended there.
      break;
    case link_event::discarded: gaps_.discarded(n.peer); [[fallthrough]];
    case link_event::reset:
    case link_event::missed:
      if (exchange_.is_up(n.peer)) restart_protocols(now, n);
      break;
    case link_event::dropped:
    case link_event::gap: break;
  }
  listener_.on_link(n);
}

/// Messages to or from a member are lost, so everything that runs over its link begins anew.
void node_core::restart_protocols(time_point now, const cluster::link_notice& n) {
  gaps_.report_skipped(now, n.peer);
  if (n.what == link_event::missed) {
    execute(now, directory_.frames_lost(now, n.peer));
    services_.merged();  // The member may have taken this node for down.
  } else {
    execute(now, directory_.link_lost(now, n.peer));
    send_member_list(now, {&n.peer, 1});
  }
  lose(n.peer);
}

void node_core::update_unsent(time_point now) {
  if (now < unsent_check_at_) return;
  unsent_check_at_ = now + scan_interval;
  const auto unsent = exchange_.unreached(unsent_named_max / 2);
  metadata_changed_ |= std::exchange(unsent_, unsent) != unsent;
}

void node_core::publish_metadata(time_point now) {
  const std::uint64_t before = self().incarnation;
  const auto orders = swim_.set_metadata(now, metadata_of(version_, unlinked_.size(), unsent_));
  own_updates_ += self().incarnation - before;
  metadata_known_at_ = now + gossip_takes_;
  execute(now, orders);
}

const membership::member* node_core::yields() const {
  for (const node_id& id : unlinked_) {
    const auto* const m = swim_.find(id);
    const bool is_unreachable = exchange_.state_of(id) == cluster::link_state::unreachable;
    if (m != nullptr && is_unreachable && yields_to(self(), m->record)) return m;
  }
  return nullptr;
}

// -- this node's rooms ----------------------------------------------------------------------------

void node_core::change_interest(time_point now, const directory::room_key& room,
                                directory::joiner who, bool joined) {
  interest_changed_ = true;
  execute(now, joined ? directory_.join(now, room, who) : directory_.leave(now, room, who));
}

void node_core::publish_interest(time_point now) {
  constexpr milliseconds interval{10};
  constexpr int publications_max = 10;
  if (!interest_changed_ || now < exchange_.next_round()) return;
  if (now >= publishing_since_ + interval) {
    publishing_since_ = now;
    publications_since_ = 0;
  }
  // Beyond the limit, the directory's timer publishes the changes.
  if (++publications_since_ <= publications_max) flush_interest(now);
}

void node_core::flush_interest(time_point now) {
  if (std::exchange(interest_changed_, false)) execute(now, directory_.flush(now));
}

void node_core::when_published(time_point now, cluster::requester<std::vector<std::string>> by) {
  confirmations_.add(now, std::move(by));
  exchange_.set_waiting(confirmations_.size(), now);
}

void node_core::ask_for_confirmations(time_point now) {
  if (!confirmations_.has_unasked() || now < exchange_.next_round()) return;
  interest_changed_ = false;
  execute(now, directory_.flush(now, true));
  confirmations_.set_asked(directory_.last_join());
}

void node_core::finish_publications(time_point now) {
  confirmations_.finish(now, [this](std::uint64_t head, bool is_late) {
    const auto is_awaited = [&](const membership::member* m) {
      return !directory_.has(m->record.id, head) && !exchange_.is_held(m->record.id);
    };
    std::optional<interest_confirmations::names> names;
    if (!is_late && std::ranges::any_of(swim_.live(), is_awaited)) return names;
    names = missing();
    for (const auto* m : swim_.live()) {
      if (is_awaited(m)) names->push_back(m->record.name);
    }
    return names;
  });
}

// -- messages to members --------------------------------------------------------------------------

std::vector<node_id> node_core::others() const {
  std::vector<node_id> ids;
  for (const auto* m : swim_.live()) ids.push_back(m->record.id);
  return ids;
}

std::vector<node_id> node_core::interested(time_point now,
                                           std::span<const directory::room_key> rooms) {
  flush_interest(now);
  if (!filters_by_room_ || rooms.empty()) return others();
  std::vector<node_id> ids;
  directory_.targets(rooms, ids);
  return ids;
}

// A member that has confirmed the join has told its own earlier joins before, and asks this node in
// its later requests. Any other member may have joined and asked meanwhile. A join that takes
// longer is a fault, and its member must not hold up requests.
std::vector<node_id> node_core::to_ask(time_point now, std::span<const directory::room_key> rooms,
                                       bool follows_join) {
  const auto is_emitter = [this](const node_id& id) {
    const auto* const peer = swim_.find(id);
    return peer != nullptr && only_emits(peer->record);
  };
  std::vector<node_id> ids = interested(now, rooms);
  std::erase_if(ids, is_emitter);
  const std::uint64_t join = follows_join
                                 ? directory_.last_join()
                                 : directory_.last_join(rooms, now - timeouts::late_join());
  if (join == 0) return ids;
  const std::vector<node_id> silent = exchange_.silent_since(now - silent_after_);
  for (const node_id& id : others()) {
    if (!directory_.has(id, join) && !is_emitter(id) &&
        std::ranges::count(ids, id) + std::ranges::count(silent, id) == 0)
      ids.push_back(id);
  }
  return ids;
}

error_code node_core::send(time_point now, std::span<const node_id> to, const cluster::message& m,
                           cluster::priority how) {
  error_code unsent;
  for (const auto& [id, why] : exchange_.send(to, m, how, now)) {
    if (why != cluster::errc::too_large && why != cluster::errc::malformed) continue;
    unsent = why;
    // The requester of a response gets a refusal instead.
    if (how == cluster::priority::optional || refusal_of(m, {})) continue;
    (void)exchange_.send(id, cluster::gap_marker{}, cluster::priority::control, now);
  }
  return unsent;
}

result<std::vector<node_id>> node_core::publish(time_point now,
                                                std::span<const directory::room_key> rooms,
                                                cluster::message& m, cluster::priority how,
                                                std::span<const std::uint64_t> removed) {
  std::vector<node_id> to = interested(now, rooms);
  if (how != cluster::priority::optional && retention_of(m) == cluster::retention::held) {
    if (now >= silent_check_at_) {
      silent_check_at_ = now + scan_interval;
      silent_ = exchange_.silent_since(now - silent_after_);
    }
    for (const node_id& id : silent_) {
      if (exchange_.is_up(id) && std::ranges::count(to, id) == 0) to.push_back(id);
    }
    const bool is_filtered = to.size() < swim_.live().size();
    to.insert(to.end(), exchange_.absent().begin(), exchange_.absent().end());
    gaps_.published(now);
    gaps_.count(m, is_filtered, removed);
    if (is_filtered) gaps_.filtered(now, rooms, to);
  }
  if (const error_code unsent = send(now, to, m, how)) return unsent;
  return to;
}

void node_core::decline(time_point now, const cluster::receipt& of, const cluster::message& what) {
  if (const auto no = denial_of(what)) send(now, {&of.from, 1}, *no, cluster::priority::control);
  exchange_.consumed(of.from, of.place, now);
}

void node_core::abandon(const void* owner) {
  exchange_.abandon(owner);
  confirmations_.abandon(owner);
}

// -- turns ----------------------------------------------------------------------------------------

void node_core::execute(time_point now, const directory::actions& orders) {
  directory_wake_ = orders.wake;
  exchange_.set_directory_head(directory_.head());
  for (const directory::send& s : orders.sends) {
    // A frame without a deadline has no time either, or the peer would take its wait for a fault.
    const time_point issued_at = s.deadline == time_point::max() ? time_point{} : now;
    const cluster::layer_message frame{cluster::layer::directory, s.frame, issued_at};
    // It fails only for a node that is no member, or that can read nothing of this one.
    (void)exchange_.send_by(s.to, frame, s.deadline, now);
  }
  listener_.on_directory(orders);
}

void node_core::notice_pause(time_point now) {
  const time_point deadline = swim_.pause_deadline();
  if (now > deadline && std::exchange(noticed_pause_, deadline) != deadline) services_.paused();
}

void node_core::tick(time_point now, std::uint64_t wall_microseconds, bool datagrams_read) {
  notice_pause(now);
  if (now >= swim_wake_ && datagrams_read) execute(now, swim_.tick(now, wall_microseconds));
  say_goodbye_if_due(now);
  if (now >= directory_wake_) execute(now, directory_.tick(now));
  if (now >= reconcile_at_) {
    reconcile_at_ = now + reconcile_interval;
    std::vector<directory::member> living;
    for (const auto* m : swim_.live()) living.push_back(directory_member(m->record));
    execute(now, directory_.reconcile(now, living));
  }
}

// What arrives may make the services send, and what the links confirm lets them send more.
void node_core::settle(time_point now) {
  notice_pause(now);
  update_unsent(now);
  ask_for_confirmations(now);
  do {
    settle_exchange(now);
    check_joined(now);
    services_.settle(now);
  } while (exchange_.wake() <= now);
  finish_publications(now);
}

void node_core::settle_exchange(time_point now) {
  while (exchange_.wake() <= now) {
    auto orders = exchange_.take(now);
    for (const cluster::link_notice& n : orders.notices) on_link(now, n);
    if (orders.has_missed_removals) services_.missed_removals();
    deliver_all(now, orders.deliveries);
    for (auto& one : orders.requests) one.call_requester();
    for (auto& one : orders.acks) one.call_requester();
    for (const auto& b : orders.batches) {
      if (const auto* m = swim_.find(b.to)) transport_.transmit(m->record, b.parts);
    }
  }
  report_gaps();
  if (std::exchange(metadata_changed_, false)) publish_metadata(now);
}

void node_core::report_gaps() {
  for (const cluster::link_notice& n : gaps_.take()) listener_.on_link(n);
}

void node_core::deliver_all(time_point now, std::span<cluster::arrived_message> all) {
  while (!all.empty()) {
    const std::span events = all.first(leading_events(all));
    if (events.empty()) {
      deliver(now, std::move(all.front()));
    } else {
      const cluster::arrived_message& last = events.back();
      if (last.head != 0) execute(now, directory_.depends(now, last.from, last.head));
      report_gaps();  // A gap comes before the events that follow it.
      listener_.on_events(events);
    }
    all = all.subspan(std::max<std::size_t>(events.size(), 1));
  }
}

void node_core::deliver(time_point now, cluster::exchange_effects::delivery d) {
  const auto* const frame = std::get_if<cluster::layer_message>(&d.what);
  if (frame != nullptr && frame->whose == cluster::layer::directory) {
    gaps_.heard_interest(now, d.from, frame->issued_at);
    execute(now, directory_.receive(now, d.from, frame->payload.view()));
    return exchange_.consumed(d.from, d.place, now);
  }
  if (d.head != 0) execute(now, directory_.depends(now, d.from, d.head));
  if (auto* const list = std::get_if<cluster::member_list>(&d.what)) {
    join_rule_.hear(d.from, std::move(*list));
    gaps_.linked(d.from);
  } else if (!gaps_.receive(now, d.from, d.what) && !services_.receive(d.from, d.what, now)) {
    report_gaps();  // A gap comes before the events that follow it.
    return listener_.on_message(std::move(d));
  }
  exchange_.consumed(d.from, d.place, now);
}

time_point node_core::wake() const {
  return std::min({swim_wake_, directory_wake_, exchange_.wake(), leave_at_, reconcile_at_,
                   join_rule_.wake(), services_.wake(),
                   confirmations_.wake(exchange_.next_round())});
}

}  // namespace gossamer::node
