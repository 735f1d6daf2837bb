// Puts a lock around CAF's `simple_actor_clock`. An entry is sent and destroyed outside the lock,
// because both can end an actor, which then cancels its timeouts.
#include "runtime/lanes/actor_clock_caf.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace gossamer {
namespace {

thread_local time_point last_time;

}  // namespace

void actor_clock::start() {
  if (virtual_time_ == nullptr) thread_ = std::thread([this] { run(); });
}

void actor_clock::stop() {
  {
    const std::lock_guard lock(mutex_);
    is_stopped_ = true;
  }
  changed_.notify_one();
  if (thread_.joinable()) thread_.join();
  cancel_all();
}

void actor_clock::run() {
  constexpr std::chrono::hours wait_max{24};  // A far longer wait would overflow.
  for (;; run_due()) {
    std::unique_lock lock(mutex_);
    if (is_stopped_) return;
    wakes_at_ = std::min(schedule_.empty() ? time_point::max() : schedule_.begin()->first,
                         now() + wait_max);
    changed_.wait_until(lock, wakes_at_);
    wakes_at_ = time_point::min();
  }
}

std::unique_lock<std::mutex> actor_clock::lock_for(time_point deadline) {
  std::unique_lock lock(mutex_);
  if (deadline < wakes_at_) {
    wakes_at_ = time_point::min();
    changed_.notify_one();
  }
  return lock;
}

std::optional<gossamer::time_point> actor_clock::next_due() {
  const std::lock_guard lock(mutex_);
  if (schedule_.empty()) return std::nullopt;
  return schedule_.begin()->first;
}

actor_clock::unique_delayed_event_ptr actor_clock::take_due(time_point time) {
  const std::lock_guard lock(mutex_);
  if (schedule_.empty() || schedule_.begin()->first > time) return nullptr;
  auto entry = std::move(schedule_.extract(schedule_.begin()).mapped());
  if (entry->backlink != actor_lookup_.end()) actor_lookup_.erase(entry->backlink);
  return entry;
}

std::size_t actor_clock::run_due() {
  std::size_t count = 0;
  for (const time_point time = now(); const auto entry = take_due(time); ++count) ship(*entry);
  return count;
}

actor_clock::time_point actor_clock::now() const noexcept {
  return last_time = time_on(virtual_time_.get());
}

actor_clock::time_point actor_clock::last_reading() noexcept {
  return last_time;
}

void actor_clock::set_ordinary_timeout(time_point deadline, caf::abstract_actor* self,
                                       caf::atom_value type, std::uint64_t id) {
  const auto lock = lock_for(deadline);
  super::set_ordinary_timeout(deadline, self, type, id);
}

void actor_clock::set_multi_timeout(time_point deadline, caf::abstract_actor* self,
                                    caf::atom_value type, std::uint64_t id) {
  const auto lock = lock_for(deadline);
  super::set_multi_timeout(deadline, self, type, id);
}

void actor_clock::set_request_timeout(time_point deadline, caf::abstract_actor* self,
                                      caf::message_id id) {
  const auto lock = lock_for(deadline);
  super::set_request_timeout(deadline, self, id);
}

// An actor cancels only its own timeouts, so their handles are never its last ones.
void actor_clock::cancel_ordinary_timeout(caf::abstract_actor* self, caf::atom_value type) {
  const std::lock_guard lock(mutex_);
  super::cancel_ordinary_timeout(self, type);
}

void actor_clock::cancel_request_timeout(caf::abstract_actor* self, caf::message_id id) {
  const std::lock_guard lock(mutex_);
  super::cancel_request_timeout(self, id);
}

// A detached or blocking actor may be held by its timeouts alone.
void actor_clock::cancel_timeouts(caf::abstract_actor* self) {
  std::vector<unique_delayed_event_ptr> cancelled;
  const std::lock_guard lock(mutex_);
  const auto [first, last] = actor_lookup_.equal_range(self->id());
  for (auto entry = first; entry != last; ++entry)
    cancelled.push_back(std::move(schedule_.extract(entry->second).mapped()));
  actor_lookup_.erase(first, last);
}

void actor_clock::schedule_message(time_point deadline, caf::strong_actor_ptr receiver,
                                   caf::mailbox_element_ptr content) {
  const auto lock = lock_for(deadline);
  super::schedule_message(deadline, std::move(receiver), std::move(content));
}

void actor_clock::schedule_message(time_point deadline, caf::group target,
                                   caf::strong_actor_ptr sender, caf::message content) {
  const auto lock = lock_for(deadline);
  super::schedule_message(deadline, std::move(target), std::move(sender), std::move(content));
}

void actor_clock::cancel_all() {
  schedule_map cancelled;
  const std::lock_guard lock(mutex_);
  actor_lookup_.clear();
  cancelled.swap(schedule_);
}

}  // namespace gossamer
