#include "runtime/cluster/exchange.hpp"

#include "runtime/cluster/message_routing.hpp"

#include <algorithm>
#include <array>
#include <tuple>
#include <type_traits>
#include <utility>

namespace gossamer::cluster {

namespace {

/// The records of one message, encoded once for each requested version.
class encoded_once {
 public:
  explicit encoded_once(const message& content) : message_(content) {}
  const result<bytes>& as(std::uint8_t version) {
    auto& record = records_[version];
    if (!record) record.emplace(encode(message_, version));
    return *record;
  }

 private:
  const message& message_;
  std::array<std::optional<result<bytes>>, version_max + 1> records_;
};

}  // namespace

// -- members --------------------------------------------------------------------------------------

exchange::peer* exchange::living(const node_id& id) {
  const auto entry = peers_.find(id);
  return entry == peers_.end() || !entry->second.link.is_up() ? nullptr : &entry->second;
}

const exchange::peer* exchange::living(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() || !entry->second.link.is_up() ? nullptr : &entry->second;
}

void exchange::member_up(const member& identity, time_point now, bool was_apart) {
  if (living(identity.id) != nullptr) return;
  auto entry = peers_.find(identity.id);
  if (entry == peers_.end()) {
    outgoing_link sending_end(settings_.link, settings_.versions.newest, ++last_session_);
    sending_end.set_missed_removal(last_removal_);
    entry = peers_
                .emplace(identity.id,
                         peer{identity, std::move(sending_end), incoming_link(settings_.link)})
                .first;
    entry->second.was_apart = was_apart;
  }
  peer& peer_state = entry->second;
  absent_.erase(identity.id);
  if (peer_state.link.member_up(settings_.link, now)) {
    peer_state.outgoing.set_missed_removal(last_removal_);
    repeat_removals(peer_state, now);
  }
  ++living_count_;
  touch(peer_state);
}

error_code exchange::meet(peer& peer_state, std::string_view hello_bytes) {
  const auto greeting = decode_hello(hello_bytes);
  if (!greeting) return greeting.error();
  const bool is_first = peer_state.link.meet(*greeting);
  const auto version = common_version(settings_.versions, greeting->versions);
  if (!version) return errc::no_common_version;
  peer_state.outgoing.open(*version, greeting->window_bytes);
  if (!is_first || *version >= version_holding) return {};
  if (peer_state.was_apart && greeting->was_apart)
    report_gap(peer_state, gap_cause::partition, true);
  if (peer_state.outgoing.was_reset()) discard(peer_state, gap_cause::partition);
  return {};
}

std::string exchange::reason(const node_id& id, error_code error) const {
  const auto entry = peers_.find(id);
  if (error != errc::no_common_version || entry == peers_.end() ||
      !entry->second.link.peer_hello()) {
    return error.message();
  }
  const auto range = [](const known_versions& versions) {
    return std::to_string(versions.oldest) + " to " + std::to_string(versions.newest);
  };
  return "no common version: this node knows " + range(settings_.versions) + ", and " +
         entry->second.identity.name + " knows " + range(entry->second.link.peer_hello()->versions);
}

void exchange::member_down(const node_id& peer_id, time_point since) {
  peer* const peer_state = living(peer_id);
  if (peer_state == nullptr) return;
  reset(*peer_state, gap_cause::partition);
  peer_state->outgoing.connection_lost();
  peer_state->link.member_down();
  --living_count_;
  begin_hold(*peer_state, since);
  absent_.insert(peer_id);
  touch(*peer_state);
  forget_surplus();
}

void exchange::member_gone(const node_id& peer_id) {
  const auto entry = peers_.find(peer_id);
  if (entry == peers_.end()) return;
  discard(entry->second, gap_cause::partition);
  set_ended(peer_id, true);
  index(entry->second, time_point::max(), 0, 0);
  absent_.erase(peer_id);
  if (entry->second.link.is_up()) --living_count_;
  peers_.erase(entry);
}

void exchange::set_ended(const node_id& peer_id, bool has_ended) {
  const auto entry = peers_.find(peer_id);
  if (entry == peers_.end() || !entry->second.link.set_ended(has_ended)) return;
  requests_.member_gone(peer_id);
  acks_.member_gone(peer_id);
}

void exchange::renewed(time_point now) {
  head_ = 0;
  for (auto& [id, peer_state] : peers_) {
    discard(peer_state, gap_cause::partition);
    connection_lost(id, now);
  }
}

void exchange::forget_surplus() {
  std::size_t down_count = 0;
  const peer* oldest = nullptr;
  for (const auto& [id, peer_state] : peers_) {
    if (peer_state.link.is_up()) continue;
    ++down_count;
    if (oldest == nullptr || peer_state.link.hold_until() < oldest->link.hold_until())
      oldest = &peer_state;
  }
  if (down_count > remembered_max) member_gone(node_id(oldest->identity.id));
}

bool exchange::is_up(const node_id& peer_id) const {
  return living(peer_id) != nullptr;
}

bool exchange::is_held(const node_id& peer_id) const {
  const auto entry = peers_.find(peer_id);
  return entry != peers_.end() && entry->second.link.is_held();
}

std::vector<node_id> exchange::unreached(std::size_t count_wanted) const {
  std::vector<node_id> ids;
  std::set<std::pair<time_point, node_id>, std::greater<>> given_up;
  for (const auto& [id, peer_state] : peers_) {
    if (!peer_state.link.hold_until() ||
        peer_state.outgoing.acknowledged() >= peer_state.outgoing.owed_end())
      continue;
    if (peer_state.link.is_given_up()) {
      given_up.emplace(*peer_state.link.hold_until(), id);
    } else {
      ids.push_back(id);
    }
  }
  for (const auto& [until, id] : given_up) {
    if (ids.size() < count_wanted) ids.push_back(id);
  }
  std::ranges::sort(ids);
  return ids;
}

const hello* exchange::hello_of(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() || !entry->second.link.peer_hello()
             ? nullptr
             : &*entry->second.link.peer_hello();
}

time_point exchange::to_local(const node_id& id, time_point remote, time_point now) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? time_point{} : entry->second.remote_clock.to_local(remote, now);
}

