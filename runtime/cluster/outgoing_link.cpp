// Keeps the messages for one peer until the peer confirms them, so that a broken connection loses
// none.
#include "runtime/cluster/outgoing_link.hpp"

#include "runtime/base/aligned_time.hpp"
#include "runtime/base/check.hpp"
#include "runtime/cluster/codec.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace gossamer::cluster {
namespace {

bool is_command(const bytes& record) {
  static const std::array types{type_of(sockets_join{}), type_of(sockets_leave{}),
                                type_of(sockets_disconnect{}), type_of(sockets_close{})};
  return std::ranges::contains(types, static_cast<std::uint8_t>(record.view().front()));
}

}  // namespace

void outgoing_link::open(std::uint8_t version, std::uint64_t window_bytes) {
  version_ = version;
  window_bytes_ = window_bytes;
  heartbeat_at_ = time_point::min();
}

error_code outgoing_link::push(bytes record, std::uint64_t head, priority urgency, time_point now,
                               retention kind, std::uint64_t removal) {
  const bool is_behind = resuming_ || flying_bytes() + queued_bytes() > window_bytes();
  if (urgency == priority::optional && queued_count() != 0 && is_behind) {
    ++counters_.dropped;
    return errc::dropped;
  }
  const bool is_urgent = urgency != priority::paced && urgency != priority::deferred;
  // The peer may leave messages that are not urgent unconfirmed until the next heartbeat. So the
  // wait for progress also begins anew with the first urgent message after them.
  const bool begins_wait = queue_.empty() || !awaits_credit() ||
                           (is_urgent && confirmed_ >= urgent_end_ && !is_stalled(now));
  if (begins_wait && !gap_is_unconfirmed_) progress_at_ = now;
  end_bytes_ += record.size();
  queue_.push_back({std::move(record), head, removal});
  if (kind == retention::held) held_end_ = end();
  if (kind == retention::actor) actor_end_ = end();
  if (is_urgent) urgent_end_ = end();
  if (urgency != priority::deferred) undeferred_end_ = end();
  if (urgency != priority::deferred || queued_bytes() >= settings_.batch_bytes)
    send_by(time_point::min());
  return {};
}

void outgoing_link::insert_first(std::vector<bytes> records, time_point now) {
  GOSSAMER_CHECK(sent_ == confirmed_);
  for (bytes& record : records) (void)push(std::move(record), /*head=*/0, priority::control, now);
  std::rotate(queue_.begin(), queue_.end() - std::ssize(records), queue_.end());
  for (std::uint64_t* const mark : {&actor_end_, &losses_.stale_before}) {
    if (*mark > confirmed_) *mark += records.size();
  }
  inserted_count_ += records.size();
}

std::optional<std::uint64_t> outgoing_link::first_removal() const {
  const auto found =
      std::ranges::find_if(queue_, [](const entry& queued) { return queued.removal != 0; });
  return found == queue_.end() ? std::nullopt : std::optional(found->removal);
}

bool outgoing_link::update_watch(bool is_wanted, time_point now) {
  is_watching_ = is_wanted || awaits_credit();
  watch_heartbeat_at_ =
      is_watching_ ? std::min(watch_heartbeat_at_, next_multiple(now, settings_.heartbeat_interval))
                   : time_point::max();
  return is_watching_;
}

// -- batches --------------------------------------------------------------------------------------

/// Returns true if the next message fits into the window. A larger message may be sent alone.
bool outgoing_link::can_send() const {
  if (resuming_ || queued_count() == 0) return false;
  const std::size_t size = queue_[next_ - confirmed_].record.size();
  return flying_bytes() == 0 || flying_bytes() + size <= window_bytes();
}

/// Returns true if only a few bytes in flight keep a large message back. The peer may not send
/// credit for so few bytes unless a heartbeat asks for it.
bool outgoing_link::needs_credit() const {
  return !resuming_ && queued_count() != 0 && !can_send() && next_ > credit_asked_for_ &&
         flying_bytes() <= window_bytes() / 4;
}

bytes outgoing_link::record_of(const message& content) const {
  auto record = encode(content, version_);
  GOSSAMER_CHECK(record.has_value());
  return std::move(*record);
}

