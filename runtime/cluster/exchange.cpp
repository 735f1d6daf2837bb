// Passes each message and each event of a connection to the channel of its peer, and collects the
// channels' output once per turn.
#include "runtime/cluster/exchange.hpp"

#include "runtime/cluster/message_routing.hpp"

#include <algorithm>
#include <array>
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

/// Returns the limit that has kept a request from being sent, or no error for another cause.
error_code limit_behind(error_code unsent) {
  if (unsent == errc::too_large || unsent == errc::malformed) return errc::request_too_large;
  return unsent == errc::link_full ? unsent : error_code();
}

}  // namespace

// -- members --------------------------------------------------------------------------------------

peer_channel* exchange::living(const node_id& id) {
  const auto entry = peers_.find(id);
  return entry == peers_.end() || !entry->second.link().is_up() ? nullptr : &entry->second;
}

const peer_channel* exchange::living(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() || !entry->second.link().is_up() ? nullptr : &entry->second;
}

void exchange::member_up(const member& identity, time_point now, bool was_apart) {
  if (living(identity.id) != nullptr) return;
  auto entry = peers_.find(identity.id);
  if (entry == peers_.end())
    entry = peers_.try_emplace(identity.id, *context_, identity, ++last_session_, was_apart).first;
  peer_channel& peer = entry->second;
  absent_.erase(identity.id);
  peer.member_up(now);
  ++living_count_;
  touch(peer);
}

std::string exchange::reason(const node_id& id, error_code error) const {
  const auto entry = peers_.find(id);
  if (error != errc::no_common_version || entry == peers_.end() ||
      !entry->second.link().peer_hello()) {
    return error.message();
  }
  const auto range = [](const known_versions& versions) {
    return std::to_string(versions.oldest) + " to " + std::to_string(versions.newest);
  };
  return "no common version: this node knows " + range(context_->settings.versions) + ", and " +
         entry->second.identity().name + " knows " +
         range(entry->second.link().peer_hello()->versions);
}

void exchange::member_down(const node_id& peer_id, time_point since) {
  peer_channel* const peer = living(peer_id);
  if (peer == nullptr) return;
  peer->member_down(since);
  --living_count_;
  absent_.insert(peer_id);
  touch(*peer);
  forget_surplus();
}

void exchange::member_gone(const node_id& peer_id) {
  const auto entry = peers_.find(peer_id);
  if (entry == peers_.end()) return;
  entry->second.discard(gap_cause::partition);
  entry->second.set_ended(true);
  schedule_.served(entry->second.schedule_entry(), {});
  absent_.erase(peer_id);
  if (entry->second.link().is_up()) --living_count_;
  peers_.erase(entry);
}

void exchange::set_ended(const node_id& peer_id, bool has_ended) {
  const auto entry = peers_.find(peer_id);
  if (entry != peers_.end()) entry->second.set_ended(has_ended);
}

void exchange::renewed(time_point now) {
  context_->head = 0;
  for (auto& [id, peer] : peers_) {
    peer.renewed();
    connection_lost(id, now);
  }
}

void exchange::forget_surplus() {
  std::size_t down_count = 0;
  const peer_channel* oldest = nullptr;
  for (const auto& [id, peer] : peers_) {
    if (peer.link().is_up()) continue;
    ++down_count;
    if (oldest == nullptr || peer.link().hold_until() < oldest->link().hold_until()) oldest = &peer;
  }
  if (down_count > remembered_max) member_gone(node_id(oldest->identity().id));
}

bool exchange::is_up(const node_id& peer_id) const {
  return living(peer_id) != nullptr;
}

bool exchange::is_held(const node_id& peer_id) const {
  const auto entry = peers_.find(peer_id);
  return entry != peers_.end() && entry->second.link().is_held();
}