std::vector<node_id> exchange::silent_since(time_point since) const {
  std::vector<node_id> ids;
  for (const auto& [id, peer_state] : peers_) {
    if (peer_state.link.is_up() && peer_state.heard_at < since) ids.push_back(id);
  }
  return ids;
}

std::size_t exchange::queued_bytes(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? 0 : entry->second.outgoing.queued_bytes();
}

const outgoing_link* exchange::outgoing(const node_id& id) const {
  const peer* const peer_state = living(id);
  return peer_state == nullptr ? nullptr : &peer_state->outgoing;
}

std::optional<link_state> exchange::state_of(const node_id& id) const {
  const peer* const peer_state = living(id);
  return peer_state == nullptr ? std::nullopt : peer_state->link.state();
}

const outgoing_counters* exchange::sent_to(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? nullptr : &entry->second.outgoing.counters();
}

std::uint64_t exchange::missed_removal(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? 0 : entry->second.missed_removal;
}

const incoming_link* exchange::incoming(const node_id& peer) const {
  const auto entry = peers_.find(peer);
  return entry == peers_.end() ? nullptr : &entry->second.incoming;
}

// -- connections ----------------------------------------------------------------------------------

void exchange::connection_opened(const node_id& id, time_point now) {
  peer* const peer_state = living(id);
  if (peer_state == nullptr) return;
  touch(*peer_state);
  peer_state->link.connection_opened(now);
  peer_state->outgoing.ask_for_credit();
}

void exchange::connection_lost(const node_id& id, time_point now) {
  peer* const peer_state = living(id);
  if (peer_state == nullptr) return;
  touch(*peer_state);
  peer_state->link.health().lost(now);
  peer_state->outgoing.connection_lost();
}

