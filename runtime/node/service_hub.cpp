// Carries the messages of *services*, such as presence and entities, in parts, and tells each
// service which nodes have it.
#include "runtime/node/service_hub.hpp"

#include "runtime/base/release_memory.hpp"
#include "runtime/node/node_core.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

namespace gossamer::node {

using cluster::priority;
using cluster::service_state;

void service_hub::add(const std::string& name, std::shared_ptr<cluster::service> service) {
  const bool is_listed = service->is_listed();
  if (service->needs_votes()) core_.votes().set_needed();
  own_services_[name] = {std::move(service), is_listed};
  is_stale_ = true;
  announce_to_all();
}

void service_hub::set_leaving(const std::string& name) {
  const auto found = own_services_.find(name);
  if (found != own_services_.end() && !std::exchange(found->second.leaving, true))
    announce_to_all();
}

void service_hub::remove(const std::string& name) {
  if (own_services_.erase(name) != 0) announce_to_all();
}

void service_hub::set_joined(bool has_joined) {
  is_stale_ |= std::exchange(has_joined_, has_joined) != has_joined;
}

void service_hub::paused() {
  ++pauses_;
  merged();
  for (const auto& [name, offer] : own_services_) offer.service->on_pause();
}

cluster::service* service_hub::find(const std::string& name) const {
  const auto found = own_services_.find(name);
  return found == own_services_.end() ? nullptr : found->second.service.get();
}

void service_hub::ended_holding(const node_id& peer_id) {
  constexpr std::size_t count_max = 64;
  if (std::ranges::contains(ended_holding_, peer_id)) return;
  if (ended_holding_.size() == count_max) ended_holding_.erase(ended_holding_.begin());
  ended_holding_.push_back(peer_id);
  is_stale_ = true;
}

// -- members --------------------------------------------------------------------------------------

// Sends the barriers that have waited for this member. It has got no broadcast of this node yet, so
// they are still at the right point among the broadcasts.
void service_hub::met(const node_id& peer_id, time_point now) {
  for (const auto& [source, barrier] : early_barriers_) {
    if (source == peer_id) (void)core_.exchange().send(peer_id, barrier, priority::control, now);
  }
  std::erase_if(early_barriers_, [&peer_id](const auto& entry) { return entry.first == peer_id; });
}

/// Reports once if no server of the peer has the scope (name prefix) of a server here, because then
/// no events pass between the two nodes.
void service_hub::check_scope(const node_id& id, peer& peer_state) {
  if (peer_state.has_other_scope || own_services_.empty() || !peer_state.services ||
      peer_state.services->empty())
    return;
  const auto scope_of = [](const auto& entry) {
    return std::string_view(entry.first).substr(0, entry.first.find(cluster::after_scope));
  };
  if (std::ranges::find_first_of(*peer_state.services, own_services_, {}, scope_of, scope_of) !=
      peer_state.services->end())
    return;
  peer_state.has_other_scope = true;
  core_.report_other_scope(id, scope_of(*peer_state.services->begin()));
}

/// Brings the peers, tunnels and absent members in line with membership, and greets new peers.
void service_hub::follow_members() {
  std::erase_if(peers_, [this](const auto& entry) { return !core_.exchange().is_up(entry.first); });
  const bool is_renewed = std::exchange(self_, core_.self().id) != core_.self().id;
  std::erase_if(tunnels_,
                [&](const auto& entry) { return is_renewed || !peers_.contains(entry.first); });
  awaits_lists_ = false;
  for (const auto* member : core_.swim().live()) {
    if (core_.exchange().outgoing(member->record.id) == nullptr) continue;
    const auto [entry, is_new] = peers_.try_emplace(member->record.id);
    peer& peer_state = entry->second;
    peer_state.domain = domain_of(member->record);
    if (is_new || is_renewed) announce(peer_state, /*wants_answer=*/true);
    awaits_lists_ |= !peer_state.services;
    check_scope(member->record.id, peer_state);
  }
  std::set<node_id> absent = core_.taken_over();
  // Only a few members whose hold is over are listed. Few of them return, and each session that
  // moves must carry a cursor for every absent member.
  constexpr std::size_t given_up_max = 4;
  const std::size_t count_max = absent.size() + given_up_max;
  const auto& gone_ids = core_.swim().gone();
  for (auto id = gone_ids.rbegin(); id != gone_ids.rend() && absent.size() < count_max; ++id) {
    if (!peers_.contains(*id) && core_.exchange().incoming(*id) != nullptr) absent.insert(*id);
  }
  absent_.assign(absent.begin(), absent.end());
}

/// Makes the roster of a service: the other nodes, and whether each has that service.
cluster::roster service_hub::roster_for(const std::string& name) const {
  cluster::roster roster{self_, has_joined_, {}, merges_, absent_, ended_holding_, pauses_};
  roster.domain = domain_of(core_.self());
  roster.has_quorum = has_quorum_;
  roster.is_provider = own_services_.at(name).is_listed;
  // Without a majority, the members that seem to have ended may be behind a rejecting firewall.
  const bool trusts_ends = core_.votes().result().may_take();
  const auto note_held = [&](const membership::member* member) {
    roster.has_held = true;
    roster.has_silent |=
        member != nullptr && !member->record.leaving && !(trusts_ends && core_.has_ended(*member));
  };
  for (const node_id& id : core_.taken_over()) note_held(core_.swim().find(id));
  std::ranges::set_difference(absent_, core_.taken_over(), std::back_inserter(roster.given_up));
  const cluster::service* const service = find(name);
  const bool follows_votes = service->follows_votes();
  if (follows_votes) {
    roster.votes = core_.votes().result();
    roster.host = host_in(core_.self().metadata);
  }
  for (const auto& [id, peer_state] : peers_) {
    const auto* const member = core_.swim().find(id);
    if (member == nullptr || core_.has_ended(*member)) continue;
    if (follows_votes && roster.votes.has_votes && !only_emits(member->record)
            ? silent_.contains(id)
            : service->is_relayed() && unreachable_.contains(id)) {
      roster.absent.insert(std::ranges::lower_bound(roster.absent, id), id);
      note_held(member);
      continue;
    }
    auto state = service_state::unknown;
    const auto& services = uses_tunnel(service, id) && tunnels_.at(id).services
                               ? tunnels_.at(id).services
                               : peer_state.services;
    if (services) {
      const auto found = services->find(name);
      state = found == services->end() ? service_state::absent
              : found->second          ? service_state::leaving
                                       : service_state::present;
    }
    roster.peers.push_back({id, state, peer_state.first_serial, core_.exchange().missed_removal(id),
                            member->record.tag, peer_state.domain});
    if (follows_votes) roster.peers.back().host = host_in(member->record.metadata);
    if (const std::size_t suffix = service->variant_suffix().size(); suffix != 0 && services)
      roster.peers.back().has_original = services->contains(name.substr(0, name.size() - suffix));
  }
  return roster;
}

/// Checks whether this node still hears from `members_min_` nodes, including itself.
void service_hub::update_quorum() {
  constexpr milliseconds interval{100};
  if (members_min_ <= 1 || (has_quorum_ && !is_stale_ && now_ < quorum_check_at_)) return;
  quorum_check_at_ = now_ + interval;
  const auto silent = core_.exchange().silent_since(now_ - silence_max_);
  std::set<std::string_view> names{core_.self().name};  // A node and its replacement count once.
  for (const auto* member : core_.swim().live()) {
    if (only_emits(member->record)) continue;
    const node_id& id = member->record.id;
    const auto tunnel_entry = tunnels_.find(id);
    if (is_linked(id) || (!core_.exchange().is_held(id) && !std::ranges::contains(silent, id)) ||
        (tunnel_entry != tunnels_.end() &&
         tunnel_entry->second.stream.heard_at() > now_ - silence_max_))
      names.insert(member->record.name);
  }
  const bool has_quorum = names.size() >= members_min_;
  is_stale_ |= std::exchange(has_quorum_, has_quorum) != has_quorum;
}

/// Finds the members that the votes count as absent. The return of one ends a partition.
void service_hub::follow_votes() {
  std::set<node_id> nodes;
  for (const auto* member : core_.swim().live()) {
    if (core_.votes().is_silent(member->record.id) && !core_.has_ended(*member))
      nodes.insert(member->record.id);
  }
  for (const node_id& id : silent_) {
    if (!nodes.contains(id) && core_.exchange().is_up(id)) merged();
  }
  silent_ = std::move(nodes);
  is_stale_ = true;
}

/// Gives each service its new roster, if that has changed.
void service_hub::refresh(time_point now) {
  now_ = now;
  update_unreachable(now);
  update_quorum();
  if (is_stale_) core_.votes().follow_members(has_joined_, core_.taken_over(), now);
  if (core_.votes().settle(now)) follow_votes();
  if (!std::exchange(is_stale_, false) && !awaits_lists_) return;
  follow_members();
  for (auto& [name, offer] : own_services_) {
    auto roster = roster_for(name);
    if (roster != offer.last_roster)
      offer.service->on_roster(offer.last_roster.emplace(std::move(roster)));
  }
}

void service_hub::lost(const node_id& peer_id) {
  is_stale_ = true;
  const auto peer_entry = peers_.find(peer_id);
  if (peer_entry == peers_.end()) return;
  peer_entry->second.backlog = {};
  transfers_.erase(peer_id);
  release_memory(peer_entry->second.unfinished);
  announce(peer_entry->second, /*wants_answer=*/true);
  if (!core_.exchange().is_up(peer_id)) tunnels_.erase(peer_id);
  for (const auto& [name, offer] : own_services_) {
    if (!uses_tunnel(offer.service.get(), peer_id)) offer.service->on_lost(peer_id);
  }
}

// -- sending --------------------------------------------------------------------------------------

cluster::service_list service_hub::own_list(bool wants_answer) const {
  cluster::service_list list{wants_answer, {}, core_.gaps().serial()};
  for (const auto& [name, offer] : own_services_) {
    if (offer.is_listed) list.services.push_back({name, offer.leaving});
  }
  return list;
}

void service_hub::announce(peer& peer_state, bool wants_answer) {
  peer_state.backlog.push(own_list(wants_answer));
  has_backlog_ = true;
}

void service_hub::announce_to_all() {
  for (auto& [id, peer_state] : peers_) announce(peer_state, /*wants_answer=*/false);
  for (auto& [id, route] : tunnels_) announce(route);
}

void service_hub::send(const std::string& name, const node_id& target, const bytes& message) {
  const auto peer_entry = peers_.find(target);
  if (peer_entry == peers_.end() || message.size() > cluster::service_bytes_max) return;
  const auto total = static_cast<std::uint32_t>(message.size());
  const bool is_tunnelled = !tunnels_.empty() && uses_tunnel(find(name), target);
  for (std::uint32_t offset = 0; offset < total; offset += part_bytes_max) {
    auto part =
        total <= part_bytes_max ? message : bytes(message.view().substr(offset, part_bytes_max));
    cluster::service_data next{name, total, offset, std::move(part)};
    if (is_tunnelled) {
      push(tunnels_.at(target), next);
    } else {
      peer_entry->second.backlog.push(std::move(next));
    }
  }
  has_backlog_ = true;
}

priority service_hub::priority_of(const cluster::message& message) const {
  const auto* const part = std::get_if<cluster::service_data>(&message);
  const auto sender = part == nullptr ? own_services_.end() : own_services_.find(part->service);
  return sender != own_services_.end() && sender->second.service->is_paced() ? priority::paced
                                                                             : priority::control;
}

void service_hub::note_handover() const {
  for (const auto& [name, offer] : own_services_) {
    if (offer.leaving) offer.service->on_progress();
  }
}

// Bytes that the peer's machine takes count as progress, because on a congested link even the
// acknowledgements of the parts may be late.
void service_hub::delivered_to(const node_id& peer_id) const {
  if (transfers_.contains(peer_id)) note_handover();
}

// Reports each acknowledged large part as progress. On a slow link, emptying the queues takes
// longer than a stopping node waits without progress.
void service_hub::follow_transfers() {
  for (auto entry = transfers_.begin(); entry != transfers_.end();) {
    auto& ends = entry->second;
    const auto* const link = core_.exchange().outgoing(entry->first);
    if (link == nullptr) ends.clear();
    for (; !ends.empty() && ends.front() <= link->acknowledged(); ends.pop_front()) note_handover();
    entry = ends.empty() ? transfers_.erase(entry) : std::next(entry);
  }
}

void service_hub::settle(time_point now) {
  refresh(now);
  settle_tunnels(now);
  follow_transfers();
  if (!std::exchange(has_backlog_, false)) return;
  for (auto& [id, peer_state] : peers_) {
    const auto* const link =
        peer_state.backlog.size_bytes() == 0 ? nullptr : core_.exchange().outgoing(id);
    if (link == nullptr) continue;
    (void)peer_state.backlog.drain(*link, [&, &target = id](const cluster::message& next) {
      (void)core_.exchange().send(target, next, priority_of(next), now);
      if (stream_backlog::bytes_of(next) >= large_bytes) transfers_[target].push_back(link->end());
    });
    has_backlog_ |= peer_state.backlog.size_bytes() != 0;
  }
}

// -- receiving ------------------------------------------------------------------------------------

bool service_hub::receive(const node_id& sender, const cluster::message& message, time_point now) {
  if (const auto* const request = std::get_if<cluster::barrier_request>(&message)) {
    auto& links = core_.exchange();
    const std::uint64_t serial = core_.gaps().serial();
    const cluster::barrier for_source{request->nsp, request->source_number, serial};
    if (links.incoming(request->source) != nullptr) {
      (void)links.send(request->source, for_source, priority::paced, now);
    } else {
      if (early_barriers_.size() == early_barriers_max) early_barriers_.pop_front();
      early_barriers_.emplace_back(request->source, for_source);
    }
    (void)links.send(sender, cluster::barrier{request->nsp, request->target_number, serial},
                     priority::paced, now);
    return true;
  }
  const auto* const list = std::get_if<cluster::service_list>(&message);
  const auto* const part = std::get_if<cluster::service_data>(&message);
  if (list == nullptr && part == nullptr) return false;
  refresh(now);  // A service must know the sender's state before it gets the sender's message.
  const auto peer_entry = peers_.find(sender);
  if (peer_entry == peers_.end()) return true;
  peer& peer_state = peer_entry->second;
  if (list != nullptr) {
    if (!peer_state.services) peer_state.first_serial = list->serial;
    hear(peer_state, *list);
    if (list->asks) announce(peer_state, /*wants_answer=*/false);
  } else if (part->service == tunnel_service) {
    hear_packet(sender, part->payload, now);
  } else if (tunnels_.empty() || !uses_tunnel(find(part->service), sender)) {
    hear(sender, peer_state, *part);
  }
  return true;
}

void service_hub::hear(inbox& path, const cluster::service_list& list) {
  auto& services = path.services.emplace();
  for (const auto& entry : list.services) services[entry.name] = entry.leaving;
  is_stale_ = true;
}

void service_hub::hear(const node_id& id, inbox& path, const cluster::service_data& part) {
  cluster::service* const service = find(part.service);
  if (service != nullptr && part.payload.size() != part.total_bytes) service->on_progress();
  if (part.offset == 0) path.unfinished.clear();
  const std::size_t end = part.offset + part.payload.size();
  if (part.offset != path.unfinished.size() || end > part.total_bytes ||
      part.total_bytes > cluster::service_bytes_max) {
    return;  // The beginning of the message is lost, or its sizes are invalid.
  }
  bytes message = part.payload;
  if (part.payload.size() != part.total_bytes) {
    path.unfinished += part.payload.view();
    if (end != part.total_bytes) return;
    message = bytes(std::exchange(path.unfinished, {}));
  }
  if (service != nullptr) service->on_message(id, std::move(message));
}

}  // namespace gossamer::node
