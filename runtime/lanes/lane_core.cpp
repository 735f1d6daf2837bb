// The loop of a lane. Each turn runs deliveries, fd events, actor jobs, timers and flushes, with
// limits so that none starves the others.
#include "runtime/lanes/lane_core.hpp"

#include <fmt/format.h>

namespace gossamer {

namespace {

std::unique_ptr<random_source> random_of(const lane& home, const lane_options& options) {
  if (!options.seed) return std::make_unique<kernel_random>();
  return std::make_unique<seeded_random>(*options.seed + static_cast<std::uint8_t>(home.index()));
}

std::string label_of(const lane& home) {
  if (home.is_service()) return "service lane";
  return fmt::format("lane {}", static_cast<unsigned>(home.index()));
}

// The lanes of all processes on a host tick together. So the messages that their timers send to one
// node share its wake-up.
time_point last_common_tick(time_point now) {
  return now - now.time_since_epoch() % timer_wheel::tick;
}

}  // namespace

lane_core::lane_core(lane& owner, const lane_options& options)
    : self(owner),
      virtual_time(options.time),
      log(options.log),
      slow_handler(options.slow_handler),
      label(label_of(owner)),
      box(options.lane_inbox_bytes_max),
      wheel(virtual_time != nullptr ? read_clock() : last_common_tick(read_clock())),
      read_buffer(read_buffer_bytes),
      random(random_of(owner, options)) {}

void lane_core::poke() noexcept {
  wakes.fetch_add(1, std::memory_order_relaxed);
  fds.wake();
}

void lane_core::request_exit() noexcept {
  exit_requested.store(true);
  poke();
}

void lane_core::run() {
  while (!exit_requested.load()) {
    poll_fds(!is_busy() && !exit_requested.load());
    turn();
  }
  drop_rest();
  activity.set_idle();
}

// Runs one turn of a lane without a thread. Returns false if there was no work and none is left.
// Later posts then make the poller's fd ready.
bool lane_core::turn_once() {
  const auto work_done = [&] {
    return delivered.get() + jobs_run.get() + timers_fired.get() + flushes.get();
  };
  const auto before = work_done();
  poll_fds(/*waits=*/false);
  turn();
  const bool has_more = is_busy();
  activity.set_idle();
  return has_more || !last_poll.events.empty() || work_done() != before;
}

// Ends the lane: closes its queue, drops the work that is left, and resumes the lanes that it
// paused.
void lane_core::drop_rest() noexcept {
  backlog.append(box.close());
  box_closed.store(true);
  std::size_t dropped = 0;
  while (const auto entry = backlog.pop_front()) {
    if (entry->cost_bytes != 0) ++dropped;  // The markers of `drain_lanes` cost nothing.
  }
  dropped_at_exit.store(dropped);
  until_reading.clear();
  exact_calls.clear();
  wake_service();
  feeders.resume();
}

void lane_core::keep(std::unique_ptr<delivery> entry) {
  const std::lock_guard lock(late_mutex);
  late_deliveries.push_back(std::move(entry));
}

// Returns true if the lane must not sleep. Otherwise the queue is now marked as asleep, so that the
// next post wakes the lane.
bool lane_core::is_busy() noexcept {
  return has_work() || !box.try_sleep() || (jobs != nullptr && jobs->pending()) ||
         resumes.load() != 0;
}

std::optional<time_point> lane_core::next_due() noexcept {
  const auto due = wheel.next_due();
  if (exact_calls.empty()) return due;
  return std::min(due.value_or(time_point::max()), exact_calls.begin()->first);
}

// Returns true if work is due now. Otherwise it sets the timer fd for the next timer.
bool lane_core::has_work() noexcept {
  if ((!backlog.empty() && !holds_deliveries) || !dirty.empty()) return true;
  if (silence.has_waiting() && paused_on == 0) return true;
  const auto due = next_due();
  if (!due) return false;
  if (*due <= self.now()) return true;
  // Changes the timer fd only if this timer is earlier than the one that is set, or if that one has
  // fired. This saves a system call in most turns.
  if (virtual_time == nullptr && (*due < timer_set || timer_set <= self.now())) {
    timer_set = *due;
    fds.wake_at(*due);
  }
  return false;
}

void lane_core::poll_fds(bool waits) noexcept {
  if (waits) activity.set_idle();
  // Resuming comes first, so that the lane reads once before a delivery can pause it again.
  take_resumes();
  listens = paused_on == 0;
  if (listens) silence.look_begins();
  if (waits) offer_to_wake();
  last_poll = fds.poll(!listens, event_buffer, waits);
  if (waits) wake_others();
  if (lacks_wake.load(std::memory_order_relaxed)) lacks_wake = false;
  batch = last_poll.events;
  self.clock_stale_ = true;
}

void lane_core::turn() {
  const auto began = self.now();
  activity.set_busy_since(began);
  entities_until = time_point::max();
  // Deliveries run before the fds are read, so work that was posted before a client's input arrived
  // is done first. A handler that was just added therefore gets the client's next event.
  run_deliveries();
  report_fds();
  // Otherwise an answer would wait for one long message of an actor twice.
  if (jobs != nullptr && jobs->is_saturated()) {
    wake_service();
    run_flushes();
  }
  if (jobs != nullptr) guarded([&] { jobs_run.add(jobs->run_slice(self)); });
  run_timers();
  // The service lane is woken before the flush, so that other nodes do not wait for the writes to
  // this lane's clients.
  wake_service();
  run_flushes();
  for (std::size_t round = 1; self.is_service() && round < service_flush_rounds; ++round)
    run_flushes();
  wake_service();
  finish_turn(began);
}

void lane_core::report_fds() {
  while (!batch.empty()) {
    const epoll_event event = batch.front();
    batch = batch.subspan(1);
    auto* handler = static_cast<pollable*>(event.data.ptr);
    if (handler == nullptr) continue;  // `lane::forget` has removed the fd in this turn.
    reporting = handler;
    const bool has_succeeded = guarded([&] { handler->on_ready(event.events); });
    // `reporting` is null if the pollable has forgotten its fd, and perhaps destroyed itself.
    if (!has_succeeded && reporting == handler) handler->on_failed();
  }
  reporting = nullptr;
  if (listens)
    silence.look_ends(last_poll.events.size(), last_poll.is_complete, self.connections());
}

void lane_core::run_deliveries() {
  backlog.append(box.take());
  const auto stop_at = self.now() + delivery_slice;
  std::size_t cost = 0;
  slice_has_ended = holds_deliveries;
  std::size_t checked_at = 0;
  for (slice_count = 0; slice_count < deliveries_per_turn && !slice_has_ended; ++slice_count) {
    if (slice_count >= checked_at + 15) {
      if (read_clock() > stop_at) break;
      checked_at = slice_count + 1;
    }
    auto next = backlog.pop_front();
    if (!next) break;
    accepted[static_cast<std::size_t>(delivery_list::kind_of(*next))].add();
    cost += next->cost_bytes;
    next->run(self);
    delivered.add();
  }
  // The bytes are released once for the whole slice, because all producers use this atomic counter.
  if (cost != 0) release_bytes(cost);
}

void lane_core::run_timers() {
  self.refresh();
  if (silence.has_waiting()) run_silence_timers();
  while (!exact_calls.empty() && exact_calls.begin()->first <= self.now()) {
    timers_fired.add();
    guarded(exact_calls.extract(exact_calls.begin()).mapped());
  }
  for (std::size_t i = 0; i < timers_per_turn; ++i) {
    timer* due = wheel.pop_expired(self.now());
    if (due == nullptr) return;
    timers_fired.add();
    guarded([&] { due->on_timer(self.now()); });
  }
}

// Calls the timeouts that had to wait until the lane had read its clients' input; see silence.hpp.
void lane_core::run_silence_timers() {
  for (std::size_t i = 0; i < timers_per_turn; ++i) {
    timer* due = silence.next_answer();
    if (due == nullptr) return;
    guarded([&] { due->on_timer(self.now()); });
    silence.answered();
  }
}

// Flushes the objects that are marked dirty now. Objects that a flush marks wait for the next call.
void lane_core::run_flushes() {
  if (dirty.empty()) return;
  detail::intrusive_list marked;
  marked.splice(dirty);
  while (auto* hook = marked.pop_front()) {
    flushes.add();
    guarded([&] { static_cast<flushable*>(hook)->flush(); });
  }
}

void lane_core::finish_turn(time_point began) {
  self.refresh();
  const auto elapsed = self.now() - began;
  turns.add();
  times.add(elapsed);
  if (elapsed.count() > longest_turn.load(std::memory_order_relaxed)) {
    longest_turn.store(elapsed.count(), std::memory_order_relaxed);
  }
  if (elapsed >= slow_handler) report_slow(elapsed, last_name);
  slow_reported = false;
  last_name = {};
}

}  // namespace gossamer