void exchange::transferred(const node_id& id, bool incoming, bool outgoing, time_point now) {
  peer* const peer_state = living(id);
  if (peer_state == nullptr) return;
  touch(*peer_state);
  if (incoming) peer_state->link.health().heard(now);
  if (outgoing) peer_state->outgoing.progressed(now);
}

// -- to others ------------------------------------------------------------------------------------

error_code exchange::send(const node_id& target, const message& content, priority urgency,
                          time_point now) {
  const auto failures = send(std::span(&target, 1), content, urgency, now);
  return failures.empty() ? error_code() : failures.front().second;
}

std::vector<std::pair<node_id, error_code>> exchange::send(std::span<const node_id> targets,
                                                           const message& content, priority urgency,
                                                           time_point now) {
  std::vector<std::pair<node_id, error_code>> failures;
  encoded_once records(content);
  const retention kind =
      urgency == priority::optional ? retention::transient : retention_of(content);
  const std::uint64_t removal = removal_serial_of(content);
  if (removal > last_removal_ && !peers_.empty()) {
    if (const auto& record = records.as(version_max)) removals_.add(removal, *record);
  }
  last_removal_ = std::max(last_removal_, removal);
  for (const node_id& id : targets) {
    const auto entry = peers_.find(id);
    if (entry == peers_.end() || (!entry->second.link.is_up() && kind == retention::transient)) {
      failures.emplace_back(id, errc::unknown_peer);
      continue;
    }
    peer& peer_state = entry->second;
    const auto& record = records.as(peer_state.outgoing.version());
    const error_code error = !peer_state.link.can_read(settings_.versions) ? errc::no_common_version
                             : !record                                     ? record.error()
                                       : push(peer_state, *record, urgency, kind, removal, now);
    if (error) failures.emplace_back(id, error);
  }
  return failures;
}

error_code exchange::send_by(const node_id& target, const message& content, time_point deadline,
                             time_point now) {
  const error_code error = send(target, content, priority::deferred, now);
  if (!error) peers_.at(target).outgoing.send_by(deadline);
  return error;
}

void exchange::ask_for_credit() {
  for (auto& [id, peer_state] : peers_) {
    peer_state.outgoing.ask_for_credit();
    touch(peer_state);
  }
}

error_code exchange::push(peer& peer_state, const bytes& record, priority urgency, retention kind,
                          std::uint64_t removal, time_point now) {
  touch(peer_state);
  // A member that is down drops messages for actors when it returns, so one is enough for its gap.
  const bool is_dropped = !peer_state.link.is_up() && kind == retention::actor;
  if (is_dropped && peer_state.outgoing.has_unsent_for_actor()) return {};
  const error_code error = peer_state.outgoing.push(record, head_, urgency, now, kind, removal);
  if (is_dropped) peer_state.outgoing.reset();
  // An older release cannot tell a late command from a new one.
  if (!peer_state.link.is_up() &&
      (peer_state.link.is_given_up() || peer_state.outgoing.version() < version_holding))
    discard(peer_state, gap_cause::partition);
  return error;
}

std::vector<member> exchange::members_to_ask(std::span<const node_id> ids) const {
  std::vector<member> members;
  for (const node_id& id : ids) {
    const auto entry = peers_.find(id);
    members.push_back(entry == peers_.end() ? member{id, {}} : entry->second.identity);
  }
  for (const node_id& id : absent_) {
    if (is_held(id)) members.push_back(peers_.at(id).identity);
  }
  return members;
}

/// Call it when `waiting` has the request, so that this can end the wait for a member.
template <class Table>
void exchange::send_request(Table& waiting, request_id id, std::span<const member> members,
                            const message& content, priority urgency, time_point now) {
  std::vector<node_id> targets;
  for (const member& target : members) {
    const auto entry = peers_.find(target.id);
    if (entry == peers_.end() || entry->second.link.has_ended() ||
        entry->second.link.is_given_up()) {
      waiting.member_gone(target.id, id);
    } else if (is_held(target.id)) {
      (void)waiting.refuse(id, target.id);
    } else {
      targets.push_back(target.id);
    }
  }
  for (const auto& [peer_id, error] : send(targets, content, urgency, now))
    (void)waiting.refuse(id, peer_id);
}