/// Begins a batch with a heartbeat and with credit, if they are due.
void outgoing_link::add_link_records(batch_parts& parts, time_point now) {
  // While the link resumes, any batch may be the first that the peer gets after a gap.
  if (now >= heartbeat_at() || resuming_ || needs_credit()) {
    heartbeat next = losses_;
    next.session = session_;
    next.position = confirmed_;
    next.position_bytes = confirmed_bytes_;
    next.sent_at = now;
    next.needs_answer = heartbeat_at_ == time_point::min() || awaits_credit() || needs_credit() ||
                        (is_watching_ && is_peer_idle_);
    next.is_idle = !is_watching_;
    parts.push_back(record_of(next));
    credit_asked_for_ = next_;
    has_lost_held_ = false;  // From here on, the peer may already know of the loss.
    heartbeat_at_ = next_multiple(
        now, is_watching_ ? settings_.heartbeat_interval : settings_.idle_heartbeat_interval);
    watch_heartbeat_at_ = time_point::max();
  }
  if (attached_) parts.push_back(record_of(*std::exchange(attached_, std::nullopt)));
}

/// Fills a batch with the queued messages that fit into it and into the window.
void outgoing_link::add_messages(batch_parts& parts) {
  const std::uint64_t begin_bytes = next_bytes_;
  std::uint64_t depends_on = 0;
  while (can_send() && parts.size() + 2 <= bounds::batch_messages_max) {
    const entry& queued = queue_[next_ - confirmed_];
    const std::size_t size = next_bytes_ - begin_bytes;
    if (size != 0 && size + queued.record.size() > settings_.batch_bytes) break;
    if (queued.head != depends_on) parts.push_back(record_of(directory_head{queued.head}));
    depends_on = queued.head;
    parts.push_back(queued.record);
    if (next_ < sent_) ++counters_.resent;
    sent_ = std::max(sent_, ++next_);
    next_bytes_ += queued.record.size();
  }
}

std::vector<batch_parts> outgoing_link::flush(time_point now) {
  std::vector<batch_parts> batches;
  while (wake() <= now) {
    const batch_head head{version_, session_, next_, next_bytes_};
    batch_parts& parts = batches.emplace_back();
    parts.reserve(4);
    parts.emplace_back();
    add_link_records(parts, now);
    add_messages(parts);
    parts.front() = encode_head(head, parts.size() - 1);
    if (queued_count() == 0) send_at_ = time_point::max();
  }
  return batches;
}

time_point outgoing_link::wake() const {
  if (!window_bytes_) return time_point::max();
  if (can_send()) return attached_ ? time_point::min() : std::min(send_at_, heartbeat_at());
  return attached_ || needs_credit() ? time_point::min() : heartbeat_at();
}

bool outgoing_link::has_only_paced(time_point now) const {
  return wake() <= now && now < heartbeat_at() && next_ >= urgent_end_ &&
         queued_bytes() < settings_.batch_bytes;
}

// -- what the peer and the connection do ----------------------------------------------------------

std::uint64_t outgoing_link::granted(const credit& grant, time_point now) {
  // Never trust a peer's numbers.
  if (grant.session != session_ || grant.position > sent_ || grant.free_bytes > end_bytes_ ||
      grant.dropped > grant.position) {
    ++counters_.odd_credits;
    return 0;
  }
  if (grant.position > confirmed_ || grant.free_bytes > free_bytes_) progress_at_ = now;
  if (grant.position >= confirmed_ && std::exchange(gap_is_unconfirmed_, false)) progress_at_ = now;
  acknowledged_ = std::max(acknowledged_, grant.position);
  for (; confirmed_ < grant.position; ++confirmed_) {
    confirmed_bytes_ += queue_.front().record.size();
    queue_.pop_front();
  }
  next_ = std::max(next_, confirmed_);
  next_bytes_ = std::max(next_bytes_, confirmed_bytes_);
  free_bytes_ = std::max(free_bytes_, grant.free_bytes);
  if (queue_cost() <= settings_.queue_bytes_max / 2) {
    filling_since_.reset();
    // A queue that is short only because it was discarded does not show that the peer has caught
    // up.
    if (!gap_is_unconfirmed_) is_lagging_ = false;
  } else if (!filling_since_) {
    filling_since_ = now;
    filling_from_bytes_ = next_bytes_;
  }
  // Earlier heartbeats may have found no connection, and the peer needs one before any message.
  if (std::exchange(resuming_, false)) heartbeat_at_ = time_point::min();
  const std::uint64_t newly_dropped = grant.dropped - std::min(grant.dropped, reported_dropped_);
  reported_dropped_ = grant.dropped;
  counters_.dropped_there += newly_dropped;
  return newly_dropped;
}

