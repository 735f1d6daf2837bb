// Passes the results of membership (SWIM), the room directory, the links and the services to each
// other in the right order, once per turn.
#include "runtime/node/node_core.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_metadata.hpp"
#include "runtime/node/partial_partition.hpp"

#include <algorithm>
#include <functional>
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
/// After a suspicion or a broken link, all links are watched for this time. Bytes on a link then
/// refute a suspicion, and further faults are noticed sooner.
constexpr duration trouble_time = seconds(30);

membership::settings membership_settings(const core_settings& settings) {
  auto adjusted = settings.membership;
  adjusted.hold_time = settings.messages.link.hold_time;
  adjusted.is_outdated = &is_outdated;
  if (!settings.votes.host.empty()) adjusted.metadata.append(host_metadata) += settings.votes.host;
  return adjusted;
}

quorum::vote_settings vote_settings(const core_settings& settings) {
  auto adjusted = settings.votes;
  adjusted.interval = settings.membership.timing.probe_interval;
  adjusted.hold_time = settings.messages.link.hold_time;
  return adjusted;
}

/// Fits the directory to the links. It must remember a member while messages wait for it.
directory::settings directory_settings(const core_settings& settings) {
  auto adjusted = settings.rooms;
  const duration hold =
      settings.messages.link.hold_time + 2 * settings.messages.link.reconnect_within;
  adjusted.dead_hold = std::max(adjusted.dead_hold, hold);
  adjusted.expected_for = std::max(adjusted.expected_for, hold);
  return adjusted;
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

directory::member directory_member(const member_record& record) {
  directory::member identity{record.id, record.epoch, {record.tag}};
  identity.tags.insert(identity.tags.end(), record.former_tags.begin(), record.former_tags.end());
  return identity;
}

/// How many of the first messages are broadcasts of one link session to one namespace.
std::size_t leading_events(std::span<const cluster::arrived_message> arrivals) {
  const cluster::arrived_message& first = arrivals.front();
  const auto* const first_event = std::get_if<cluster::broadcast>(&first.content);
  if (first_event == nullptr) return 0;
  const auto other =
      std::ranges::find_if_not(arrivals, [&](const cluster::arrived_message& arrival) {
        const auto* const event = std::get_if<cluster::broadcast>(&arrival.content);
        return event != nullptr && arrival.from == first.from && arrival.head == first.head &&
               arrival.place.session == first.place.session &&
               event->image.nsp == first_event->image.nsp;
      });
  return static_cast<std::size_t>(other - arrivals.begin());
}

}  // namespace

node_core::node_core(transport& network, listener& owner, const core_settings& settings,
                     random_source& random, time_point now)
    : transport_(network),
      listener_(owner),
      join_rule_(settings.expects_seeds || !settings.membership.seeds.empty(), settings.join_time,
                 now, settings.lookup_time),
      metadata_(membership_settings(settings)),
      started_at_(now),
      needs_quorum_(settings.members_min > 1),
      swim_(membership_settings(settings), random, now),
      directory_(directory_settings(settings), directory_member(swim_.self()), random, now),
      exchange_(settings.messages),
      selector_(swim_, directory_, exchange_, settings.routing,
                settings.messages.link.silent_after()),
      votes_(swim_, exchange_, vote_settings(settings), settings.membership.wall_microseconds, now),
      services_(*this, settings.members_min, settings.messages.link.silence_max),
      removals_([this](const node_id& id) {
        return id == self().id || exchange_.state_of(id) == cluster::link_state::working;
      }),
      confirmations_(directory_, exchange_, std::bind_front(&node_core::go_on_without, this)) {
  votes_.set_seeds(settings.membership.seeds, /*has_lookup=*/false);
}

// -- membership -----------------------------------------------------------------------------------

void node_core::start(time_point now) {
  reconcile_at_ = now + reconcile_interval;
  execute(now, swim_.start(now));
  check_joined(now);  // A node without seeds has joined before its first turn ends.
}

void node_core::set_seeds(time_point now, std::vector<address> seeds) {
  execute(now, swim_.seeds_resolved(now, std::move(seeds)));
}

void node_core::contact(time_point now, const address& endpoint) {
  execute(now, swim_.contact(now, endpoint));
}

void node_core::met_outdated(time_point now, const member_record& peer) {
  execute(now, swim_.met_outdated(now, peer));
}