result<request_id> exchange::request(std::span<const node_id> targets, message query,
                                     duration timeout, time_point now,
                                     requester<request_outcome> caller) {
  const request_id id = next_request();
  std::visit(
      [&](auto& body) {
        if constexpr (requires { body.request; }) body.request = id;
      },
      query);
  const auto members = members_to_ask(targets);
  if (const auto error = requests_.start(id, members, timeout, now, std::move(caller))) {
    return error;
  }
  send_request(requests_, id, members, query, priority::control, now);
  return id;
}

result<request_id> exchange::request_acks(std::span<const node_id> targets, broadcast_ack event,
                                          time_point now, requester<ack_outcome> caller) {
  const request_id id = event.request = next_request();
  const auto members = members_to_ask(targets);
  if (const auto error = acks_.start(id, members, event.timeout, now, std::move(caller))) {
    return error;
  }
  send_request(acks_, id, members, message(std::move(event)), priority::data, now);
  return id;
}

void exchange::abandon(const void* owner) {
  requests_.abandon(owner);
  acks_.abandon(owner);
}

// -- from others ----------------------------------------------------------------------------------

error_code exchange::receive(const node_id& sender, std::string_view batch_bytes, time_point now) {
  peer* const peer_state = living(sender);
  if (peer_state == nullptr) {
    ++counters_.from_strangers;
    return errc::unknown_peer;
  }
  touch(*peer_state);
  peer_state->link.health().heard(now);
  peer_state->heard_at = now;
  error_code error;
  if (is_hello(batch_bytes)) {
    error = meet(*peer_state, batch_bytes);
  } else if (auto decoded = decode(batch_bytes); !decoded) {
    error = decoded.error();
  } else if (!settings_.versions.has(decoded->head.version)) {
    error = errc::wrong_version;
  } else {
    error = take_batch(*peer_state, std::move(*decoded), now);
  }
  if (error) ++counters_.refused_batches;
  return error;
}

error_code exchange::take_batch(peer& peer_state, batch decoded, time_point now) {
  const std::uint64_t session_before = peer_state.incoming.session();
  const bool peer_holds = decoded.head.version >= version_holding;
  std::optional<gap_cause> lost;
  // An earlier version does not say what it has discarded.
  retention worst = peer_holds ? retention::transient : retention::held;
  for (const message& content : decoded.of_the_link) {
    if (const auto* granted = std::get_if<credit>(&content)) {
      const std::uint64_t dropped = peer_state.outgoing.granted(*granted, now);
      if (dropped != 0)
        effects_.notices.push_back({peer_state.identity.id, link_event::dropped, dropped});
    } else if (const auto* received = std::get_if<heartbeat>(&content)) {
      if (peer_holds) peer_state.remote_clock.sample(received->sent_at, now);
      if (received->missed_removal > peer_state.missed_removal) {
        peer_state.missed_removal = received->missed_removal;
        effects_.has_missed_removals = true;
      }
      const auto losses = peer_state.incoming.heard(*received);
      if (losses.lost != 0 || losses.is_reset) lost = received->cause;
      worst = std::max(worst, losses.worst);
    }
  }
  // A sender of an earlier version begins a session with each connection, a later one only if it
  // has forgotten this node.
  const auto default_cause =
      decoded.head.version < version_resuming ? gap_cause::reset : gap_cause::partition;
  auto arrived = peer_state.incoming.accept(std::move(decoded), now);
  const bool restarted = session_before != 0 && peer_state.incoming.session() != session_before;
  if (lost || restarted || (arrived && arrived->lost != 0)) {
    report_missed(peer_state, lost.value_or(default_cause), restarted ? retention::held : worst);
  }
  if (!arrived) return arrived.error();
  if (peer_state.outgoing.is_working() && peer_state.link.works())
    effects_.notices.push_back({peer_state.identity.id, link_event::restored});
  if (effects_.deliveries.empty()) effects_.deliveries.reserve(arrived->messages.size());
  for (numbered_message& numbered : arrived->messages) dispatch(peer_state, numbered, now);
  return {};
}

