// Accounts for each message of a peer from its arrival until every lane has handled it, so that the
// peer sends no faster than this node works.
#include "runtime/cluster/incoming_link.hpp"

#include "runtime/cluster/message_routing.hpp"

#include <algorithm>
#include <bit>
#include <iterator>
#include <utility>

namespace gossamer::cluster {

namespace {

template <class Each>
void for_each_lane(lane_set lanes, Each visit) {
  for (; lanes != 0; lanes &= lanes - 1) visit(static_cast<std::size_t>(std::countr_zero(lanes)));
}

}  // namespace

/// Switches to `session` if it is newer than the current link session. Returns false if it is
/// older.
bool incoming_link::adopt(std::uint64_t session) {
  if (session < session_) return false;
  if (session == session_) return true;
  const incoming_counters counted = counters_;
  *this = incoming_link(settings_);
  counters_ = counted;
  session_ = session;
  return true;
}

void incoming_link::handed_over() {
  assigned_ = expected_;
  assigned_lost_ = lost_;
}

/// Skips the messages before `position` that will never arrive, and returns their number.
std::uint64_t incoming_link::advance_over(std::uint64_t position, std::uint64_t position_bytes) {
  if (position <= expected_) return 0;
  const bool all_assigned = assigned_ == expected_;
  const std::uint64_t missing = position - expected_;
  expected_ = position;
  expected_bytes_ = std::max(expected_bytes_, position_bytes);
  lost_ += missing;
  counters_.lost += missing;
  if (all_assigned) handed_over();
  return missing;
}

result<std::vector<numbered_message>> incoming_link::accept(batch decoded, time_point now) {
  const std::uint64_t end = decoded.head.sequence + decoded.count;
  if (!adopt(decoded.head.session) || end <= expected_) {
    counters_.duplicates += decoded.count;
    return std::vector<numbered_message>();
  }
  if (decoded.head.sequence > expected_) return errc::out_of_order;
  counters_.skipped += decoded.skipped_count;
  counters_.duplicates += std::erase_if(decoded.messages, [this](const numbered_message& numbered) {
    return numbered.sequence < expected_;
  });
  std::size_t fresh_bytes = 0;
  for (const numbered_message& numbered : decoded.messages) fresh_bytes += numbered.size_bytes;
  // One message may be larger than the window if nothing else is in flight.
  if (outstanding_bytes_ != 0 && outstanding_bytes_ + fresh_bytes > settings_.window_bytes) {
    return errc::over_window;
  }
  const bool was_handed_over = assigned_ == expected_;
  const std::size_t outstanding_before = outstanding_bytes_;
  bool needs_credit = decoded.skipped_count != 0;
  for (const numbered_message& numbered : decoded.messages) {
    if (is_bookkeeping(numbered.content)) continue;
    // `assign` decides whether a broadcast needs credit soon.
    needs_credit |= !std::holds_alternative<broadcast>(numbered.content);
    outstanding_.emplace_hint(outstanding_.end(), numbered.sequence,
                              unhandled_message{numbered.size_bytes});
    outstanding_bytes_ += numbered.size_bytes;
  }
  expected_ = end;
  expected_bytes_ =
      std::max(expected_bytes_ + fresh_bytes, decoded.head.bytes_before + decoded.size_bytes);
  counters_.received += decoded.messages.size();
  if (needs_credit) {
    report_by(now + settings_.report_after);
  } else if (was_handed_over && outstanding_bytes_ == outstanding_before) {
    handed_over();
  }
  if (outstanding_bytes_ > settings_.window_bytes / 2) {
    forgive_at_ = std::min(forgive_at_, now + settings_.lane_timeout);
  }
  return std::move(decoded.messages);
}

incoming_link::news incoming_link::heard(const heartbeat& beat) {
  if (beat.position >= position_max || beat.position_bytes >= position_max || !adopt(beat.session))
    return {};
  // The sender may wait, so answer at once. Its next message may need the whole window.
  if (beat.needs_answer) report_at_ = forgive_at_ = time_point::min();
  news losses;
  if (expected_ < std::min(beat.position, beat.actor_lost_before)) losses.worst = retention::actor;
  if (expected_ < std::min(beat.position, beat.held_lost_before)) losses.worst = retention::held;
  losses.is_reset = beat.resets > resets_;
  resets_ = std::max(resets_, beat.resets);
  stale_before_ = std::max(stale_before_, beat.stale_before);
  losses.lost = advance_over(beat.position, beat.position_bytes);
  return losses;
}

bool incoming_link::is_stalled(std::size_t lane, time_point now) const {
  const backlog& lane_backlog = backlogs_[lane];
  return lane_backlog.size_bytes != 0 && now - lane_backlog.moved_at >= settings_.lane_timeout;
}

bool incoming_link::has_space(std::size_t lane, std::size_t size, time_point now) const {
  std::size_t space = settings_.window_bytes;
  if (is_stalled(lane, now)) space -= std::min(space, held_bytes_ + size);
  return backlogs_[lane].size_bytes == 0 || backlogs_[lane].size_bytes + size <= space;
}

/// Stops counting messages against the window that only stalled lanes still hold. This frees half
/// of the window for the other lanes, or all of it if the sender waits.
void incoming_link::forgive(time_point now) {
  const bool sender_waits = forgive_at_ == time_point::min();
  const std::size_t kept_bytes = sender_waits ? 0 : settings_.window_bytes / 2;
  lane_set stalled_lanes = 0;
  for (std::size_t lane = 0; lane < backlogs_.size(); ++lane) {
    if (is_stalled(lane, now)) stalled_lanes |= lane_set{1} << lane;
  }
  std::vector<unhandled_message*> stalled_messages;
  std::size_t stalled_bytes = 0;
  for (auto& [sequence, unhandled] : outstanding_) {
    if (unhandled.forgiven || unhandled.lanes == 0 || (unhandled.lanes & ~stalled_lanes) != 0)
      continue;
    stalled_messages.push_back(&unhandled);
    stalled_bytes += unhandled.size_bytes;
  }
  for (auto unhandled = stalled_messages.begin(); stalled_bytes > kept_bytes; ++unhandled) {
    (*unhandled)->forgiven = true;
    stalled_bytes -= (*unhandled)->size_bytes;
    outstanding_bytes_ -= (*unhandled)->size_bytes;
    report_by(now);
  }
}

lane_set incoming_link::assign(const message_place& place, lane_set lanes, priority urgency,
                               time_point now, std::size_t count) {
  const auto entry = outstanding_.find(place.sequence);
  if (place.session != session_ || entry == outstanding_.end() || entry->second.lanes != 0)
    return lanes;
  unhandled_message& unhandled = entry->second;
  auto next = std::next(entry);
  for (std::size_t i = 1; i < count && next != outstanding_.end(); ++i) {
    unhandled.size_bytes += next->second.size_bytes;
    next = outstanding_.erase(next);
  }
  if (lanes == 0) {
    outstanding_bytes_ -= unhandled.size_bytes;
    outstanding_.erase(entry);
    return 0;
  }
  report_by(now + settings_.report_after);
  for_each_lane(lanes, [&](std::size_t lane) {
    if (urgency != priority::control && !has_space(lane, unhandled.size_bytes, now)) return;
    unhandled.lanes |= lane_set{1} << lane;
  });
  const lane_set allowed = unhandled.lanes;
  for_each_lane(allowed, [&](std::size_t lane) {
    backlog& lane_backlog = backlogs_[lane];
    if (lane_backlog.size_bytes == 0) lane_backlog.moved_at = now;
    lane_backlog.size_bytes += unhandled.size_bytes;
  });
  if (allowed != 0) held_bytes_ += unhandled.size_bytes;
  if (allowed != lanes) {
    dropped_ += count;
    counters_.dropped += count;
  }
  if (allowed == 0) consumed(place, now);
  return allowed;
}

void incoming_link::consumed(const message_place& place, time_point now, lane_set lanes) {
  const auto entry = outstanding_.find(place.sequence);
  if (place.session == session_ && entry != outstanding_.end()) release(entry, lanes, now);
}

void incoming_link::consumed_through(const message_place& place, lane_index lane, time_point now) {
  if (place.session != session_) return;
  std::uint64_t& next = backlogs_[static_cast<std::size_t>(lane)].next;
  auto entry = outstanding_.lower_bound(next);
  while (entry != outstanding_.end() && entry->first <= place.sequence) {
    const auto current = entry++;
    if ((current->second.lanes & set_of(lane)) != 0) release(current, set_of(lane), now);
  }
  next = std::max(next, place.sequence + 1);
}

/// Notes that `lanes` have handled a message. After its last lane, its bytes leave the window.
void incoming_link::release(outstanding_map::iterator entry, lane_set lanes, time_point now) {
  unhandled_message& unhandled = entry->second;
  const bool was_assigned = unhandled.lanes != 0;
  for_each_lane(unhandled.lanes & lanes, [&](std::size_t lane) {
    backlogs_[lane].size_bytes -= unhandled.size_bytes;
    backlogs_[lane].moved_at = now;
  });
  unhandled.lanes &= ~lanes;
  if (unhandled.lanes != 0) return;
  if (was_assigned) held_bytes_ -= unhandled.size_bytes;
  if (!unhandled.forgiven) outstanding_bytes_ -= unhandled.size_bytes;
  outstanding_.erase(entry);
  report_by(now + settings_.report_after);
}

std::optional<credit> incoming_link::due(time_point now) {
  if (now >= forgive_at_) {
    forgive(now);
    const bool is_tight = outstanding_bytes_ > settings_.window_bytes / 2;
    forgive_at_ = is_tight ? now + settings_.lane_timeout / 2 : time_point::max();
  }
  const std::uint64_t free_bytes = expected_bytes_ - outstanding_bytes_;
  const bool has_freed_much =
      free_bytes - reported_bytes_ >= std::max<std::size_t>(settings_.window_bytes / 4, 1);
  if (session_ == 0) report_at_ = time_point::max();
  if (session_ == 0 || (!has_freed_much && now < report_at_)) return std::nullopt;
  reported_bytes_ = free_bytes;
  report_at_ = assigned_ == expected_ ? time_point::max() : now + settings_.report_after;
  return credit{session_, assigned_, assigned_lost_, dropped_, free_bytes};
}

}  // namespace gossamer::cluster