void node_core::move_to(time_point now, const address& endpoint) {
  execute(now, swim_.move_to(now, endpoint));
  services_.members_changed();  // The address stands for the host in the placement of copies.
}

void node_core::set_unwell(time_point now, bool is_unwell) {
  execute(now, swim_.unwell(now, is_unwell));
  services_.members_changed();
}

void node_core::drain(time_point now) {
  votes_.set_leaving();
  execute(now, swim_.drain(now));
}

bool node_core::has_flushed() {
  votes_.set_leaving();
  if (!services_.is_idle() || votes_.is_resigning()) return false;
  if (!final_messages_) {
    final_messages_.emplace(exchange_, others());
    exchange_.ask_for_credit();
  }
  return std::ranges::all_of(final_messages_->awaited(), [this](const node_id& id) {
    return refusing_.contains(id) || unlinked().contains(id);
  });
}

void node_core::leave(time_point now) {
  if (!final_messages_) final_messages_.emplace(exchange_, others());
  if (metadata_.set_final_unsent(exchange_, final_messages_->owed()))
    execute(now, metadata_.publish(now, swim_));
  leave_at_ = std::min(leave_at_, metadata_.known_at());
  say_goodbye_if_due(now);
}

void node_core::say_goodbye_if_due(time_point now) {
  if (now < leave_at_) return;
  leave_at_ = time_point::max();
  execute(now, swim_.leave(now));
  services_.members_changed();
}

void node_core::receive_packet(time_point now, const address& source, std::string_view packet,
                               membership::channel channel) {
  if (!packet.starts_with(node_votes::packet_mark))
    return execute(now, swim_.receive(now, source, packet, channel));
  const std::string new_host = votes_.receive_packet(packet, now);
  if (new_host.empty()) return;
  metadata_.set_host(new_host);
  execute(now, metadata_.publish(now, swim_));
  services_.members_changed();
}

const membership::member* node_core::living_at(const address& endpoint) const {
  const auto* peer = swim_.holder(endpoint);
  return peer != nullptr && peer->is_live() ? peer : nullptr;
}

void node_core::execute(time_point now, const membership::actions& orders) {
  swim_wake_ = orders.wake;
  transport_.transmit(orders);
  for (const membership::notice& notice : orders.notices) on_member(now, notice);
  if (orders.outdated && gives_way_to(*orders.outdated))
    execute(now, swim_.stay_out(now, *orders.outdated));
}

/// Returns true if this node must not serve beside an outdated node, which belongs to the cluster
/// that this node was meant to join. A stray old node does not end a cluster that serves.
bool node_core::gives_way_to(const member_record& outdated) const {
  return !has_joined() || (swim_.live().empty() && booted_after(self(), outdated));
}

void node_core::on_member(time_point now, const membership::notice& notice) {
  const member_record& record = notice.subject;
  const bool is_met = notice.kind == notice_kind::up || notice.kind == notice_kind::found_down;
  if (is_met) exchange_.member_up({record.id, record.name}, now, has_joined());
  if (notice.kind == notice_kind::up) never_linked_.insert(record.id);
  if (notice.kind == notice_kind::suspected) exchange_.watch_all(trouble_time, now);
  if (const auto change = change_of(notice.kind)) {
    execute(now, directory_.member_changed(now, *change, directory_member(record)));
  }
  switch (notice.kind) {
    case notice_kind::up:
      if (refusing_.erase(record.id) != 0) proofs_.doubt(now, record.id);
      [[fallthrough]];
    case notice_kind::suspected:
    case notice_kind::recovered: update_ended(now, record.id); break;
    case notice_kind::found_down:
    case notice_kind::down: on_down(now, record.id); break;
    case notice_kind::left:
    case notice_kind::replaced: on_gone(now, notice); break;
    case notice_kind::updated:
      if (notice.former_endpoint) lose_connection(now, record.id);
      break;
    case notice_kind::renewed:
      metadata_.renewed();
      exchange_.renewed(now);
      services_.merged();
      execute(now, directory_.renew(now, record.id, record.epoch));
      [[fallthrough]];
    case notice_kind::tag_changed: directory_.add_tag(record.tag); break;
    default: break;
  }
  services_.members_changed();
  listener_.on_member(notice);
  // The listener may just have reported what was published while this node was alone.
  if (is_met) gaps_.met(now, record.id);
  if (is_met) services_.met(record.id, now);
  if (notice.kind == notice_kind::up) send_member_list(now, {&record.id, 1});
  if (notice.kind == notice_kind::down || notice.kind == notice_kind::left ||
      notice.kind == notice_kind::replaced)
    lose(record.id);
}