void exchange::dispatch(peer& peer_state, numbered_message& numbered, time_point now) {
  const message_place place{peer_state.incoming.session(), numbered.sequence};
  if (peer_state.incoming.is_stale(numbered.sequence)) {
    const retention kind = retention_of(numbered.content);
    if (kind == retention::actor) report_gap(peer_state, gap_cause::partition, false);
    if (kind != retention::held) return peer_state.incoming.consumed(place, now);
  }
  // After an overflow, the peer repeats the removals that this node had not confirmed.
  if (const std::uint64_t serial = removal_serial_of(numbered.content)) {
    if (serial <= peer_state.last_removal) return peer_state.incoming.consumed(place, now);
    peer_state.last_removal = serial;
  }
  if (time_point* const issued_at = issue_time_of(numbered.content))
    *issued_at = peer_state.remote_clock.to_local(*issued_at, now);
  if (auto* const skipped = std::get_if<rooms_skipped>(&numbered.content)) {
    for (auto& room : skipped->rooms)
      room.issued_at = peer_state.remote_clock.to_local(room.issued_at, now);
  }
  if (std::holds_alternative<barrier_request>(numbered.content)) pacer_.note_move(now);
  // Answers are consumed here. All other messages go to the owner, which reports when it has
  // consumed them.
  if (take_answer(peer_state.identity.id, numbered.content, numbered.size_bytes)) {
    peer_state.incoming.consumed(place, now);
  } else {
    effects_.deliveries.push_back({peer_state.identity.id, place, std::move(numbered.content),
                                   numbered.head, numbered.size_bytes});
  }
}

bool exchange::take_answer(const node_id& sender, message& content, std::size_t size_bytes) {
  if (auto* sockets = std::get_if<sockets_found>(&content)) {
    const auto [id, part, last] = std::tuple(sockets->request, sockets->part, sockets->last);
    requests_.answer(id, sender, part, last, std::move(content), size_bytes);
  } else if (auto* rooms = std::get_if<rooms_found>(&content)) {
    const auto [id, part, last] = std::tuple(rooms->request, rooms->part, rooms->last);
    requests_.answer(id, sender, part, last, std::move(content), size_bytes);
  } else if (auto* answered = std::get_if<server_answer>(&content)) {
    const request_id id = answered->request;
    requests_.answer(id, sender, 0, true, std::move(content), size_bytes);
  } else if (auto* counted = std::get_if<socket_count>(&content)) {
    const request_id id = counted->request;
    requests_.answer(id, sender, 0, true, std::move(content), size_bytes);
  } else if (const auto* refusal = std::get_if<request_refusal>(&content)) {
    if (!requests_.refuse(refusal->request, sender)) (void)acks_.refuse(refusal->request, sender);
  } else if (const auto* expected = std::get_if<ack_expect>(&content)) {
    acks_.expect(*expected, sender);
  } else if (auto* acked = std::get_if<ack_answer>(&content)) {
    acks_.answer(std::move(*acked), sender);
  } else if (const auto* left = std::get_if<ack_left>(&content)) {
    acks_.left(*left, sender);
  } else {
    return false;
  }
  return true;
}

lane_set exchange::assign(const node_id& sender, const message_place& place, lane_set lanes,
                          priority urgency, time_point now, std::size_t count) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return lanes;
  touch(entry->second);
  return entry->second.incoming.assign(place, lanes, urgency, now, count);
}

void exchange::consumed(const node_id& sender, const message_place& place, time_point now,
                        lane_set lanes) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return;
  touch(entry->second);
  entry->second.incoming.consumed(place, now, lanes);
}

