// Stores events for clients that may reconnect, and decides which events to drop. A gap forbids
// recovery for each client that may have been disconnected at that time.
#include "actors/recovery/recovery_log.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>

namespace gossamer::detail {

recovery_tail::recovery_tail(recovery_log& log, recovery_offset start)
    : place_(static_cast<std::uint32_t>(log.tails_.size())),
      base_(start),
      gaps_passed_(log.gaps_),
      log_(log) {
  log.tails_.push_back(this);
}

recovery_tail::~recovery_tail() {
  (void)log_.clear(*this);
  auto& tails = log_.tails_;
  GOSSAMER_CHECK(place_ < tails.size() && tails[place_] == this);
  tails[place_] = tails.back();
  tails[place_]->place_ = place_;
  tails.pop_back();
  log_.tails_left_ = std::min(log_.tails_left_, tails.size());
}

// -- events ---------------------------------------------------------------------------------------

// The low bits name this log's thread, so that no two logs of a node make the same offset.
recovery_offset recovery_log::next_offset() {
  constexpr unsigned lane_bits = 6;
  return (++last_offset_ << lane_bits) | static_cast<std::uint64_t>(lane_);
}

recovery_log::added_event recovery_log::add(event_ptr event, time_point now) {
  bytes_ += event->cost;
  if (event->positions_++ == 0) {
    ++totals_.events;
    totals_.bytes += event->cost;
  }
  expire_at_ = std::min(expire_at_, now + limits_.age_max + milliseconds(1));
  entry& added = entries_.emplace(end_, entry{std::move(event), now, 1}).first->second;
  return {end_++, &added};
}

recovery_log::added_event recovery_log::import(const event_ptr& event, time_point now) {
  const auto [position, is_new] = imported_.try_emplace(event->offset, end_);
  entry& stored = is_new ? *add(event, now).log_entry : entries_.find(position->second)->second;
  if (!is_new) ++stored.users;
  stored.is_imported = true;
  stored.added_at = now;
  return {position->second, &stored};
}

bool recovery_log::release(std::uint64_t position) {
  const auto position_entry = entries_.find(position);
  if (--position_entry->second.users != 0) return false;
  const event_ptr event = std::move(position_entry->second.event);
  if (position_entry->second.is_imported) imported_.erase(event->offset);
  entries_.erase(position_entry);
  bytes_ -= event->cost;
  if (--event->positions_ != 0) return false;
  --totals_.events;
  totals_.bytes -= event->cost;
  return true;
}

void recovery_log::set_gaps(std::uint64_t count, bool end_all) {
  gaps_end_all_ = end_all;
  if (std::exchange(gaps_, count) != count) after_gap_ = end_;
}

// -- tails ----------------------------------------------------------------------------------------

void recovery_log::record(recovery_tail& tail, const added_event& event) {
  constexpr std::uint64_t position_mask = (std::uint64_t{1} << 48U) - 1;
  if (tail.is_broken_) return;
  auto& last = tail.last_;
  if (last.count != last.count_max && std::uint64_t{last.first} + last.count == event.position) {
    ++last.count;
  } else {
    if (last.count != 0) tail.earlier_.push_back(last);
    last = {event.position & position_mask, 1};
  }
  ++tail.end_;
  ++event.log_entry->users;
  tail.bytes_ += event.log_entry->event->cost;
  if (tail.size() <= limits_.tail_max) return;
  (void)drop_front(tail);
  has_overflowed_ |= tail.is_broken_;
}

recovery_tail::run& recovery_log::front_of(recovery_tail& tail) {
  return tail.earlier_.empty() ? tail.last_ : tail.earlier_[tail.first_run_];
}

std::size_t recovery_log::pop(recovery_tail& tail) {
  auto& front = front_of(tail);
  const std::uint64_t position = front.first++;
  auto& runs = tail.earlier_;
  --front.count;
  if (std::uint64_t{front.count} == 0 && !runs.empty() && 2 * ++tail.first_run_ >= runs.size()) {
    runs.erase(runs.begin(),
               runs.begin() + static_cast<std::ptrdiff_t>(std::exchange(tail.first_run_, 0)));
  }
  const stored_event& event = *entries_.find(position)->second.event;
  tail.base_ = event.offset;
  tail.bytes_ -= event.cost;
  tail.is_from_start_ = false;
  ++tail.begin_;
  ++steps_;
  // The tail now accepts only the offset of this event or of a later event. If this event came
  // after the last gap, a client with such an offset was still connected after that gap.
  if (position >= after_gap_ && !gaps_end_all_) tail.gaps_passed_ = gaps_;
  return release(position) ? 1 : 0;
}

std::size_t recovery_log::drop_front(recovery_tail& tail) {
  if (tail.begin_ < tail.sent_ && tail.size() != 0) return pop(tail);
  tail.is_broken_ = true;
  return clear(tail);
}

std::size_t recovery_log::clear(recovery_tail& tail) {
  std::size_t freed_count = 0;
  while (tail.size() != 0) freed_count += pop(tail);
  return freed_count;
}

template <class Visit>
void recovery_log::each_newest_first(const recovery_tail& tail, Visit visit) const {
  auto next = tail.earlier_.size();
  for (auto run = tail.last_;; run = tail.earlier_[--next]) {
    for (std::uint64_t remaining = run.count; remaining != 0; --remaining) {
      if (!visit(entries_.find(run.first + remaining - 1)->second)) return;
    }
    if (next == tail.first_run_) return;
  }
}

// -- clients --------------------------------------------------------------------------------------

void recovery_log::pinged(recovery_tail& tail) const {
  tail.pinged_ = tail.end_;
  tail.gaps_pinged_ = gaps_;
}

void recovery_log::ponged(recovery_tail& tail) const {
  tail.confirmed_ = std::max(tail.confirmed_, tail.pinged_);
  if (!gaps_end_all_) tail.gaps_passed_ = std::max(tail.gaps_passed_, tail.gaps_pinged_);
}

void recovery_log::restart(recovery_tail& tail, recovery_offset base) {
  (void)clear(tail);
  tail.base_ = base;
  tail.is_from_start_ = false;
  if (!gaps_end_all_) tail.gaps_passed_ = gaps_;
}

bool recovery_log::is_usable(recovery_tail& tail) {
  while (!tail.is_broken_ && tail.gaps_passed_ != gaps_) (void)drop_front(tail);
  return !tail.is_broken_;
}

bool recovery_log::confirm(recovery_tail& tail, recovery_offset offset) {
  if (!is_usable(tail)) return false;
  std::uint64_t place = tail.end_;
  each_newest_first(tail, [&](const entry& stored) {
    if (stored.event->offset != offset) --place;
    return stored.event->offset != offset;
  });
  const bool is_base = offset == no_offset ? tail.is_from_start_ : offset == tail.base_;
  if (place == tail.begin_ && !is_base) return false;
  tail.confirmed_ = place;
  return true;
}

const stored_event* recovery_log::first_sent_unconfirmed(const recovery_tail& tail) const {
  const std::uint64_t first = std::max(tail.begin_, tail.confirmed_);
  if (first >= std::min(tail.sent_, tail.end_)) return nullptr;
  const stored_event* event = nullptr;
  std::uint64_t place = tail.end_;
  each_newest_first(tail, [&](const entry& stored) {
    event = stored.event.get();
    return --place > first;
  });
  return event;
}

std::vector<event_ptr> recovery_log::resume(recovery_tail& tail) const {
  std::vector<event_ptr> missed(tail.end_ - std::max(tail.begin_, tail.confirmed_));
  auto next = missed.rbegin();
  each_newest_first(tail, [&](const entry& stored) {
    if (next != missed.rend()) *next++ = stored.event;
    return next != missed.rend();
  });
  // A pong on the new connection does not answer a ping on the old one.
  tail.pinged_ = tail.gaps_pinged_ = 0;
  tail.sent_ = recovery_tail::all_sent;
  return missed;
}

// -- to another lane or node ----------------------------------------------------------------------

std::optional<carried_tail> recovery_log::carry(recovery_tail& tail, const event_filter& keep) {
  if (!is_usable(tail)) return std::nullopt;
  while (tail.begin_ < tail.confirmed_) (void)pop(tail);
  carried_tail carried{tail.base_, tail.is_from_start_};
  std::uint64_t place = tail.end_;
  each_newest_first(tail, [&](const entry& stored) {
    const bool is_unsent = --place >= tail.sent_;
    if (!keep(stored.event->stamp)) return true;
    carried.events.push_back(stored.event);
    if (is_unsent) ++carried.unsent_count;
    return true;
  });
  std::ranges::reverse(carried.events);
  return carried;
}

void recovery_log::prepend(recovery_tail& tail, std::optional<carried_tail> first,
                           const event_filter& keep, time_point now) {
  const auto later = carry(tail, keep);
  (void)clear(tail);
  tail.is_broken_ = !first || !later || first->unsent_count > first->events.size();
  if (tail.is_broken_) return;
  tail.base_ = first->base;
  tail.is_from_start_ = first->is_from_start;
  tail.sent_ = tail.end_ + first->events.size() - first->unsent_count;
  first->events.insert(first->events.end(), later->events.begin(), later->events.end());
  for (const event_ptr& event : first->events) {
    const added_event added = import(event, now);
    record(tail, added);
    finish(added);
  }
}

// -- making room ----------------------------------------------------------------------------------

void recovery_log::shrink_to(std::size_t bytes) {
  if (bytes_ <= bytes) return;
  if (!target_bytes_) begin_pass(any_size);
  target_bytes_ = std::min(bytes, target_bytes_.value_or(bytes));
}

void recovery_log::begin_pass(std::size_t tail_bytes_max) {
  is_sweeping_ = true;
  tails_left_ = tails_.size();
  tail_bytes_max_ = tail_bytes_max;
  usage_ = {};
  lower_limits_ = {};
}

std::size_t recovery_log::share_of(const recovery_tail& tail) {
  constexpr std::size_t sample_max = 16;
  const std::size_t last_step = steps_ + sample_max;
  double sampled_bytes = 0;
  double own_bytes = 0;
  each_newest_first(tail, [&](const entry& stored) {
    sampled_bytes += static_cast<double>(stored.event->cost);
    own_bytes += static_cast<double>(stored.event->cost) / stored.users;
    return ++steps_ < last_step;
  });
  return static_cast<std::size_t>(static_cast<double>(tail.bytes_) * own_bytes / sampled_bytes);
}

void recovery_log::count_usage(const recovery_tail& tail) {
  if (!target_bytes_ || tail.size() == 0) return;
  account_usage& usage_entry = usage_[tail.account];
  usage_entry.largest_tail = std::max(usage_entry.largest_tail, tail.bytes_);
  usage_entry.shares += share_of(tail);
}

// If the log is still too large, the next pass limits each account to 7/8 of the largest account's
// bytes. Otherwise the sweep ends.
void recovery_log::end_pass(time_point now) {
  if (const auto usage = std::exchange(usage_, {}); target_bytes_ && !usage.empty()) {
    std::size_t largest_bytes = 0;
    for (const auto& [account, usage_entry] : usage)
      largest_bytes = std::max({largest_bytes, usage_entry.largest_tail, usage_entry.shares});
    begin_pass(largest_bytes / 8 * 7);
    for (const auto& [account, usage_entry] : usage) {
      if (usage_entry.shares <= std::max(usage_entry.largest_tail, tail_bytes_max_)) continue;
      const double kept_ratio =
          static_cast<double>(tail_bytes_max_) / static_cast<double>(usage_entry.shares);
      lower_limits_[account] =
          static_cast<std::size_t>(kept_ratio * static_cast<double>(usage_entry.largest_tail));
    }
    return;
  }
  target_bytes_.reset();
  is_sweeping_ = false;
  expire_at_ = now + limits_.age_max / 8 + milliseconds(1);
  if (!entries_.empty()) return;
  GOSSAMER_CHECK(bytes_ == 0 && imported_.empty());
  expire_at_ = time_point::max();
  entries_.rehash(0);
  imported_.rehash(0);
}

bool recovery_log::sweep_front(recovery_tail& tail, time_point now) {
  if (tail.size() == 0) return false;
  const bool is_unneeded = tail.begin_ < tail.confirmed_ ||
                           (tail.sent_ != recovery_tail::all_sent && tail.gaps_passed_ != gaps_);
  if ((target_bytes_ && is_unneeded) ||
      entries_.find(front_of(tail).first)->second.added_at + limits_.age_max < now) {
    (void)drop_front(tail);
    return true;
  }
  if (!target_bytes_) return false;
  const auto lower = lower_limits_.find(tail.account);
  if (tail.bytes_ <= (lower == lower_limits_.end() ? tail_bytes_max_ : lower->second)) return false;
  if (const std::size_t freed_count = drop_front(tail)) totals_.dropped += freed_count;
  return true;
}

void recovery_log::sweep(time_point now, std::size_t steps_max) {
  if (!is_sweeping_ && now >= expire_at_) begin_pass(any_size);
  for (steps_ = 0; is_sweeping_ && steps_ < steps_max;) {
    if (target_bytes_ && bytes_ <= *target_bytes_) {
      target_bytes_.reset();
      is_sweeping_ = now >= expire_at_;
    } else if (tails_left_ == 0) {
      end_pass(now);
    } else if (recovery_tail& tail = *tails_[tails_left_ - 1]; !sweep_front(tail, now)) {
      count_usage(tail);
      --tails_left_;
      ++steps_;
    }
  }
}

}  // namespace gossamer::detail