std::vector<node_id> exchange::unreached(std::size_t count_wanted) const {
  std::vector<node_id> ids;
  std::set<std::pair<time_point, node_id>, std::greater<>> given_up;
  for (const auto& [id, peer] : peers_) {
    if (!peer.link().hold_until() || peer.outgoing().acknowledged() >= peer.outgoing().owed_end())
      continue;
    if (peer.link().is_given_up()) {
      given_up.emplace(*peer.link().hold_until(), id);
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
  return entry == peers_.end() || !entry->second.link().peer_hello()
             ? nullptr
             : &*entry->second.link().peer_hello();
}

time_point exchange::to_local(const node_id& id, time_point remote, time_point now) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? time_point{} : entry->second.remote_clock().to_local(remote, now);
}

std::vector<node_id> exchange::silent_since(time_point since) const {
  std::vector<node_id> ids;
  for (const auto& [id, peer] : peers_) {
    if (peer.link().is_up() && peer.heard_at() < since) ids.push_back(id);
  }
  return ids;
}

bool exchange::is_silent_since(const node_id& peer_id, time_point since) const {
  const peer_channel* const peer = living(peer_id);
  return peer != nullptr && peer->heard_at() < since;
}

std::size_t exchange::queued_bytes(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? 0 : entry->second.outgoing().queued_bytes();
}

const outgoing_link* exchange::outgoing(const node_id& id) const {
  const peer_channel* const peer = living(id);
  return peer == nullptr ? nullptr : &peer->outgoing();
}

std::optional<link_state> exchange::state_of(const node_id& id) const {
  const peer_channel* const peer = living(id);
  return peer == nullptr ? std::nullopt : peer->link().state();
}

const outgoing_counters* exchange::sent_to(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? nullptr : &entry->second.outgoing().counters();
}

std::uint64_t exchange::missed_removal(const node_id& id) const {
  const auto entry = peers_.find(id);
  return entry == peers_.end() ? 0 : entry->second.missed_removal();
}

const incoming_link* exchange::incoming(const node_id& peer) const {
  const auto entry = peers_.find(peer);
  return entry == peers_.end() ? nullptr : &entry->second.incoming();
}

// -- connections ----------------------------------------------------------------------------------

void exchange::connection_opened(const node_id& id, time_point now) {
  peer_channel* const peer = living(id);
  if (peer == nullptr) return;
  touch(*peer);
  peer->connection_opened(now);
}

void exchange::connection_lost(const node_id& id, time_point now) {
  peer_channel* const peer = living(id);
  if (peer == nullptr) return;
  touch(*peer);
  peer->connection_lost(now);
}

void exchange::transferred(const node_id& id, bool incoming, bool outgoing, time_point now) {
  peer_channel* const peer = living(id);
  if (peer == nullptr) return;
  touch(*peer);
  peer->transferred(incoming, outgoing, now);
}

void exchange::set_watched(const node_id& peer_id, bool is_watched) {
  const auto entry = peers_.find(peer_id);
  if (entry == peers_.end()) return;
  touch(entry->second);
  entry->second.set_watched(is_watched);
}

void exchange::watch_all(duration time, time_point now) {
  if (std::exchange(context_->watched_until, now + time) <= now) ask_for_credit();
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
  if (removal > context_->last_removal) {
    if (const auto& record = records.as(version_max)) context_->removals.add(removal, *record);
  }
  context_->last_removal = std::max(context_->last_removal, removal);
  for (const node_id& id : targets) {
    const auto entry = peers_.find(id);
    if (entry == peers_.end() || (!entry->second.link().is_up() && kind == retention::transient)) {
      failures.emplace_back(id, errc::unknown_peer);
      continue;
    }
    peer_channel& peer = entry->second;
    const auto& record = records.as(peer.outgoing().version());
    if (!peer.link().can_read(context_->settings.versions)) {
      failures.emplace_back(id, errc::no_common_version);
    } else if (!record) {
      failures.emplace_back(id, record.error());
    } else {
      touch(peer);
      if (const error_code error = peer.push(*record, urgency, kind, removal, now))
        failures.emplace_back(id, error);
    }
  }
  return failures;
}

error_code exchange::send_by(const node_id& target, const message& content, time_point deadline,
                             time_point now) {
  const error_code error = send(target, content, priority::deferred, now);
  if (!error) peers_.at(target).outgoing().send_by(deadline);
  return error;
}

void exchange::ask_for_credit() {
  for (auto& [id, peer] : peers_) {
    peer.outgoing().ask_for_credit();
    touch(peer);
  }
}

std::vector<node_id> exchange::mark_lagging(time_point now, duration period) {
  std::vector<node_id> ids;
  for (auto& [id, peer] : peers_) {
    outgoing_link& link = peer.outgoing();
    if (!peer.link().is_up() || link.is_lagging() || !link.stays_full(now, period)) continue;
    link.mark_lagging();
    touch(peer);
    ids.push_back(id);
  }
  return ids;
}

std::vector<member> exchange::members_to_ask(std::span<const node_id> ids) const {
  std::vector<member> members;
  for (const node_id& id : ids) {
    const auto entry = peers_.find(id);
    members.push_back(entry == peers_.end() ? member{id, {}} : entry->second.identity());
  }
  for (const node_id& id : absent_) {
    if (is_held(id)) members.push_back(peers_.at(id).identity());
  }
  return members;
}

/// Sends a request to the members that can answer, and ends the wait for all other members. The
/// table `waiting` must already have the request.
template <class Table>
void exchange::send_request(Table& waiting, request_id id, std::span<const member> members,
                            const message& content, priority urgency, time_point now) {
  std::vector<node_id> targets;
  for (const member& target : members) {
    const auto entry = peers_.find(target.id);
    if (entry == peers_.end() || entry->second.link().has_ended() ||
        entry->second.link().is_given_up()) {
      waiting.member_gone(target.id, id);
    } else if (is_held(target.id)) {
      (void)waiting.refuse(id, target.id);
    } else {
      targets.push_back(target.id);
    }
  }
  for (const auto& [peer_id, error] : send(targets, content, urgency, now))
    (void)waiting.refuse(id, peer_id, limit_behind(error));
}

result<request_id> exchange::request(std::span<const node_id> targets, message query,
                                     duration timeout, time_point now,
                                     requester<request_outcome> caller) {
  const request_id id = context_->tracker.next_id();
  std::visit(
      [&](auto& body) {
        if constexpr (requires { body.request; }) body.request = id;
      },
      query);
  const auto members = members_to_ask(targets);
  pending_requests& waiting = context_->tracker.requests();
  if (const auto error = waiting.start(id, members, timeout, now, std::move(caller))) {
    return error;
  }
  send_request(waiting, id, members, query, priority::control, now);
  return id;
}

result<request_id> exchange::request_acks(std::span<const node_id> targets, broadcast_ack event,
                                          time_point now, requester<ack_outcome> caller,
                                          std::span<const node_id> unlikely) {
  const request_id id = event.request = context_->tracker.next_id();
  const auto members = members_to_ask(targets);
  std::vector<member> responsive;
  for (const node_id& peer_id : unlikely) {
    const peer_channel* const peer = living(peer_id);
    if (peer != nullptr && peer->heard_at() >= now - context_->settings.link.silent_after())
      responsive.push_back(peer->identity());
  }
  ack_gatherer& waiting = context_->tracker.acks();
  if (const auto error =
          waiting.start(id, members, event.timeout, now, std::move(caller), responsive)) {
    return error;
  }
  const message content(std::move(event));
  send_request(waiting, id, members, content, priority::data, now);
  for (const auto& [peer_id, error] : send(unlikely, content, priority::data, now))
    (void)waiting.refuse(id, peer_id, limit_behind(error));
  return id;
}

// -- from others ----------------------------------------------------------------------------------

error_code exchange::receive(const node_id& sender, std::string_view batch_bytes, time_point now) {
  peer_channel* const peer = living(sender);
  if (peer == nullptr) {
    ++counters_.from_strangers;
    return errc::unknown_peer;
  }
  touch(*peer);
  const error_code error = peer->receive(batch_bytes, now);
  if (error) ++counters_.refused_batches;
  return error;
}

lane_set exchange::assign(const node_id& sender, const message_place& place, lane_set lanes,
                          priority urgency, time_point now, std::size_t count) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return lanes;
  touch(entry->second);
  return entry->second.incoming().assign(place, lanes, urgency, now, count);
}