/// Begins the hold of a member that is down, and lets the services take over its work.
void node_core::on_down(time_point now, const node_id& peer_id) {
  const auto* const peer = swim_.find(peer_id);
  const time_point since = peer == nullptr ? now : peer->since;
  gaps_.report_skipped(now, peer_id);
  update_ended(now, peer_id);
  exchange_.member_down(peer_id, since);
  metadata_.remove_unlinked(peer_id);
  taken_over_.insert(peer_id);
}

/// Forgets a member that has left or was restarted, and reports the messages that it never sent.
void node_core::on_gone(time_point now, const membership::notice& notice) {
  const node_id& peer_id = notice.subject.id;
  const bool was_down = exchange_.incoming(peer_id) != nullptr && !exchange_.is_up(peer_id);
  if (notice.kind == notice_kind::replaced && (was_down || exchange_.is_held(peer_id)))
    gaps_.ended_silently(notice.subject);
  // The member may have served behind a partition until its end.
  if (taken_over_.erase(peer_id) != 0 || was_down) services_.merged();
  exchange_.member_gone(peer_id);
  metadata_.remove_unlinked(peer_id);
  refusing_.erase(peer_id);
  // A node that stays out forgets all members. They have not ended, so they leave no gap.
  if (swim_.blocker()) return;
  abandoned_by(now, notice.subject, removal_ledger::source_state::ended);
  votes_.ended(peer_id);
}

/// Reports what a member will not send any more, here and to the other members.
void node_core::abandoned_by(time_point now, const member_record& source,
                             removal_ledger::source_state state) {
  gaps_.abandoned_by(now, source);
  const auto report = removals_.abandoned_by(now, source.id, state);
  if (!report) return;
  // The report is nearly always needless, so it waits for another write.
  for (const node_id& peer_id : others())
    (void)exchange_.send_by(peer_id, *report, now + seconds(1), now);
}

// A new node takes its sessions from members that have got the earlier removals, or that find out
// by themselves. The last reports from the time of its join may still be on their way.
void node_core::hear_removals(time_point now, const node_id& sender,
                              const cluster::removal_report& report) {
  constexpr seconds settling_time{10};
  const time_point joined_at = join_rule_.joined_at();
  removals_.hear(now, sender, report,
                 now - settling_time < joined_at ? joined_at : time_point::min());
  if (report.has_lost_own) listener_.on_missed_removals(sender);
}

void node_core::note_removal(const node_id& source, cluster::message& message) {
  if (const std::uint64_t serial = removal_serial_of(message))
    removals_.applied(source, serial, *issue_time_of(message));
}

/// Returns true for a removal from before the two nodes met that is also older than this node.
bool node_core::predates_start(cluster::message& message) const {
  if (removal_selection_of(message) == nullptr || removal_serial_of(message) != 0) return false;
  const time_point issued_at = *issue_time_of(message);
  return issued_at != time_point{} && issued_at < started_at_;
}

/// Tells requests and services whether the member's process seems to have ended, so that they need
/// not wait until it is declared down. A proof that this node has found goes to all members.
void node_core::update_ended(time_point now, const node_id& peer_id) {
  const auto* const peer = swim_.find(peer_id);
  if (peer == nullptr) return;
  const cluster::member_ended proof{peer_id, peer->record.incarnation};
  if (peer->state != membership::status::alive && proofs_.has(proof)) refusing_.insert(peer_id);
  if (has_ended(*peer) && proofs_.add(proof))
    (void)exchange_.send(others(), proof, cluster::priority::control, now);
  exchange_.set_ended(peer_id, has_ended(*peer));
  services_.members_changed();
  if (has_ended(*peer)) {
    taken_over_.insert(peer_id);
  } else if (peer->is_live() && taken_over_.erase(peer_id) != 0) {
    services_.merged();
  }
}

std::vector<std::string> node_core::missing() const {
  std::vector<std::string> names;
  for (const auto* const ids : {&unlinked(), &exchange_.absent()}) {
    for (const node_id& id : *ids) {
      const auto* const peer = swim_.find(id);
      if (peer != nullptr && exchange_.is_held(id) && !has_ended(*peer))
        names.push_back(peer->record.name);
    }
  }
  return names;
}

