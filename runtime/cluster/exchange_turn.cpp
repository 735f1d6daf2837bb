// What an exchange does at the end of a turn, and when: heartbeats, deadlines and gaps.
#include "runtime/cluster/exchange.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::cluster {

// -- gaps -----------------------------------------------------------------------------------------

void exchange::discard(peer& p, gap_cause why) {
  effects_.notices.push_back({p.who.id, link_event::discarded, p.out.discard(why), why});
}

/// An open gap covers this loss, and is reported when the link works.
void exchange::missed(peer& p, gap_cause why) {
  effects_.notices.push_back({p.who.id, link_event::missed, 0, why});
  if (open_gaps_.contains(p.who.id)) return;
  effects_.notices.push_back({p.who.id, link_event::gap, 0, why});
}

void exchange::link_works(peer& p) {
  if (p.health->state() == link_state::working) return;
  if (p.health->state() != link_state::connecting) {
    effects_.notices.push_back({p.who.id, link_event::restored});
  }
  p.health->works();
  if (const auto open = open_gaps_.extract(p.who.id)) {
    effects_.notices.push_back({p.who.id, link_event::gap, 0, open.mapped()});
  }
}

bool exchange::overflows(const peer& p, time_point now) const {
  if (p.out.overflows(now)) return true;
  const std::size_t all = settings_.link.all_links_bytes_max;
  return held_bytes_ > all && p.held_bytes > all / peers_.size() && p.out.is_stalled(now);
}

void exchange::watch(peer& p, time_point now) {
  if (p.health->times_out(now)) effects_.notices.push_back({p.who.id, link_event::timed_out});
  if (overflows(p, now)) discard(p, gap_cause::overflow);
  const link_state before = p.health->state();
  if (!p.health->worsens(now)) return;
  if (before == link_state::connecting) {
    return effects_.notices.push_back({p.who.id, link_event::missing});
  }
  // Again and again, so that no message arrives much later than it was sent.
  discard(p, gap_cause::unreachable);
  if (before == link_state::unreachable) return;
  open_gaps_[p.who.id] = gap_cause::unreachable;
  effects_.notices.push_back({p.who.id, link_event::gap, 0, gap_cause::unreachable});
}

// -- turns ----------------------------------------------------------------------------------------

/// Everything that changes a peer calls this, or `index`.
void exchange::touch(peer& p) {
  if (!std::exchange(p.touched, true)) touched_.push_back(p.who.id);
}

void exchange::index(peer& p, time_point due, std::size_t held_bytes, std::size_t pressure) {
  if (due != p.due) {
    dues_.erase({p.due, p.who.id});
    if (due != time_point::max()) dues_.emplace(due, p.who.id);
    p.due = due;
  }
  held_bytes_ = held_bytes_ - p.held_bytes + held_bytes;
  p.held_bytes = held_bytes;
  if (pressure == 0) {
    pressures_.erase(p.who.id);
  } else {
    pressures_[p.who.id] = pressure;
  }
}

std::size_t exchange::pressure() const {
  std::size_t highest = 0;
  for (const auto& [id, one] : pressures_) highest = std::max(highest, one);
  return highest;
}

/// Repeats this node's hello until it has the peer's. A hello can be lost, or arrive before the
/// peer knows this node.
void exchange::greet(peer& p, time_point now) {
  if (now < p.greet_at) return;
  const bool asks = !p.its_hello.has_value();
  p.greet_at = asks ? now + settings_.link.heartbeat_interval : time_point::max();
  effects_.batches.push_back(
      {p.who.id,
       {encode_hello({settings_.versions, settings_.link.window_bytes, asks, p.was_apart})}});
}

void exchange::serve(peer& p, time_point now) {
  p.touched = false;
  if (!p.health) return;
  greet(p, now);
  if (const auto due = p.in.due(now)) p.out.attach(*due);
  p.in.handed_over();
  watch(p, now);
  for (batch_parts& parts : p.out.flush(now)) {
    effects_.batches.push_back({p.who.id, std::move(parts)});
  }
  const time_point due = std::min(
      {p.greet_at, p.out.wake(), p.out.progress_deadline(now), p.in.wake(), p.health->wake()});
  index(p, due, p.out.queued_bytes() + p.out.flying_bytes(), p.out.pressure(now));
}

exchange_effects exchange::take(time_point now) {
  requests_.expire(now);
  acks_.expire(now);
  for (const auto& [due, id] : dues_) {
    if (due > now) break;
    touch(peers_.at(id));
  }
  for (const node_id& id : touched_) {
    if (const auto at = peers_.find(id); at != peers_.end()) serve(at->second, now);
  }
  touched_.clear();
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