void outgoing_link::connection_lost() {
  resuming_ = true;
  filling_since_.reset();
  if (sent_ > confirmed_) works_from_ = confirmed_ + 1;
  next_ = confirmed_;
  next_bytes_ = confirmed_bytes_;
  send_by(time_point::min());
}

void outgoing_link::reset() {
  ++losses_.resets;
  losses_.stale_before = end();
  heartbeat_at_ = time_point::min();
}

// Events must not push a removal out of the queue, or its sockets would get the later events. So
// after an overflow the commands are queued again, if they fill at most half of the queue. A
// command that was sent may have arrived, so it stays only if the peer would not run it twice.
std::uint64_t outgoing_link::discard(gap_cause cause) {
  std::deque<entry> commands;
  std::size_t command_bytes = 0;
  if (cause == gap_cause::overflow) {
    for (std::size_t i = 0; i < queue_.size(); ++i) {
      const entry& queued = queue_[i];
      const bool is_unsent = confirmed_ + i >= sent_;
      if (queued.removal != 0 || (is_unsent && is_command(queued.record)))
        command_bytes += commands.emplace_back(queued).record.size();
    }
  }
  // The limit of all links together can end a queue that is below its own limit.
  const std::size_t space = std::min<std::size_t>(
      settings_.queue_bytes_max, end_bytes_ - confirmed_bytes_ + queue_.size() * entry_bytes);
  if (command_bytes + commands.size() * entry_bytes > space / 2) commands.clear();
  const std::uint64_t count = queue_.size() - commands.size();
  counters_.discarded += count;
  has_lost_held_ |= held_end_ > sent_;
  if (owed_end() > confirmed_) losses_.cause = cause;
  losses_.held_lost_before = held_end_;
  losses_.actor_lost_before = actor_end_;
  confirmed_ = next_ = sent_ = end() + 1;  // Skipping a number shows the peer a loss.
  confirmed_bytes_ = next_bytes_ = end_bytes_;
  queue_ = std::move(commands);
  if (!queue_.empty()) {
    end_bytes_ += command_bytes;
    held_end_ = urgent_end_ = undeferred_end_ = end();
    send_by(time_point::min());
  }
  gap_is_unconfirmed_ = true;
  filling_since_.reset();
  heartbeat_at_ = time_point::min();
  return count;
}

// -- progress -------------------------------------------------------------------------------------

bool outgoing_link::awaits_credit() const {
  const std::size_t few_bytes = std::min<std::size_t>(settings_.batch_bytes, window_bytes() / 4);
  return !is_working() || gap_is_unconfirmed_ || confirmed_ < undeferred_end_ ||
         flying_bytes() + queue_cost() >= few_bytes;
}

bool outgoing_link::is_stalled(time_point now) const {
  return !queue_.empty() && awaits_credit() && now - progress_at_ >= settings_.stalled_after;
}

std::size_t outgoing_link::pressure(time_point now) const {
  return is_stalled(now) ? 0 : queue_cost();
}

bool outgoing_link::stays_full(time_point now, duration period) const {
  constexpr seconds observation_min{2};
  if (pressure(now) < settings_.queue_bytes_max) return false;
  if (period <= duration::zero()) return true;
  if (!filling_since_ || now - *filling_since_ < observation_min) return false;
  const double periods = std::chrono::duration<double>(now - *filling_since_) / period;
  const double leaving_bytes = static_cast<double>(next_bytes_ - filling_from_bytes_) / periods;
  const double excess_share =
      1 - static_cast<double>(settings_.queue_bytes_max) / static_cast<double>(queue_cost());
  return leaving_bytes < excess_share * static_cast<double>(queued_bytes());
}

bool outgoing_link::overflows(time_point now) const {
  const std::size_t headroom_bytes = (is_lagging_ ? 1 : 2) * settings_.headroom_bytes;
  if (queue_cost() > settings_.queue_bytes_max + headroom_bytes) return true;
  return is_full() && now - progress_at_ >= settings_.reconnect_within;
}

time_point outgoing_link::progress_deadline(time_point now) const {
  if (queued_count() == 0 || !awaits_credit()) return time_point::max();
  if (!is_stalled(now)) return progress_at_ + settings_.stalled_after;
  if (!is_full()) return time_point::max();
  return progress_at_ + settings_.reconnect_within;
}

}  // namespace gossamer::cluster