void exchange::consumed_through(const node_id& sender, const message_place& place, lane_index lane,
                                time_point now) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return;
  touch(entry->second);
  entry->second.incoming.consumed_through(place, lane, now);
}

// -- holds and gaps -------------------------------------------------------------------------------

void exchange::begin_hold(peer& peer_state, time_point since) {
  peer_state.link.begin_hold(settings_.link, since);
  requests_.member_silent(peer_state.identity.id);
  acks_.member_silent(peer_state.identity.id);
}

void exchange::end_hold(peer& peer_state, gap_cause cause) {
  peer_state.owed_removal = peer_state.outgoing.first_removal().value_or(last_removal_ + 1);
  discard(peer_state, cause);
  effects_.notices.push_back({peer_state.identity.id, link_event::hold_ended});
}

/// An older release cannot tell a late command from a new one.
void exchange::repeat_removals(peer& peer_state, time_point now) {
  if (peer_state.outgoing.version() < version_holding) return;
  for (const message& removal : removals_.from(peer_state.owed_removal)) {
    if (const auto record = encode(removal, peer_state.outgoing.version()))
      (void)peer_state.outgoing.push(*record, 0, priority::control, now, retention::held,
                                     removal_serial_of(removal));
  }
}

/// An older release knows no other reset than the loss of all messages.
void exchange::reset(peer& peer_state, gap_cause cause) {
  if (peer_state.outgoing.version() < version_holding) return discard(peer_state, cause);
  peer_state.outgoing.reset();
  effects_.notices.push_back({peer_state.identity.id, link_event::reset, 0, cause});
}

void exchange::discard(peer& peer_state, gap_cause cause) {
  peer_state.outgoing.set_missed_removal(last_removal_);
  effects_.notices.push_back(
      {peer_state.identity.id, link_event::discarded, peer_state.outgoing.discard(cause), cause});
}

void exchange::report_missed(peer& peer_state, gap_cause cause, retention worst) {
  effects_.notices.push_back({peer_state.identity.id, link_event::missed, 0, cause});
  if (worst != retention::transient) report_gap(peer_state, cause, worst == retention::held);
}

void exchange::report_gap(const peer& peer_state, gap_cause cause, bool affects_clients) {
  const link_notice gap{peer_state.identity.id, link_event::gap, 0, cause, affects_clients};
  if (effects_.notices.empty() || effects_.notices.back() != gap) effects_.notices.push_back(gap);
}

bool exchange::overflows(const peer& peer_state, time_point now) const {
  if (peer_state.link.is_up() ? peer_state.outgoing.overflows(now) : peer_state.outgoing.is_full())
    return true;
  const std::size_t bytes_max = settings_.link.all_links_bytes_max;
  return held_bytes_ > bytes_max && peer_state.held_bytes > bytes_max / peers_.size() &&
         peer_state.outgoing.is_stalled(now);
}

void exchange::check_link(peer& peer_state, time_point now) {
  if (peer_state.link.health().times_out(now))
    effects_.notices.push_back({peer_state.identity.id, link_event::timed_out});
  if (overflows(peer_state, now)) discard(peer_state, gap_cause::overflow);
  if (peer_state.link.hold_expires(settings_.link, now)) {
    end_hold(peer_state, gap_cause::unreachable);
    repeat_removals(peer_state, now);
  }
  if (!peer_state.link.health().worsens(now)) return;
  if (peer_state.link.state() == link_state::unreachable)
    return reset(peer_state, gap_cause::unreachable);
  begin_hold(peer_state, now);
  effects_.notices.push_back({peer_state.identity.id, link_event::missing});
}

/// The queue of a member that is down slows no source.
void exchange::serve_absent(peer& peer_state, time_point now) {
  if (overflows(peer_state, now)) discard(peer_state, gap_cause::overflow);
  if (peer_state.link.hold_expires(settings_.link, now)) end_hold(peer_state, gap_cause::partition);
  if (peer_state.link.is_given_up() && peer_state.outgoing.has_lost_held())
    absent_.erase(peer_state.identity.id);
  time_point due = peer_state.link.wake();
  // The limit of all links applies from the moment when this one counts as stalled.
  if (!peer_state.outgoing.is_stalled(now))
    due = std::min(due, peer_state.outgoing.progress_deadline(now));
  index(peer_state, due, peer_state.outgoing.queued_bytes(), 0);
}

