#include "runtime/node/service_hub.hpp"

#include "runtime/base/release_memory.hpp"
#include "runtime/node/node_core.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

using cluster::priority;
using cluster::service_state;

void service_hub::add(const std::string& name, std::shared_ptr<cluster::service> what) {
  own_[name] = {std::move(what)};
  is_stale_ = true;
  announce_to_all();
}

void service_hub::set_leaving(const std::string& name) {
  const auto found = own_.find(name);
  if (found != own_.end() && !std::exchange(found->second.leaving, true)) announce_to_all();
}

void service_hub::remove(const std::string& name) {
  if (own_.erase(name) != 0) announce_to_all();
}

void service_hub::set_joined(bool has_joined) {
  is_stale_ |= std::exchange(has_joined_, has_joined) != has_joined;
}

void service_hub::paused() {
  ++pauses_;
  merged();
  for (const auto& [name, one] : own_) one.what->on_pause();
}

cluster::service* service_hub::find(const std::string& name) const {
  const auto found = own_.find(name);
  return found == own_.end() ? nullptr : found->second.what.get();
}

void service_hub::ended_holding(const node_id& who) {
  constexpr std::size_t count_max = 64;
  if (std::ranges::count(ended_holding_, who) != 0) return;
  if (ended_holding_.size() == count_max) ended_holding_.erase(ended_holding_.begin());
  ended_holding_.push_back(who);
  is_stale_ = true;
}

// -- members --------------------------------------------------------------------------------------

// The member has got no broadcast of this node yet, so the barriers are still in their place.
void service_hub::met(const node_id& who, time_point now) {
  for (const auto& [source, barrier] : early_barriers_) {
    if (source == who) (void)core_.exchange().send(who, barrier, priority::control, now);
  }
  std::erase_if(early_barriers_, [&who](const auto& one) { return one.first == who; });
}

void service_hub::check_scope(const node_id& id, peer& one) {
  if (one.has_other_scope || own_.empty() || !one.services || one.services->empty()) return;
  const auto scope_of = [](const auto& entry) {
    return std::string_view(entry.first).substr(0, entry.first.find(cluster::after_scope));
  };
  if (std::ranges::find_first_of(*one.services, own_, {}, scope_of, scope_of) !=
      one.services->end())
    return;
  one.has_other_scope = true;
  core_.report_other_scope(id, scope_of(*one.services->begin()));
}

void service_hub::follow_members() {
  std::erase_if(peers_, [this](const auto& one) { return !core_.exchange().is_up(one.first); });
  const bool is_renewed = std::exchange(self_, core_.self().id) != core_.self().id;
  std::erase_if(tunnels_,
                [&](const auto& one) { return is_renewed || !peers_.contains(one.first); });
  awaits_lists_ = false;
  for (const auto* m : core_.swim().live()) {
    const auto* const link = core_.exchange().outgoing(m->record.id);
    if (link == nullptr) continue;
    const auto [at, is_new] = peers_.try_emplace(m->record.id);
    peer& one = at->second;
    one.domain = domain_of(m->record);
    one.is_supported = link->version() >= cluster::version_services;
    if (is_new || is_renewed) announce(one, true);
    awaits_lists_ |= one.is_supported && !one.services;
    check_scope(m->record.id, one);
  }
  std::set<node_id> absent = core_.taken_over();
  // An absent member costs every session that moves a cursor, and few return after their hold.
  constexpr std::size_t given_up_max = 4;
  const std::size_t count_max = absent.size() + given_up_max;
  const auto& gone = core_.swim().gone();
  for (auto id = gone.rbegin(); id != gone.rend() && absent.size() < count_max; ++id) {
    if (!peers_.contains(*id) && core_.exchange().incoming(*id) != nullptr) absent.insert(*id);
  }
  absent_.assign(absent.begin(), absent.end());
}