void node_core::lose(const node_id& peer_id) {
  listener_.on_lost(peer_id);
  services_.lost(peer_id);
}

std::string node_core::name_of(const node_id& peer_id) const {
  if (peer_id == self().id) return self().name;
  const auto* const peer = swim_.find(peer_id);
  return peer == nullptr ? peer_id.text() : peer->record.name;
}

void node_core::check_joined(time_point now) {
  std::erase_if(never_linked_, [this](const node_id& id) {
    return !exchange_.is_up(id) || exchange_.state_of(id) == cluster::link_state::working;
  });
  const bool had_joined = has_joined();
  join_rule_.update(swim_, exchange_, refusing_, now);
  services_.set_joined(has_joined());
  if (has_joined() && !had_joined) send_member_list(now, others());
}

void node_core::send_member_list(time_point now, std::span<const node_id> targets) {
  // The proofs come first, so that a new node has them when it counts as joined.
  for (const node_id& id : refusing_) {
    const auto* const peer = swim_.find(id);
    if (peer == nullptr || !has_ended(*peer)) continue;
    const cluster::member_ended proof{id, peer->record.incarnation};
    (void)exchange_.send(targets, proof, cluster::priority::control, now);
  }
  if (const cluster::removal_report report = removals_.report(); !report.entries.empty())
    (void)exchange_.send(targets, report, cluster::priority::control, now);
  (void)exchange_.send(targets, join_rule_.own_list(swim_), cluster::priority::control, now);
}

// -- links ----------------------------------------------------------------------------------------

void node_core::receive_batch(time_point now, const node_id& sender, const node_id& target,
                              std::string_view batch) {
  if (target != self().id) return;  // The batch is for an earlier boot of this node.
  const error_code error = exchange_.receive(sender, batch, now);
  if (error == cluster::errc::unknown_peer) return;
  proofs_.remove(sender);
  if (refusing_.erase(sender) != 0) {
    proofs_.doubt(now, sender);
    update_ended(now, sender);
  }
  const auto* const peer = error ? swim_.find(sender) : nullptr;
  if (peer != nullptr) transport_.close_link(peer->record, error);
}

void node_core::link_opened(time_point now, const address& endpoint) {
  if (const auto* peer = living_at(endpoint)) exchange_.connection_opened(peer->record.id, now);
}

void node_core::link_alive(time_point now, const address& endpoint) {
  if (const auto* peer = living_at(endpoint)) execute(now, swim_.link_heard(now, peer->record.id));
}

void node_core::link_transferred(time_point now, const address& endpoint, bool incoming,
                                 bool outgoing) {
  const auto* const peer = living_at(endpoint);
  if (peer == nullptr) return;
  exchange_.transferred(peer->record.id, incoming, outgoing, now);
  if (outgoing) services_.delivered_to(peer->record.id);
}

void node_core::link_broken(time_point now, const address& endpoint) {
  const auto* peer = living_at(endpoint);
  if (peer == nullptr) return;
  const node_id id = peer->record.id;
  execute(now, swim_.link_broken(now, id));
  lose_connection(now, id);
}

void node_core::lose_connection(time_point now, const node_id& peer_id) {
  exchange_.connection_lost(peer_id, now);
  gaps_.report_skipped(now, peer_id);
  execute(now, directory_.link_lost(now, peer_id));
}

void node_core::link_refused(time_point now, const address& endpoint) {
  execute(now, swim_.connection_refused(now, endpoint));
  const auto* const peer = swim_.holder(endpoint);
  if (peer == nullptr) return;
  if (!peer->is_live() && !exchange_.is_held(peer->record.id)) return;
  refusing_.insert(peer->record.id);
  votes_.refused_by(peer->record);
  update_ended(now, peer->record.id);
}

void node_core::on_link(time_point now, const cluster::link_notice& notice) {
  const auto* const peer = swim_.find(notice.peer);
  const bool is_live = peer != nullptr && peer->is_live();
  switch (notice.kind) {
    case link_event::timed_out:
      if (!is_live) break;
      exchange_.watch_all(trouble_time, now);
      transport_.close_link(peer->record, {});
      break;
    case link_event::missing:
      if (is_live && !only_emits(peer->record)) metadata_.add_unlinked(notice.peer);
      break;
    case link_event::restored: metadata_.remove_unlinked(notice.peer); break;
    case link_event::hold_ended:
      if (peer != nullptr) abandoned_by(now, peer->record, removal_ledger::source_state::silent);
      if (is_live) break;
      taken_over_.erase(notice.peer);
      refusing_.erase(notice.peer);
      services_.merged();  // The member may have served behind a partition, and ended there.
      break;
    case link_event::discarded: gaps_.discarded(notice.peer); [[fallthrough]];
    case link_event::reset:
    case link_event::missed:
      if (exchange_.is_up(notice.peer)) restart_protocols(now, notice);
      break;
    case link_event::dropped:
    case link_event::gap: break;
  }
  listener_.on_link(notice);
}

