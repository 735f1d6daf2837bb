#include "runtime/cluster/outgoing_link.hpp"

#include "runtime/base/check.hpp"
#include "runtime/cluster/codec.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::cluster {

bool outgoing_link::fits(std::size_t size, priority how) const {
  const bool reserved = how == priority::control;
  const std::size_t bytes_max =
      settings_.queue_bytes_max + (reserved ? settings_.reserve_bytes : 0);
  const std::size_t count_max =
      settings_.queue_messages_max + (reserved ? settings_.reserve_messages : 0);
  if (queue_.count() >= count_max) return false;
  // An empty queue accepts one message of any size.
  return queue_.empty() || queue_.size_bytes() + size <= bytes_max;
}

void outgoing_link::open(std::uint8_t version, std::uint64_t window_bytes) {
  version_ = version;
  window_bytes_ = window_bytes;
  // So that only a single message can be larger than the window.
  queue_.set_batch_bytes(std::min<std::uint64_t>(settings_.batch_bytes, window_bytes));
}

error_code outgoing_link::push(bytes record, std::uint64_t head, priority how, time_point now) {
  if (how == priority::optional && !queue_.empty() && !window_open()) {
    ++counters_.dropped;
    return errc::dropped;
  }
  if (!fits(record.size(), how)) {
    ++counters_.refused;
    degraded_ = true;
    return errc::link_full;
  }
  queue_.push(std::move(record), head, now);
  return {};
}

void outgoing_link::attach(const credit& c) {
  attached_ = c;
}

/// True if the window has space for the next batch.
bool outgoing_link::window_open() const {
  if (!window_bytes_) return false;
  return flying_bytes() == 0 || flying_bytes() + queue_.next_bytes() <= *window_bytes_;
}

bytes outgoing_link::record_of(const message& m) const {
  auto record = encode(m, version_);
  GOSSAMER_CHECK(record.has_value());
  return std::move(*record);
}

std::vector<bytes> outgoing_link::link_records(time_point now) {
  std::vector<bytes> records;
  if (!window_bytes_) return records;
  if (attached_) records.push_back(record_of(*attached_));
  attached_.reset();
  if (now >= query_at_ && !settled()) {
    records.push_back(record_of(credit_query{session_, next_, sent_bytes_}));
    ++counters_.queries;
    query_at_ = now + settings_.query_after;
  }
  return records;
}

/// Adds the next batch to the records, and makes a batch of them.
bytes outgoing_link::batch_of_next(std::vector<bytes> records) {
  const batch_head head{version_, session_, next_, sent_bytes_};
  std::uint64_t depends_on = 0;
  for (batch_queue::waiting& w : queue_.take()) {
    if (w.head != depends_on) records.push_back(record_of(directory_head{w.head}));
    depends_on = w.head;
    ++next_;
    sent_bytes_ += w.record.size();
    records.push_back(std::move(w.record));
  }
  counters_.sent += next_ - head.sequence;
  return make_batch(head, records);
}

std::vector<bytes> outgoing_link::flush(time_point now) {
  std::vector<bytes> batches;
  std::vector<bytes> records = link_records(now);
  while (queue_.due() <= now && window_open()) {
    // The first message in flight starts the wait for credit.
    if (settled()) query_at_ = now + settings_.query_after;
    batches.push_back(batch_of_next(std::exchange(records, {})));
  }
  // Credit and queries must go out even if the window is closed.
  if (!records.empty()) {
    batches.push_back(make_batch({version_, session_, next_, sent_bytes_}, records));
  }
  counters_.batches += batches.size();
  if (degraded_ && queue_.size_bytes() <= settings_.queue_bytes_max / 2 &&
      queue_.count() <= settings_.queue_messages_max / 2) {
    degraded_ = false;
  }
  return batches;
}

outgoing_link::damage outgoing_link::granted(const credit& c, time_point now) {
  // Never trust a peer's numbers.
  if (c.session != session_ || c.position > next_ || c.free_bytes > sent_bytes_ ||
      c.lost > c.position || c.dropped > c.position) {
    ++counters_.odd_credits;
    return {};
  }
  if (c.position > confirmed_ || c.free_bytes > free_bytes_) {
    confirmed_ = std::max(confirmed_, c.position);
    free_bytes_ = std::max(free_bytes_, c.free_bytes);
    query_at_ = now + settings_.query_after;
  }
  if (settled()) query_at_ = time_point::max();
  const damage newly{c.lost - std::min(c.lost, reported_.lost),
                     c.dropped - std::min(c.dropped, reported_.dropped)};
  reported_.lost += newly.lost;
  reported_.dropped += newly.dropped;
  counters_.lost += newly.lost;
  counters_.dropped_there += newly.dropped;
  return newly;
}

std::uint64_t outgoing_link::connection_lost(std::uint64_t new_session) {
  const std::uint64_t lost = unconfirmed();
  counters_.unconfirmed += lost;
  session_ = new_session;
  next_ = sent_bytes_ = confirmed_ = free_bytes_ = 0;
  reported_ = {};
  attached_.reset();
  query_at_ = time_point::max();
  return lost;
}

std::uint64_t outgoing_link::close() {
  const std::uint64_t unsent = queue_.clear();
  counters_.unsent += unsent;
  return unsent;
}

time_point outgoing_link::wake() const {
  if (!window_bytes_) return time_point::max();
  const time_point batch = window_open() ? queue_.due() : time_point::max();
  const time_point link = attached_ ? time_point::min() : query_at_;
  return std::min(batch, link);
}

}  // namespace gossamer::cluster