cluster::roster service_hub::roster_for(const std::string& name) const {
  cluster::roster made{self_, has_joined_, {}, merges_, absent_, ended_holding_, pauses_};
  made.domain = domain_of(core_.self());
  made.has_quorum = has_quorum_;
  const auto note_held = [&](const membership::member* m) {
    made.has_held = true;
    made.has_silent |= m != nullptr && !m->record.leaving && !core_.has_ended(*m);
  };
  for (const node_id& id : core_.taken_over()) note_held(core_.swim().find(id));
  const cluster::service* const of = find(name);
  for (const auto& [id, one] : peers_) {
    const auto* const member = core_.swim().find(id);
    if (member == nullptr || core_.has_ended(*member)) continue;
    if (of->is_relayed() && unreachable_.contains(id)) {
      made.absent.insert(std::ranges::lower_bound(made.absent, id), id);
      note_held(member);
      continue;
    }
    auto state = one.is_supported ? service_state::unknown : service_state::unsupported;
    const auto& services =
        uses_tunnel(of, id) && tunnels_.at(id).services ? tunnels_.at(id).services : one.services;
    if (services) {
      const auto found = services->find(name);
      state = found == services->end() ? service_state::absent
              : found->second          ? service_state::leaving
                                       : service_state::present;
    }
    made.peers.push_back({id, state, one.first_serial, core_.exchange().missed_removal(id),
                          member->record.tag, one.domain});
    if (const std::size_t suffix = of->variant_suffix().size(); suffix != 0 && services)
      made.peers.back().has_original = services->contains(name.substr(0, name.size() - suffix));
  }
  return made;
}

void service_hub::update_quorum() {
  constexpr milliseconds interval{100};
  if (members_min_ <= 1 || (has_quorum_ && !is_stale_ && now_ < quorum_check_at_)) return;
  quorum_check_at_ = now_ + interval;
  const auto silent = core_.exchange().silent_since(now_ - silence_max_);
  std::set<std::string_view> names{core_.self().name};  // A node and its replacement count once.
  for (const auto* m : core_.swim().live()) {
    if (only_emits(m->record)) continue;
    const node_id& id = m->record.id;
    const auto around = tunnels_.find(id);
    if (is_linked(id) || (!core_.exchange().is_held(id) && std::ranges::count(silent, id) == 0) ||
        (around != tunnels_.end() && around->second.stream.heard_at() > now_ - silence_max_))
      names.insert(m->record.name);
  }
  const bool has_quorum = names.size() >= members_min_;
  is_stale_ |= std::exchange(has_quorum_, has_quorum) != has_quorum;
}

void service_hub::refresh() {
  update_quorum();
  if (!std::exchange(is_stale_, false) && !awaits_lists_) return;
  follow_members();
  for (auto& [name, one] : own_) {
    auto now = roster_for(name);
    if (now != one.told) one.what->on_roster(one.told.emplace(std::move(now)));
  }
}

void service_hub::lost(const node_id& who) {
  is_stale_ = true;
  const auto found = peers_.find(who);
  if (found == peers_.end()) return;
  found->second.backlog = {};
  transfers_.erase(who);
  release_memory(found->second.unfinished);
  announce(found->second, true);
  if (!core_.exchange().is_up(who)) tunnels_.erase(who);
  for (const auto& [name, one] : own_) {
    if (!uses_tunnel(one.what.get(), who)) one.what->on_lost(who);
  }
}

// -- sending --------------------------------------------------------------------------------------

cluster::service_list service_hub::own_list(bool asks) const {
  cluster::service_list list{asks, {}, core_.gaps().serial()};
  for (const auto& [name, one] : own_) list.services.push_back({name, one.leaving});
  return list;
}

void service_hub::announce(peer& to, bool asks) {
  if (!to.is_supported) return;
  to.backlog.push(own_list(asks));
  has_backlog_ = true;
}

void service_hub::announce_to_all() {
  for (auto& [id, one] : peers_) announce(one, false);
  for (auto& [id, one] : tunnels_) announce(one);
}

void service_hub::send(const std::string& name, const node_id& to, const bytes& message) {
  const auto found = peers_.find(to);
  if (found == peers_.end() || message.size() > cluster::service_bytes_max) return;
  const auto total = static_cast<std::uint32_t>(message.size());
  const bool is_tunnelled = !tunnels_.empty() && uses_tunnel(find(name), to);
  for (std::uint32_t at = 0; at < total; at += part_bytes_max) {
    auto part =
        total <= part_bytes_max ? message : bytes(message.view().substr(at, part_bytes_max));
    cluster::service_data next{name, total, at, std::move(part)};
    if (is_tunnelled) {
      push(tunnels_.at(to), next);
    } else {
      found->second.backlog.push(std::move(next));
    }
  }
  has_backlog_ = true;
}

priority service_hub::priority_of(const cluster::message& what) const {
  const auto* const part = std::get_if<cluster::service_data>(&what);
  const auto sender = part == nullptr ? own_.end() : own_.find(part->service);
  return sender != own_.end() && sender->second.what->is_paced() ? priority::paced
                                                                 : priority::control;
}

