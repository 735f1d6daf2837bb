// Finds each gap whose messages never entered a link, or whose sender has ended.
#include "runtime/node/gap_detector.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/node/node_core.hpp"
#include "runtime/node/node_metadata.hpp"

namespace gossamer::node {

using cluster::priority;
using membership::member_record;

void gap_detector::report(const node_id& source, gap_cause cause) {
  gaps_.push_back({source, cluster::link_event::gap, 0, cause});
}

bool gap_detector::receive(time_point now, const node_id& sender, const cluster::message& message) {
  if (const auto* const earlier = std::get_if<cluster::earlier_events>(&message)) {
    // While a node joins, it meets the members that the sources of its sessions know.
    if (first_client_at_ <= earlier->issued_at || (has_moved_sessions_ && core_.has_joined()))
      report(sender, gap_cause::partition);
  } else if (const auto* const skipped = std::get_if<cluster::rooms_skipped>(&message)) {
    if (had_joined(now, sender, *skipped)) report(sender, gap_cause::unreachable);
  } else if (const auto* const ended = std::get_if<cluster::source_ended>(&message)) {
    // A source that is linked to this node reports its losses itself.
    if (core_.exchange().state_of(ended->source) != cluster::link_state::working ||
        ended->is_certain) {
      report_ended(ended->source);
    }
  } else if (const auto* const query = std::get_if<cluster::cursor_query>(&message)) {
    (void)core_.exchange().send(sender, answer(sender, *query), priority::control, now);
  } else {
    has_moved_sessions_ |= std::holds_alternative<cluster::barrier>(message);
    return false;
  }
  return true;
}

// -- meetings -------------------------------------------------------------------------------------

void gap_detector::met(time_point now, const node_id& peer_id) {
  complete_after_.try_emplace(peer_id, serial_);
  if (!known_until_.try_emplace(peer_id, now).second) return skipped_confirmation(now, peer_id);
  if (published_at_ == time_point::min()) return;
  (void)core_.exchange().send(peer_id, cluster::earlier_events{published_at_}, priority::control,
                              now);
}

// -- sessions that have moved ---------------------------------------------------------------------

void gap_detector::count(cluster::message& message, bool is_filtered,
                         std::span<const std::uint64_t> removed) {
  std::uint64_t* const serial = serial_of(message);
  if (serial == nullptr) return;
  *serial = ++serial_;
  if (!std::holds_alternative<cluster::broadcast>(message)) {
    removals_.add(serial_, removed);
  } else if (!is_filtered) {
    unfiltered_.add(serial_);
  }
}

// A peer that is up gets everything after the current serial. For a peer that is down, such a
// serial is known only when it is met again.
void gap_detector::discarded(const node_id& target) {
  complete_after_.erase(target);
  if (core_.exchange().is_up(target)) complete_after_[target] = serial_;
}

cluster::cursor_answer gap_detector::answer(const node_id& sender,
                                            const cluster::cursor_query& query) const {
  const auto complete = complete_after_.find(sender);
  const std::uint64_t through =
      std::max(query.through, complete == complete_after_.end() ? serial_ : complete->second);
  bool lacks_events = forgotten_serial_ > query.after || unfiltered_.has_any(query.after, through);
  const std::set<std::uint64_t> rooms(query.room_keys.begin(), query.room_keys.end());
  for (auto event = filtered_.rbegin(); !lacks_events && event != filtered_.rend(); ++event) {
    if (event->last_serial <= query.after) break;
    const bool was_early = std::max(event->first_serial, query.after + 1) <= through;
    const bool was_sent =
        std::ranges::contains(event->targets, static_cast<std::uint32_t>(sender.low));
    lacks_events = (was_early || !was_sent) && rooms.contains(event->room);
  }
  return {query.nsp, query.number, lacks_events,
          removals_.selects(query.room_keys, query.after, through), serial_};
}

// -- filtered rooms -------------------------------------------------------------------------------

void gap_detector::filtered(time_point now, std::span<const directory::room_key> rooms,
                            std::span<const node_id> targets) {
  filtered_event next{0, now, {}, serial_, serial_};
  for (const node_id& id : targets) next.targets.push_back(static_cast<std::uint32_t>(id.low));
  for (const directory::room_key& room : rooms) {
    next.room = room.hash;
    if (!filtered_.empty() && filtered_.back().room == next.room &&
        filtered_.back().targets == next.targets) {
      filtered_.back().issued_at = now;
      filtered_.back().last_serial = serial_;
      continue;
    }
    filtered_.push_back(next);
    if (filtered_.size() <= filtered_max) continue;
    forgotten_until_ = filtered_.front().issued_at;
    forgotten_serial_ = filtered_.front().last_serial;
    filtered_.pop_front();
  }
}

void gap_detector::heard_interest(time_point now, const node_id& sender, time_point issued_at) {
  // The margin covers the wait of a join for its publication, and the error of the converted time.
  constexpr milliseconds margin{100};
  // A frame without a deadline has no time; see `node_core::issue_time`.
  if (issued_at == time_point{}) return;
  if (now - issued_at >= timeouts::late_join()) return report_skipped(now, sender);
  time_point& until = known_until_[sender];
  until = std::max(until, issued_at - margin);
}

void gap_detector::report_skipped(time_point now, const node_id& target) {
  const auto found = known_until_.find(target);
  if (found == known_until_.end()) return;
  const time_point since = std::exchange(found->second, now);
  std::map<std::uint64_t, time_point> latest;
  if (forgotten_until_ >= since) latest[0] = forgotten_until_;
  for (auto event = filtered_.rbegin(); event != filtered_.rend() && event->issued_at >= since;
       ++event) {
    if (!std::ranges::contains(event->targets, static_cast<std::uint32_t>(target.low)))
      latest.try_emplace(event->room, event->issued_at);
  }
  if (latest.empty()) return;
  cluster::rooms_skipped skipped;
  for (const auto& [room, issued_at] : latest) skipped.rooms.push_back({room, issued_at});
  (void)core_.exchange().send(target, skipped, priority::control, now);
}

/// Returns true if this node may have joined a room before the sender left it out of an event
/// there.
bool gap_detector::had_joined(time_point now, const node_id& sender,
                              const cluster::rooms_skipped& skipped) const {
  time_point until = now - timeouts::late_join();
  if (const auto relied = relied_until_.find(sender); relied != relied_until_.end())
    until = std::max(until, relied->second);
  const auto joins = core_.directory().unconfirmed_joins(sender, until);
  if (!joins) return true;
  time_point first = time_point::max();
  for (const auto& [room, joined_at] : *joins) first = std::min(first, joined_at);
  return std::ranges::any_of(skipped.rooms, [&](const auto& skipped_room) {
    if (skipped_room.room == 0) return first <= skipped_room.issued_at;
    const auto join = joins->find(skipped_room.room);
    return join != joins->end() && join->second <= skipped_room.issued_at;
  });
}

// -- sources that end -----------------------------------------------------------------------------

/// Reports the gap of an ended source only once, although each member may pass on the same end.
void gap_detector::report_ended(const node_id& source) {
  if (std::ranges::contains(ended_, source)) return;
  if (ended_.size() == ended_max) ended_.pop_front();
  ended_.push_back(source);
  report(source, gap_cause::unreachable);
}

void gap_detector::abandoned_by(time_point now, const member_record& source) {
  if (has_unsent_for(source.metadata, core_.self().id)) report_ended(source.id);
  if (core_.exchange().is_up(source.id)) return;
  // The source's unsent messages for another node may be for a session that has moved here.
  if (has_unsent(source.metadata)) core_.services().ended_holding(source.id);
  const cluster::source_ended notice{source.id, core_.exchange().incoming(source.id) == nullptr};
  // The exchange remembers a limited number of members that are down. The maps here follow it.
  const auto is_forgotten = [this](const auto& entry) {
    return core_.exchange().incoming(entry.first) == nullptr;
  };
  std::erase_if(known_until_, is_forgotten);
  std::erase_if(relied_until_, is_forgotten);
  std::erase_if(complete_after_, is_forgotten);
  for (const auto& [id, until] : known_until_) {
    if (id != source.id && has_unsent_for(source.metadata, id)) {
      (void)core_.exchange().send(id, notice, priority::control, now);
    }
  }
}

void gap_detector::ended_silently(const member_record& record) {
  if (silently_ended_.size() == ended_max) silently_ended_.pop_front();
  silently_ended_.push_back(record.name);
}

// If the next boot had been running for a while before it met this node, then the silence was a
// partition and no crash. The earlier boot may have held messages.
void gap_detector::linked(const node_id& id) {
  std::erase(ended_, id);
  const auto* const greeting = core_.exchange().hello_of(id);
  if (std::erase(silently_ended_, core_.name_of(id)) != 0 && greeting != nullptr &&
      greeting->was_apart) {
    report(id, gap_cause::partition);
  }
}

}  // namespace gossamer::node
