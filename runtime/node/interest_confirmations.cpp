// Decides for which peers a join waits, and answers the callers when those peers have confirmed it.
#include "runtime/node/interest_confirmations.hpp"

#include "runtime/base/timeouts.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::node {

void interest_confirmations::add(time_point now, cluster::requester<names> requester) {
  for_all_.push_back({std::nullopt, now, std::move(requester)});
}

// A peer reports the broadcasts that it has kept back only if a join reaches it late, or was marked
// as late when it was sent. So a socket still waits for a recent join that has no such mark.
void interest_confirmations::add(time_point now, std::span<const directory::room_key> rooms,
                                 cluster::requester<names> requester) {
  const duration late_after = timeouts::late_join();
  std::vector<directory::room_directory::own_join> joins;
  for (const directory::room_key& room : rooms) {
    if (const auto join = directory_.join_of(room, now)) joins.push_back(*join);
  }
  caller waiter{std::nullopt, now, std::move(requester)};
  bool must_wait = false;
  for (const auto& [id, peer] : directory_.peers()) {
    const directory::room_directory::own_join* oldest_recent = nullptr;
    bool lacks_room = false;
    for (const auto& join : joins) {
      if (peer.knows(join.seq)) continue;
      lacks_room = true;
      const bool is_older = oldest_recent == nullptr || join.seq < oldest_recent->seq;
      if (is_older && join.published_at > now - late_after) oldest_recent = &join;
    }
    if (!lacks_room) continue;
    const time_point sent_at = oldest_recent == nullptr ? now : oldest_recent->published_at;
    if (directory_.is_late(id, sent_at - late_after) || exchange_.is_held(id)) {
      waiter.skipped.push_back(id);
    } else {
      must_wait = true;
    }
  }
  if (!must_wait) return waiter.requester.done(conclude_(now, waiter.skipped));
  auto& callers = waiter.skipped.empty() ? for_all_ : for_timely_;
  callers.push_back(std::move(waiter));
}

void interest_confirmations::abandon(const void* owner) {
  for (auto* const callers : {&for_all_, &for_timely_}) {
    std::erase_if(*callers,
                  [owner](const caller& waiter) { return waiter.requester.owner == owner; });
  }
}

bool interest_confirmations::has_unasked() const {
  const auto has_new = [](const auto& callers) { return !callers.empty() && !callers.back().head; };
  return has_new(for_all_) || has_new(for_timely_);
}

void interest_confirmations::set_asked(std::uint64_t head) {
  for (auto* const callers : {&for_all_, &for_timely_}) {
    for (auto waiter = callers->rbegin(); waiter != callers->rend() && !waiter->head; ++waiter)
      waiter->head = head;
  }
}

void interest_confirmations::finish(time_point now) {
  finish(now, for_all_);
  finish(now, for_timely_);
}

void interest_confirmations::finish(time_point now, std::deque<caller>& callers) {
  while (!callers.empty()) {
    const auto head = callers.front().head;
    const auto unconfirmed = lacking(now, callers.front());
    if (!unconfirmed) return;
    const names missing = conclude_(now, *unconfirmed);
    do {
      const auto done = std::move(callers.front().requester.done);
      ++waits_.count;
      waits_.time += now - callers.front().since;
      callers.pop_front();
      done(missing);
    } while (unconfirmed->empty() && !callers.empty() && callers.front().head == head);
  }
}

std::optional<std::vector<node_id>> interest_confirmations::lacking(time_point now,
                                                                    const caller& waiter) const {
  if (!waiter.head) return std::nullopt;
  const bool has_time = now < waiter.since + timeouts::publication();
  std::vector<node_id> ids;
  for (const auto& [id, peer] : directory_.peers()) {
    if (peer.has(*waiter.head)) continue;
    if (has_time && !exchange_.is_held(id) && !std::ranges::contains(waiter.skipped, id))
      return std::nullopt;
    ids.push_back(id);
  }
  return ids;
}

time_point interest_confirmations::wake(time_point next_round) const {
  time_point due = has_unasked() ? next_round : time_point::max();
  for (const auto* const callers : {&for_all_, &for_timely_}) {
    if (!callers->empty()) due = std::min(due, callers->front().since + timeouts::publication());
  }
  return due;
}

}  // namespace gossamer::node