// -- turns ----------------------------------------------------------------------------------------

/// Everything that changes a peer calls this, or `index`.
void exchange::touch(peer& peer_state) {
  if (!std::exchange(peer_state.touched, true)) touched_.push_back(peer_state.identity.id);
}

void exchange::index(peer& peer_state, time_point due, std::size_t held_bytes,
                     std::size_t pressure) {
  if (due != peer_state.due) {
    dues_.erase({peer_state.due, peer_state.identity.id});
    if (due != time_point::max()) dues_.emplace(due, peer_state.identity.id);
    peer_state.due = due;
  }
  held_bytes_ = held_bytes_ - peer_state.held_bytes + held_bytes;
  peer_state.held_bytes = held_bytes;
  if (pressure == 0) {
    pressures_.erase(peer_state.identity.id);
  } else {
    pressures_[peer_state.identity.id] = pressure;
  }
}

std::size_t exchange::pressure() const {
  std::size_t highest = 0;
  for (const auto& [id, peer_pressure] : pressures_) highest = std::max(highest, peer_pressure);
  return highest;
}

void exchange::greet(peer& peer_state, time_point now) {
  if (!peer_state.link.greets(settings_.link, now)) return;
  const bool needs_hello = !peer_state.link.peer_hello().has_value();
  effects_.batches.push_back({peer_state.identity.id,
                              {encode_hello({settings_.versions, settings_.link.window_bytes,
                                             needs_hello, peer_state.was_apart})}});
}

void exchange::serve(peer& peer_state, time_point now) {
  peer_state.touched = false;
  if (!peer_state.link.is_up()) return serve_absent(peer_state, now);
  greet(peer_state, now);
  if (const auto due = peer_state.incoming.due(now)) peer_state.outgoing.attach(*due);
  peer_state.incoming.handed_over();
  check_link(peer_state, now);
  const bool is_paced = peer_state.outgoing.has_only_paced(now);
  const bool awaits_round = is_paced && now < next_round();
  if (!awaits_round) {
    for (batch_parts& parts : peer_state.outgoing.flush(now)) {
      effects_.batches.push_back({peer_state.identity.id, std::move(parts)});
    }
    if (is_paced) ++paced_batches_;
  }
  const time_point send_at = awaits_round
                                 ? std::min(next_round(), peer_state.outgoing.heartbeat_at())
                                 : peer_state.outgoing.wake();
  const time_point due =
      std::min({peer_state.link.wake(), send_at, peer_state.outgoing.progress_deadline(now),
                peer_state.incoming.wake()});
  index(peer_state, due, peer_state.outgoing.queued_bytes() + peer_state.outgoing.flying_bytes(),
        peer_state.outgoing.pressure(now));
}

exchange_effects exchange::take(time_point now) {
  requests_.expire(now);
  acks_.expire(now);
  for (const auto& [due, id] : dues_) {
    if (due > now) break;
    touch(peers_.at(id));
  }
  for (const node_id& id : touched_) {
    if (const auto entry = peers_.find(id); entry != peers_.end()) serve(entry->second, now);
  }
  touched_.clear();
  pacer_.sent(std::exchange(paced_batches_, 0), living_count_, now);
  effects_.requests = requests_.take_finished();
  effects_.acks = acks_.take_finished();
  return std::exchange(effects_, {});
}

time_point exchange::wake() const {
  const bool has_results =
      !effects_.notices.empty() || requests_.has_finished() || acks_.has_finished();
  if (has_results || !touched_.empty()) return time_point::min();
  const time_point first = std::min(requests_.deadline(), acks_.deadline());
  return dues_.empty() ? first : std::min(first, dues_.begin()->first);
}

}  // namespace gossamer::cluster