/// Messages to or from a member are lost, so everything that runs over its link begins anew.
void node_core::restart_protocols(time_point now, const cluster::link_notice& notice) {
  gaps_.report_skipped(now, notice.peer);
  if (notice.kind == link_event::missed) {
    execute(now, directory_.frames_lost(now, notice.peer));
    services_.merged();  // The member may have taken this node for down.
  } else {
    execute(now, directory_.link_lost(now, notice.peer));
    send_member_list(now, {&notice.peer, 1});
  }
  lose(notice.peer);
}

const membership::member* node_core::yields() const {
  for (const node_id& id : unlinked()) {
    const auto* const peer = swim_.find(id);
    const bool is_unreachable = exchange_.state_of(id) == cluster::link_state::unreachable;
    if (peer != nullptr && is_unreachable && yields_to(self(), peer->record)) return peer;
  }
  return nullptr;
}

// -- this node's rooms ----------------------------------------------------------------------------

void node_core::change_interest(time_point now, const directory::room_key& room,
                                directory::joiner kind, bool joined) {
  interest_changed_ = true;
  execute(now, joined ? directory_.join(now, room, kind) : directory_.leave(now, room, kind));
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

void node_core::when_published(time_point now,
                               cluster::requester<std::vector<std::string>> caller) {
  confirmations_.add(now, std::move(caller));
  exchange_.set_waiting(confirmations_.size(), now);
}

void node_core::when_joined(time_point now, std::span<const directory::room_key> rooms,
                            cluster::requester<std::vector<std::string>> caller) {
  const std::size_t waiting_count = confirmations_.size();
  confirmations_.add(now, rooms, std::move(caller));
  // Such a join may still change presence, which goes to all peers.
  if (confirmations_.size() == waiting_count) exchange_.note_join(now);
  exchange_.set_waiting(confirmations_.size(), now);
}

/// Asks the peers to acknowledge this node's rooms, once for all new callers that wait for that.
void node_core::ask_for_confirmations(time_point now) {
  if (!confirmations_.has_unasked() || now < exchange_.next_round()) return;
  interest_changed_ = false;
  execute(now, directory_.flush(now, /*ask=*/true));
  confirmations_.set_asked(directory_.last_join());
}

/// Notes that a join no longer waits for these members. Returns their names, and the held members.
std::vector<std::string> node_core::go_on_without(time_point now,
                                                  std::span<const node_id> unconfirmed) {
  std::vector<std::string> names = missing();
  for (const node_id& id : unconfirmed) {
    gaps_.skipped_confirmation(now, id);
    if (!exchange_.is_held(id)) names.push_back(name_of(id));
  }
  return names;
}

// -- messages to members --------------------------------------------------------------------------

/// Publishes this node's rooms, and lets the directory count a message for these rooms. Returns
/// true if some members do not want that message, even if they get it.
bool node_core::prepare_message(time_point now, std::span<const directory::room_key> rooms,
                                const directory::room_message& content) {
  flush_interest(now);
  if (rooms.empty() || routing() == room_routing::blind) return false;
  const auto counted = directory_.count_message(now, rooms, content);
  execute(now, counted.orders);
  return counted.is_selective;
}

std::vector<node_id> node_core::interested(time_point now,
                                           std::span<const directory::room_key> rooms,
                                           const directory::room_message& content) {
  prepare_message(now, rooms, content);
  return selector_.interested(rooms);
}

std::vector<node_id> node_core::to_ask(time_point now, std::span<const directory::room_key> rooms,
                                       bool follows_join) {
  prepare_message(now, rooms, {.is_request = true});
  return selector_.to_ask(now, rooms, follows_join);
}

error_code node_core::send(time_point now, std::span<const node_id> targets,
                           const cluster::message& message, cluster::priority urgency) {
  error_code unsent;
  for (const auto& [id, error] : exchange_.send(targets, message, urgency, now)) {
    if (error != cluster::errc::too_large && error != cluster::errc::malformed) continue;
    unsent = error;
    // A request or an answer needs no gap, because its requester gets a refusal instead.
    if (urgency == cluster::priority::optional || refusal_of(message, {})) continue;
    (void)exchange_.send(id, cluster::gap_marker{}, cluster::priority::control, now);
  }
  return unsent;
}

result<std::vector<node_id>> node_core::publish(time_point now,
                                                std::span<const directory::room_key> rooms,
                                                cluster::message& message,
                                                cluster::priority urgency,
                                                std::span<const std::uint64_t> removed) {
  const auto* const event = std::get_if<cluster::broadcast>(&message);
  std::vector<node_id> targets;
  std::size_t likely_count = SIZE_MAX;
  bool is_selective = false;
  if (routing() == room_routing::unfiltered && !rooms.empty()) {
    // The directory does not count the message, because prompt joins would save no write.
    flush_interest(now);
    targets = selector_.likely(rooms);
    likely_count = targets.size();
    is_selective = likely_count < swim_.live().size();
    selector_.add_unlikely(targets);
  } else {
    is_selective = prepare_message(
        now, rooms, {.size_bytes = event == nullptr ? 0 : event->image.size_bytes()});
    targets = selector_.interested(rooms);
  }
  if (urgency != cluster::priority::optional && retention_of(message) == cluster::retention::held) {
    // The rooms of a selective message are recorded, so that it is a gap only for their members.
    const bool is_filtered = selector_.add_unheard(now, targets) || is_selective;
    gaps_.published(now);
    gaps_.count(message, is_filtered, removed);
    note_removal(self().id, message);
    if (is_filtered) gaps_.filtered(now, rooms, targets);
  }
  if (const error_code unsent = send(now, targets, message, urgency)) return unsent;
  targets.resize(std::min(targets.size(), likely_count));
  return targets;
}

void node_core::decline(time_point now, const cluster::receipt& receipt,
                        const cluster::message& message) {
  if (const auto denial = denial_of(message))
    send(now, {&receipt.from, 1}, *denial, cluster::priority::control);
  exchange_.consumed(receipt.from, receipt.place, now);
}

void node_core::abandon(const void* owner) {
  exchange_.abandon(owner);
  confirmations_.abandon(owner);
}

// -- turns ----------------------------------------------------------------------------------------

void node_core::execute(time_point now, const directory::actions& orders) {
  directory_wake_ = orders.wake;
  exchange_.set_directory_head(directory_.head());
  for (const directory::send& order : orders.sends) {
    const cluster::layer_message frame{cluster::layer::directory, order.frame,
                                       issue_time(now, order)};
    // Sending fails only for a node that is no member, or that has no version in common with this
    // node.
    (void)exchange_.send_by(order.to, frame, order.deadline, now);
  }
  // Each change of the choice to filter ends the sync with that peer for a moment.
  for (const directory::notice& notice : orders.notices)
    exchange_.set_watched(notice.peer_id, needs_quorum_ || directory_.filters_for(notice.peer_id));
  listener_.on_directory(orders);
}

/// Returns the time that a frame of the directory carries. A peer that gets a frame late reports
/// the broadcasts which it has kept from this node.
time_point node_core::issue_time(time_point now, const directory::send& order) const {
  // A frame without a deadline has no time either, or the peer would take its wait for a fault.
  if (order.deadline == time_point::max()) return {};
  // No socket waits for a late peer, so each frame for it is dated back and counts as late.
  const bool is_late = directory_.is_late(order.to, now - timeouts::late_join());
  return is_late ? now - 2 * timeouts::late_join() : now;
}

void node_core::notice_pause(time_point now) {
  const time_point deadline = swim_.pause_deadline();
  if (now > deadline && std::exchange(noticed_pause_, deadline) != deadline) {
    votes_.paused(now);
    services_.paused();
  }
  if (now >= votes_.kept_until()) services_.refresh(now);
}

void node_core::tick(time_point now, std::uint64_t wall_microseconds, bool datagrams_read) {
  votes_.set_wall_clock(wall_microseconds);
  notice_pause(now);
  if (now >= swim_wake_ && datagrams_read) execute(now, swim_.tick(now, wall_microseconds));
  say_goodbye_if_due(now);
  if (now >= directory_wake_) execute(now, directory_.tick(now));
  if (now >= reconcile_at_) {
    reconcile_at_ = now + reconcile_interval;
    std::vector<directory::member> living;
    for (const auto* peer : swim_.live()) living.push_back(directory_member(peer->record));
    execute(now, directory_.reconcile(now, living));
  }
}

// What arrives may make the services send, and what the links confirm lets them send more.
void node_core::settle(time_point now) {
  notice_pause(now);
  metadata_.update_unsent(now, exchange_);
  ask_for_confirmations(now);
  do {
    settle_exchange(now);
    check_joined(now);
    services_.settle(now);
  } while (exchange_.wake() <= now);
  confirmations_.finish(now);
  if (const auto orders = votes_.take_packets(); !orders.reliables.empty())
    transport_.transmit(orders);
  if (const auto unsaved = votes_.take_unsaved()) transport_.save(*unsaved);
  for (const node_id& source : removals_.take_missed(now, gaps_.sessions_since()))
    listener_.on_missed_removals(source);
}

void node_core::settle_exchange(time_point now) {
  while (exchange_.wake() <= now) {
    auto orders = exchange_.take(now);
    for (const cluster::link_notice& notice : orders.notices) on_link(now, notice);
    if (orders.has_missed_removals) services_.missed_removals();
    deliver_all(now, orders.deliveries);
    for (auto& request : orders.requests) request.call_requester();
    for (auto& request : orders.acks) request.call_requester();
    for (const auto& batch : orders.batches) {
      if (const auto* peer = swim_.find(batch.to)) transport_.transmit(peer->record, batch.parts);
    }
  }
  report_gaps();
  if (metadata_.take_change()) execute(now, metadata_.publish(now, swim_));
}

void node_core::report_gaps() {
  for (const cluster::link_notice& notice : gaps_.take()) listener_.on_link(notice);
}

/// Delivers messages in order. Consecutive broadcasts to one namespace go to the listener together.
void node_core::deliver_all(time_point now, std::span<cluster::arrived_message> arrivals) {
  while (!arrivals.empty()) {
    const std::span events = arrivals.first(leading_events(arrivals));
    if (events.empty()) {
      deliver(now, std::move(arrivals.front()));
    } else {
      const cluster::arrived_message& last = events.back();
      if (last.head != 0) execute(now, directory_.depends(now, last.from, last.head));
      report_gaps();  // A gap comes before the events that follow it.
      listener_.on_events(events);
    }
    arrivals = arrivals.subspan(std::max<std::size_t>(events.size(), 1));
  }
}

void node_core::deliver(time_point now, cluster::exchange_effects::delivery delivery) {
  const auto* const frame = std::get_if<cluster::layer_message>(&delivery.content);
  if (frame != nullptr && frame->owner == cluster::layer::directory) {
    gaps_.heard_interest(now, delivery.from, frame->issued_at);
    execute(now, directory_.receive(now, delivery.from, frame->payload.view()));
    return exchange_.consumed(delivery.from, delivery.place, now);
  }
  if (delivery.head != 0) execute(now, directory_.depends(now, delivery.from, delivery.head));
  if (auto* const list = std::get_if<cluster::member_list>(&delivery.content)) {
    join_rule_.hear(delivery.from, std::move(*list));
    gaps_.linked(delivery.from);
  } else if (const auto* const proof = std::get_if<cluster::member_ended>(&delivery.content)) {
    const bool is_awaited = exchange_.is_up(proof->member) || exchange_.is_held(proof->member);
    if (proofs_.believes(now, delivery.from) && proofs_.add(*proof) && is_awaited)
      update_ended(now, proof->member);
  } else if (const auto* const report = std::get_if<cluster::removal_report>(&delivery.content)) {
    hear_removals(now, delivery.from, *report);
  } else if (!predates_start(delivery.content) &&
             !gaps_.receive(now, delivery.from, delivery.content) &&
             !services_.receive(delivery.from, delivery.content, now)) {
    note_removal(delivery.from, delivery.content);
    report_gaps();  // A gap comes before the events that follow it.
    return listener_.on_message(std::move(delivery));
  }
  exchange_.consumed(delivery.from, delivery.place, now);
}

time_point node_core::wake() const {
  return std::min({swim_wake_, directory_wake_, exchange_.wake(), leave_at_, reconcile_at_,
                   join_rule_.wake(), services_.wake(), votes_.wake(), removals_.wake(),
                   confirmations_.wake(exchange_.next_round())});
}

}  // namespace gossamer::node
