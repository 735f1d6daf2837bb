// Schedules the lookups of seeds: often while the node is *alone* (reaches no member), and rarely
// afterwards.
#include "runtime/discovery/discovery_plan.hpp"

#include "runtime/lanes/timer_wheel.hpp"

#include <algorithm>
#include <utility>
#include <variant>

namespace gossamer::discovery {

using membership::address;

discovery_plan::discovery_plan(std::span<const seed_source> sources, const address& self,
                               std::vector<address> remembered, random_source& random,
                               time_point now)
    : self_(self),
      remembered_(std::move(remembered)),
      random_(random),
      alone_since_(now),
      started_at_(now) {
  for (const seed_source& origin : sources) {
    source& state = sources_.emplace_back();
    state.due_at = now;
    const auto* fixed_address = std::get_if<address>(&origin.location);
    if (fixed_address == nullptr) continue;
    state.is_fixed = true;
    state.addresses = {*fixed_address};
  }
}

std::vector<std::size_t> discovery_plan::due(time_point now) {
  std::vector<std::size_t> numbers;
  for (std::size_t i = 0; i < sources_.size(); ++i) {
    source& state = sources_[i];
    if (state.is_fixed || state.is_pending || state.due_at > now) continue;
    state.is_pending = true;
    state.due_at = time_point::max();
    numbers.push_back(i);
  }
  return numbers;
}

discovery_plan::health_change discovery_plan::answered(std::size_t source,
                                                       const seed_answer& answer, time_point now) {
  auto& state = sources_[source];
  state.is_pending = false;
  if (!answer.addresses.empty()) state.addresses = answer.addresses;
  // `due_at` is earlier if the source changed, or the last member left, during the lookup.
  state.due_at = std::min(state.due_at, now + interval_after(state, answer, now));
  const bool was_faulty = std::exchange(state.faulty, !answer.fault.empty());
  if (was_faulty == state.faulty) return health_change::none;
  return state.faulty ? health_change::faulty : health_change::works_again;
}

duration discovery_plan::interval_after(source& state, const seed_answer& answer, time_point now) {
  duration base = refresh;
  if (asks_often_) {
    base = state.retry;
    if (has_lookup() || now >= started_at_ + first_address_wait)
      state.retry = std::min(2 * state.retry, retry_max);
  } else if (answer.lifetime) {
    base = std::clamp<duration>(*answer.lifetime, retry_max, refresh);
  }
  return jittered(base, jitter, random_);
}

void discovery_plan::set_alone(bool is_alone, time_point now) {
  if (is_alone == std::exchange(alone_, is_alone)) return;
  if (is_alone) alone_since_ = now;
  update_pace(now);
}

void discovery_plan::set_searching(bool is_searching, time_point now) {
  is_searching_ = is_searching;
  update_pace(now);
}

void discovery_plan::update_pace(time_point now) {
  if (asks_often_ == (alone_ || is_searching_)) return;
  asks_often_ = !asks_often_;
  for (source& state : sources_) {
    state.retry = retry_min;
    if (asks_often_) {
      state.due_at = now;
    } else if (!state.is_pending) {
      state.due_at = now + jittered(refresh, jitter, random_);
    }
  }
}

void discovery_plan::add(std::set<address>& addresses, const address& seed) const {
  if (addresses.size() < seeds_max && seed != self_ && can_be_seed(seed)) addresses.insert(seed);
}

std::vector<address> discovery_plan::listed_seeds() const {
  std::set<address> addresses;
  bool has_more = true;
  // Each round takes one address of each source, so that all get a share of `seeds_max`.
  for (std::size_t i = 0; has_more; ++i) {
    has_more = false;
    for (const source& state : sources_) {
      if (i >= state.addresses.size()) continue;
      add(addresses, state.addresses[i]);
      has_more = true;
    }
  }
  return {addresses.begin(), addresses.end()};
}

bool discovery_plan::has_lookup() const {
  return std::ranges::any_of(
      sources_, [](const source& state) { return !state.is_fixed && !state.addresses.empty(); });
}

bool discovery_plan::lists_self() const {
  return std::ranges::any_of(sources_, [this](const source& state) {
    return std::ranges::contains(state.addresses, self_);
  });
}

std::vector<address> discovery_plan::seeds(time_point now) const {
  const std::vector<address> listed = listed_seeds();
  std::set<address> addresses(listed.begin(), listed.end());
  if (alone_ && (addresses.empty() || now >= alone_since_ + remembered_after)) {
    for (const address& seed : remembered_) add(addresses, seed);
  }
  return {addresses.begin(), addresses.end()};
}

time_point discovery_plan::wake(time_point now) const {
  time_point first = time_point::max();
  for (const source& state : sources_) {
    if (!state.is_fixed && !state.is_pending) first = std::min(first, state.due_at);
  }
  const time_point recall_at = alone_since_ + remembered_after;
  if (alone_ && !remembered_.empty() && recall_at > now) first = std::min(first, recall_at);
  return first;
}

}  // namespace gossamer::discovery
