// The implementation of a lane: its loop, and everything that the loop serves. Only this folder
// includes this header.
//
// A *paused* lane does not read from its clients, because it has filled a queue.
#pragma once

#include "runtime/base/random.hpp"
#include "runtime/lanes/current_handler.hpp"
#include "runtime/lanes/inbox.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_counter.hpp"
#include "runtime/lanes/lane_jobs.hpp"
#include "runtime/lanes/lane_options.hpp"
#include "runtime/lanes/lane_times.hpp"
#include "runtime/lanes/manual_clock.hpp"
#include "runtime/lanes/paused_lanes.hpp"
#include "runtime/lanes/poller.hpp"
#include "runtime/lanes/silence_checks.hpp"

#include <array>
#include <atomic>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

struct lane_core {
  static constexpr std::size_t events_per_turn = 64;
  static constexpr std::size_t deliveries_per_turn = 256;
  static constexpr std::size_t timers_per_turn = 256;
  static constexpr std::size_t service_flush_rounds = 4;
  static constexpr std::size_t service_posts_per_wake = 256;
  /// The time for the deliveries of one turn. It is checked after every 16 deliveries.
  static constexpr milliseconds delivery_slice{5};
  /// A lane that is blocked for this time no longer counts as listening; see silence.hpp.
  static constexpr milliseconds held_long{50};
  static constexpr std::size_t read_buffer_bytes = 64U << 10U;
  static constexpr std::size_t nesting_max = 8;

  lane_core(lane& owner, const lane_options& options);

  // -- the loop (lane_core.cpp). Runs on: the lane.
  void run();
  void request_exit() noexcept;  // Any thread.
  void drop_rest() noexcept;
  void keep(std::unique_ptr<delivery> entry);  // Any thread.
  [[nodiscard]] bool turn_once();
  void turn();
  [[nodiscard]] bool is_busy() noexcept;
  void poll_fds(bool waits) noexcept;
  void report_fds();
  void run_deliveries();
  void run_timers();
  void run_silence_timers();
  void run_flushes();
  void finish_turn(time_point began);
  [[nodiscard]] bool has_work() noexcept;
  [[nodiscard]] std::optional<time_point> next_due() noexcept;
  template <class F>
  bool guarded(F&& action) noexcept;

  // -- any thread
  [[nodiscard]] time_point read_clock() const noexcept { return time_on(virtual_time.get()); }
  /// Wakes the lane if it sleeps.
  void wake() noexcept {
    if (box.interrupt()) {
      poke();
    } else {
      self.wake_now();
    }
  }
  /// Writes to the lane's wake fd, whether the lane sleeps or not.
  void poke() noexcept;

  // -- pausing (lane_pause.cpp)
  void release_bytes(std::size_t cost_bytes) noexcept;  // Runs on: this lane.
  void take_resumes() noexcept;                         // Runs on: this lane.

  // -- waking other lanes (lane_wake.cpp). Runs on: the lane.
  void offer_to_wake() noexcept;
  void wake_others() noexcept;
  void wake_service() noexcept;

  // -- watchdog (lane_watch.cpp). Runs on: the lane.
  void enter(std::string_view name) noexcept;
  void leave() noexcept;
  void report_exception() noexcept;
  void report_slow(duration elapsed, const handler_name& name) noexcept;
  void report_slow_job(duration elapsed) noexcept;
  /// Returns the end of a log line that names the running entity, or an empty text. Any thread.
  [[nodiscard]] std::string entity_phrase() const;

  lane& self;
  const std::shared_ptr<const manual_clock> virtual_time;  // Null stands for the steady clock.
  const logger log;
  const duration slow_handler;
  const std::string label;  // The name in log lines: "lane 3" or "service lane".
  std::atomic<bool> exit_requested{false};

  poller fds;
  std::array<epoll_event, 2 * events_per_turn> event_buffer{};
  poller::ready_events last_poll;
  bool listens = true;           // True if the lane was not paused at the last poll.
  std::span<epoll_event> batch;  // The events of the last poll that are not reported yet.

  inbox box;
  delivery_list backlog;  // The deliveries that were taken from `box` and have not run.
  bool slice_has_ended = false;
  bool holds_deliveries = false;
  /// The end of this turn's time for entities, or the maximum until one has run.
  time_point entities_until = time_point::max();
  std::size_t slice_count = 0;  // The number of deliveries in this turn.
  lane_jobs* jobs = nullptr;
  void* jobs_owner = nullptr;  // The lane's caf::execution_unit.
  timer_wheel wheel;
  std::multimap<time_point, std::function<void()>> exact_calls;
  time_point timer_set = time_point::max();  // The time for which the timer fd is set.
  detail::intrusive_list dirty;
  std::uint64_t marked_count = 0;
  std::vector<char> read_buffer;
  const std::unique_ptr<random_source> random;
  pollable* reporting = nullptr;  // The pollable whose `on_ready` is running.
  silence_checks silence;

  /// The number of full queues because of which this lane does not read.
  std::size_t paused_on = 0;
  /// How many of those queues have drained since the last `take_resumes`.
  std::atomic<std::size_t> resumes{0};
  /// The functions to post when the lane reads again; see `when_reading`.
  std::vector<std::function<void()>> until_reading;
  paused_lanes feeders{[this] { return box.relaxed() || box_closed.load(); }};
  /// A bit for each lane index. While this lane sleeps, it has this lane's bit and the bits of the
  /// lanes that this lane must wake (see wake_batch.hpp). Otherwise it is 0.
  std::atomic<std::uint64_t> wakes_owed{0};
  /// The lanes that the bits of `wakes_owed` stand for.
  std::array<std::atomic<lane*>, lane_count_max> siblings{};
  /// True if the service lane sleeps although it has a delivery. See `lane::post_after_turn`.
  std::atomic<bool> lacks_wake{false};
  /// On a clients' lane, the number of posts to the service lane whose wake-up is still owed.
  std::size_t service_posts = 0;
  std::shared_ptr<lane> service;
  std::atomic<bool> box_closed{false};
  std::mutex late_mutex;
  /// The deliveries of `lane::dispose` that came after the lane had ended.
  std::vector<std::unique_ptr<delivery>> late_deliveries;

  current_handler activity;
  current_handler entity_type, entity_key;  // See `entity_scope`.
  std::size_t entity_depth = 0;
  struct frame {
    handler_name name;
    time_point since;
  };
  std::array<frame, nesting_max> frames;  // The stack of the running handlers.
  std::size_t depth = 0;
  handler_name last_name;    // The last handler that ran in this turn.
  handler_name failed_name;  // The innermost handler that threw.
  bool slow_reported = false;

  lane_counter turns, delivered, jobs_run, pauses, timers_fired, flushes, slow_turns;
  std::array<lane_counter, post_kinds> accepted;
  turn_times times;
  slow_handlers slow_names;
  std::atomic<std::uint64_t> wakes{0};
  std::atomic<std::uint64_t> exceptions{0};
  std::atomic<std::size_t> dropped_at_exit{0};
  std::atomic<duration::rep> longest_turn{0};
  std::atomic<bool> paused_now{false};
};

/// Calls `action`, and logs and counts an exception. Returns true if `action` did not throw.
template <class F>
bool lane_core::guarded(F&& action) noexcept {
  try {
    std::forward<F>(action)();
    return true;
  } catch (...) {
    report_exception();
    return false;
  }
}

}  // namespace gossamer