void service_hub::note_handover() const {
  for (const auto& [name, one] : own_) {
    if (one.leaving) one.what->on_progress();
  }
}

// On a congested link, even the peer's acknowledgements of the parts may be late.
void service_hub::delivered_to(const node_id& who) const {
  if (transfers_.contains(who)) note_handover();
}

// On a slow link, the queues take more than the patience of a stop. So acknowledgements count.
void service_hub::follow_transfers() {
  for (auto at = transfers_.begin(); at != transfers_.end();) {
    auto& ends = at->second;
    const auto* const link = core_.exchange().outgoing(at->first);
    if (link == nullptr) ends.clear();
    for (; !ends.empty() && ends.front() <= link->acknowledged(); ends.pop_front()) note_handover();
    at = ends.empty() ? transfers_.erase(at) : std::next(at);
  }
}

void service_hub::settle(time_point now) {
  now_ = now;
  update_unreachable(now);
  refresh();
  settle_tunnels(now);
  follow_transfers();
  if (!std::exchange(has_backlog_, false)) return;
  for (auto& [id, one] : peers_) {
    const auto* const link =
        one.backlog.size_bytes() == 0 ? nullptr : core_.exchange().outgoing(id);
    if (link == nullptr) continue;
    (void)one.backlog.drain(*link, [&, &to = id](const cluster::message& next) {
      (void)core_.exchange().send(to, next, priority_of(next), now);
      if (stream_backlog::bytes_of(next) >= large_bytes) transfers_[to].push_back(link->end());
    });
    has_backlog_ |= one.backlog.size_bytes() != 0;
  }
}

// -- receiving ------------------------------------------------------------------------------------

bool service_hub::receive(const node_id& from, const cluster::message& what, time_point now) {
  if (const auto* const asked = std::get_if<cluster::barrier_request>(&what)) {
    auto& links = core_.exchange();
    const std::uint64_t serial = core_.gaps().serial();
    const cluster::barrier for_source{asked->nsp, asked->source_number, serial};
    if (links.incoming(asked->source) != nullptr) {
      (void)links.send(asked->source, for_source, priority::paced, now);
    } else {
      if (early_barriers_.size() == early_barriers_max) early_barriers_.pop_front();
      early_barriers_.emplace_back(asked->source, for_source);
    }
    (void)links.send(from, cluster::barrier{asked->nsp, asked->target_number, serial},
                     priority::paced, now);
    return true;
  }
  const auto* const list = std::get_if<cluster::service_list>(&what);
  const auto* const part = std::get_if<cluster::service_data>(&what);
  if (list == nullptr && part == nullptr) return false;
  now_ = now;
  update_unreachable(now);
  refresh();  // a service knows the sender's state before its message
  const auto found = peers_.find(from);
  if (found == peers_.end()) return true;
  peer& sender = found->second;
  if (list != nullptr) {
    if (!sender.services) sender.first_serial = list->serial;
    hear(sender, *list);
    if (list->asks) announce(sender, false);
  } else if (part->service == tunnel_service) {
    hear_packet(from, part->payload, now);
  } else if (tunnels_.empty() || !uses_tunnel(find(part->service), from)) {
    hear(from, sender, *part);
  }
  return true;
}

void service_hub::hear(inbox& from, const cluster::service_list& list) {
  auto& services = from.services.emplace();
  for (const auto& one : list.services) services[one.name] = one.leaving;
  is_stale_ = true;
}

void service_hub::hear(const node_id& id, inbox& from, const cluster::service_data& part) {
  cluster::service* const to = find(part.service);
  if (to != nullptr && part.payload.size() != part.total_bytes) to->on_progress();
  if (part.offset == 0) from.unfinished.clear();
  const std::size_t end = part.offset + part.payload.size();
  if (part.offset != from.unfinished.size() || end > part.total_bytes ||
      part.total_bytes > cluster::service_bytes_max) {
    return;  // its beginning is lost
  }
  bytes whole = part.payload;
  if (part.payload.size() != part.total_bytes) {
    from.unfinished += part.payload.view();
    if (end != part.total_bytes) return;
    whole = bytes(std::exchange(from.unfinished, {}));
  }
  if (to != nullptr) to->on_message(id, std::move(whole));
}

}  // namespace gossamer::node
