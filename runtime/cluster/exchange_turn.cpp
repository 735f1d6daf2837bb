// What an exchange does at the end of a turn, and when.
#include "runtime/cluster/exchange.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::cluster {

void exchange::notice(const node_id& peer, link_event what, std::uint64_t count) {
  if (count != 0) effects_.notices.push_back({peer, what, count});
}

void exchange::watch_degraded(peer& p) {
  if (p.degraded == p.out->degraded()) return;
  p.degraded = p.out->degraded();
  notice(p.who.id, p.degraded ? link_event::degraded : link_event::relieved, 1);
}

void exchange::tick(time_point now) {
  requests_.expire(now);
  acks_.expire(now);
  owed_.expire(now);
}

/// Everything that changes a peer calls this, or `index`.
void exchange::touch(peer& p) {
  if (!std::exchange(p.touched, true)) touched_.push_back(p.who.id);
}

bool exchange::fits(const peer& p, std::size_t size_bytes, priority how) const {
  if (how == priority::control) return true;
  const std::size_t all = settings_.link.all_links_bytes_max;
  return held_bytes_ + size_bytes <= all || p.held_bytes + size_bytes <= all / peers_.size();
}

void exchange::index(peer& p, time_point due, std::size_t held_bytes) {
  if (p.due != time_point::max()) dues_.erase({p.due, p.who.id});
  if (due != time_point::max()) dues_.emplace(due, p.who.id);
  p.due = due;
  held_bytes_ = held_bytes_ - p.held_bytes + held_bytes;
  p.held_bytes = held_bytes;
}

time_point exchange::due_of(const peer& p) {
  return p.out ? std::min({p.greet_at, p.out->wake(), p.in.wake()}) : time_point::max();
}

void exchange::serve(peer& p, time_point now) {
  p.touched = false;
  if (!p.out) return;
  greet(p, now);
  if (const auto due = p.in.due(now)) p.out->attach(*due);
  p.in.handed_over();
  for (bytes& content : p.out->flush(now)) {
    effects_.batches.push_back({p.who.id, std::move(content)});
  }
  watch_degraded(p);
  index(p, due_of(p), p.out->queued_bytes() + p.out->flying_bytes());
}

exchange_effects exchange::take(time_point now) {
  for (const auto& [due, id] : dues_) {
    if (due > now) break;
    touch(peers_.at(id));
  }
  for (const node_id& id : std::exchange(touched_, {})) {
    if (const auto at = peers_.find(id); at != peers_.end()) serve(at->second, now);
  }
  effects_.requests = requests_.take_finished();
  effects_.acks = acks_.take_finished();
  return std::exchange(effects_, {});
}

time_point exchange::wake() const {
  time_point first = std::min({requests_.deadline(), acks_.deadline(), owed_.deadline()});
  if (!dues_.empty()) first = std::min(first, dues_.begin()->first);
  for (const node_id& id : touched_) {
    if (const auto at = peers_.find(id); at != peers_.end()) {
      first = std::min(first, due_of(at->second));
    }
  }
  return first;
}

}  // namespace gossamer::cluster