void exchange::consumed(const node_id& sender, const message_place& place, time_point now,
                        lane_set lanes) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return;
  touch(entry->second);
  entry->second.incoming().consumed(place, now, lanes);
}

void exchange::consumed_through(const node_id& sender, const message_place& place, lane_index lane,
                                time_point now) {
  const auto entry = peers_.find(sender);
  if (entry == peers_.end()) return;
  touch(entry->second);
  entry->second.incoming().consumed_through(place, lane, now);
}

// -- turns ----------------------------------------------------------------------------------------

void exchange::serve(peer_channel& peer, time_point now) {
  peer_schedule::entry& entry = peer.schedule_entry();
  const std::size_t bytes_max = context_->settings.link.all_links_bytes_max;
  const bool is_over_share =
      schedule_.held_bytes() > bytes_max && entry.load.held_bytes > bytes_max / peers_.size();
  schedule_.served(entry, peer.serve(is_over_share, now));
  // A member whose hold is over needs no further messages once its gap is certain.
  if (peer.link().is_given_up() && peer.outgoing().has_lost_held()) absent_.erase(entry.id);
}

exchange_effects exchange::take(time_point now) {
  context_->tracker.expire(now);
  schedule_.for_each_due(now, [this](const node_id& id) { touch(peers_.at(id)); });
  for (const node_id& id : schedule_.touched()) {
    if (const auto entry = peers_.find(id); entry != peers_.end()) serve(entry->second, now);
  }
  schedule_.end_turn();
  context_->pacer.sent(std::exchange(context_->paced_batches, 0), living_count_, now);
  context_->effects.requests = context_->tracker.requests().take_finished();
  context_->effects.acks = context_->tracker.acks().take_finished();
  return std::exchange(context_->effects, {});
}

time_point exchange::wake() const {
  if (!context_->effects.notices.empty() || context_->tracker.has_finished())
    return time_point::min();
  return std::min(context_->tracker.deadline(), schedule_.wake());
}

}  // namespace gossamer::cluster
