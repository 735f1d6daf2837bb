#include "runtime/node/service_hub.hpp"

#include "runtime/base/release_memory.hpp"
#include "runtime/node/node_core.hpp"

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

void service_hub::follow_members() {
  std::erase_if(peers_, [this](const auto& one) { return !core_.exchange().is_up(one.first); });
  const bool is_renewed = std::exchange(self_, core_.self().id) != core_.self().id;
  awaits_lists_ = false;
  for (const auto* m : core_.swim().live()) {
    const auto* const link = core_.exchange().outgoing(m->record.id);
    if (link == nullptr) continue;
    const auto [at, is_new] = peers_.try_emplace(m->record.id);
    peer& one = at->second;
    one.is_supported = link->version() >= cluster::version_services;
    if (is_new || is_renewed) announce(one, true);
    awaits_lists_ |= one.is_supported && !one.services;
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
  for (const auto& [id, one] : peers_) {
    const auto* const member = core_.swim().find(id);
    if (member == nullptr || core_.has_ended(*member)) continue;
    auto state = one.is_supported ? service_state::unknown : service_state::unsupported;
    if (one.services) {
      const auto found = one.services->find(name);
      state = found == one.services->end() ? service_state::absent
              : found->second              ? service_state::leaving
                                           : service_state::present;
    }
    made.peers.push_back(
        {id, state, one.first_serial, core_.exchange().missed_removal(id), member->record.tag});
  }
  return made;
}

void service_hub::refresh() {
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
  release_memory(found->second.unfinished);
  announce(found->second, true);
  for (const auto& [name, one] : own_) one.what->on_lost(who);
}

// -- sending --------------------------------------------------------------------------------------

void service_hub::announce(peer& to, bool asks) {
  if (!to.is_supported) return;
  cluster::service_list list{asks, {}, core_.gaps().serial()};
  for (const auto& [name, one] : own_) list.services.push_back({name, one.leaving});
  to.backlog.push(std::move(list));
  has_backlog_ = true;
}

void service_hub::announce_to_all() {
  for (auto& [id, one] : peers_) announce(one, false);
}

void service_hub::send(const std::string& name, const node_id& to, const bytes& message) {
  const auto found = peers_.find(to);
  if (found == peers_.end() || message.size() > cluster::service_bytes_max) return;
  const auto total = static_cast<std::uint32_t>(message.size());
  for (std::uint32_t at = 0; at < total; at += part_bytes_max) {
    auto part =
        total <= part_bytes_max ? message : bytes(message.view().substr(at, part_bytes_max));
    found->second.backlog.push(cluster::service_data{name, total, at, std::move(part)});
  }
  has_backlog_ = true;
}

priority service_hub::priority_of(const cluster::message& what) const {
  const auto* const part = std::get_if<cluster::service_data>(&what);
  const auto sender = part == nullptr ? own_.end() : own_.find(part->service);
  return sender != own_.end() && sender->second.what->is_paced() ? priority::paced
                                                                 : priority::control;
}

void service_hub::settle(time_point now) {
  refresh();
  if (!std::exchange(has_backlog_, false)) return;
  for (auto& [id, one] : peers_) {
    const auto* const link =
        one.backlog.size_bytes() == 0 ? nullptr : core_.exchange().outgoing(id);
    if (link == nullptr) continue;
    (void)one.backlog.drain(*link, [&, &to = id](const cluster::message& next) {
      (void)core_.exchange().send(to, next, priority_of(next), now);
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
  refresh();  // a service knows the sender's state before its message
  const auto found = peers_.find(from);
  if (found == peers_.end()) return true;
  if (list != nullptr) hear(found->second, *list);
  if (part != nullptr) hear(from, found->second, *part);
  return true;
}

void service_hub::hear(peer& from, const cluster::service_list& list) {
  if (!from.services) from.first_serial = list.serial;
  auto& services = from.services.emplace();
  for (const auto& one : list.services) services[one.name] = one.leaving;
  if (list.asks) announce(from, false);
  is_stale_ = true;
}

void service_hub::hear(const node_id& id, peer& from, const cluster::service_data& part) {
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
  const auto to = own_.find(part.service);
  if (to != own_.end()) to->second.what->on_message(id, std::move(whole));
}

}  // namespace gossamer::node
