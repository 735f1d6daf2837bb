// A lane is one thread with its own clients, timers and actors, which therefore need no locks.
// Other threads reach them by posting *deliveries* to the lane's queue. The *service lane* has no
// clients, and does the other work of the node.
//
// A lane works in *turns*, each of which is one pass of its event loop:
//
//     deliveries -> fd events -> actor jobs -> due timers -> flush -> refresh the clock
//
// Each step has a limit, so that none starves the others. The flush covers everything that was
// marked dirty during the turn, even by CAF actors. On the service lane it also covers what flushes
// mark, because a message passes several layers.
//
// Runs on: its own thread, except functions marked "any thread".
// Owns: its thread, epoll fds, queue and timer wheel, but not the pollables and timers.
// Limits: `lane_inbox_bytes_max`. When the queue is full, lanes that feed it stop reading from
//   clients until it is half empty, volatile deliveries are dropped and counted, and other senders
//   get `full`. Control deliveries are always accepted. A lane that continues to feed it beyond
//   four times the limit gets `full` too.
// Errors: exceptions from pollables, timers, flushes and posted functions are caught, logged with
//   the name given to `enter`, and counted. They do not affect others.
#pragma once

#include "gossamer/ids.hpp"
#include "gossamer/log.hpp"
#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/delivery.hpp"
#include "runtime/lanes/lane_stats.hpp"
#include "runtime/lanes/pollable.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <atomic>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <span>
#include <string_view>
#include <type_traits>
#include <utility>

namespace gossamer {

class random_source;
class lane_group;
class lane_jobs;
struct lane_core;
struct lane_options;

/// What `lane::post` accepts: a function that is called as f() or f(lane&).
template <class F>
concept lane_function =
    (std::invocable<std::decay_t<F>&> || std::invocable<std::decay_t<F>&, lane&>);

class lane : public std::enable_shared_from_this<lane> {
 public:
  /// The time that one turn gives to ordinary actors, and again to entities.
  static constexpr duration actor_budget = std::chrono::microseconds(500);

  /// Only a lane_group makes lanes. Lean actors share ownership: a message to a handle that
  /// outlives the group finds the queue closed.
  lane(lane_index index, bool is_service, const lane_options& options, const lane_group* group);
  lane(const lane&) = delete;
  lane& operator=(const lane&) = delete;
  ~lane();

  /// The lane of the calling thread, or nullptr. Any thread.
  [[nodiscard]] static lane* current() noexcept;
  /// Any thread.
  [[nodiscard]] bool is_current() const noexcept { return current() == this; }
  /// Returns the group of the calling thread's lane, or nullptr unless that is a clients' lane.
  /// Only compare the pointer, because the group may be gone. Any thread.
  [[nodiscard]] static const lane_group* current_group() noexcept;
  /// Stops the process if the caller is not on this lane. Call it first in functions that only the
  /// lane may use.
  void check() const;
  /// Any thread. The index of the service lane follows those of the clients' lanes.
  [[nodiscard]] lane_index index() const noexcept { return index_; }
  [[nodiscard]] bool is_service() const noexcept { return is_service_; }
  [[nodiscard]] const logger& log() const noexcept;

  // -- deliveries -------------------------------------------------------------------------------

  /// Queues a delivery. Deliveries of one thread keep their order, whatever their kind. A batch
  /// costs one wake-up. A delivery that is not accepted is destroyed before this returns. Any
  /// thread.
  [[nodiscard]] post_result post(std::unique_ptr<delivery> entry, post_kind kind);
  /// Queues a call of `action()` or `action(lane&)`. Any thread.
  template <lane_function F>
  post_result post(F&& action, std::size_t cost_bytes = 64, post_kind kind = post_kind::control);

  /// Posts to this lane, which must be the service lane. A calling lane of the same group wakes it
  /// only at the end of its own turn, so that one wake-up serves all posts of that turn. If a
  /// handler blocks the calling lane, the delivery runs when anything else wakes the service lane.
  /// Any thread.
  template <lane_function F>
  post_result post_after_turn(F&& action);
  /// These functions wake the service lane if a `post_after_turn` has left it asleep: now, or at
  /// the end of the calling lane's turn. Any thread.
  void wake_now() noexcept;
  void wake_after_turn() noexcept;

  /// Counts the running delivery as `count` further deliveries towards the limit of this turn.
  void count_deliveries(std::size_t count) noexcept;
  /// Leaves all further deliveries to the next turn. Call it in a delivery that takes milliseconds,
  /// because the lane checks its time only after several deliveries.
  void end_slice() noexcept;
  /// While this is set, the deliveries wait in their order, and the lane serves only its fds and
  /// timers. Hold them for less than a second, after which the lane counts as stalled.
  void hold_deliveries(bool holds) noexcept;
  /// Returns true if an entity may run another handler in this turn. The budget begins with the
  /// turn's first call, or with the first call after `renew_entity_time`.
  [[nodiscard]] bool has_entity_time() noexcept;
  void renew_entity_time() noexcept;

  /// True if the queue is full now. Any thread.
  [[nodiscard]] bool congested() const noexcept;
  /// Destroys an object that only this lane may destroy. If the lane has ended, the object is
  /// destroyed with the lane. Always accepted. Any thread.
  void dispose(std::shared_ptr<void> object);

  // -- time -------------------------------------------------------------------------------------

  /// The time of this turn. It is refreshed after the flush.
  [[nodiscard]] time_point now() const noexcept {
    if (clock_stale_) refresh();
    return now_;
  }
  /// Reads the exact time, which costs more than `now`.
  [[nodiscard]] time_point read_clock() const noexcept;
  /// Microseconds since 1970, or the virtual time of a test. Any thread.
  [[nodiscard]] std::uint64_t read_wall_clock() const noexcept;
  /// Arms or moves a timer of this lane. It never fires early, and at most one tick (10 ms) late.
  void arm(timer& alarm, time_point deadline);
  void arm(timer& alarm, duration from_now) { arm(alarm, now() + from_now); }
  /// Calls `action` once at `deadline`, without the rounding of `arm`. Each call costs a system
  /// call, and only few calls should be pending.
  void call_at(time_point deadline, std::function<void()> action);
  static void cancel(timer& alarm) noexcept { alarm.cancel(); }
  /// Returns `base`, changed by a random part of up to `fraction` in either direction.
  [[nodiscard]] duration jittered(duration base, double fraction);
  /// A source of unpredictable numbers. Use it only on this lane.
  [[nodiscard]] random_source& random() noexcept;

  // -- file descriptors -------------------------------------------------------------------------

  /// Reports `events` (EPOLLIN...) of `fd` to `handler`, level-triggered. While a full queue of
  /// another lane pauses this lane, it does not poll the fd.
  [[nodiscard]] result<void> watch(int fd, pollable& handler, std::uint32_t events);
  [[nodiscard]] result<void> modify(int fd, pollable& handler, std::uint32_t events);
  /// Ends the calls to `handler`, even for events that were already taken from the kernel. Call it
  /// before you close the fd.
  void forget(int fd, pollable& handler) noexcept;
  /// A buffer of 64 KiB that connections may read into. Its content is valid only until the current
  /// call returns.
  [[nodiscard]] std::span<char> read_buffer() noexcept;

  /// Calls `output.flush()` once, at the end of this turn. Marking it again costs nothing.
  void mark_dirty(flushable& output);
  /// How many flushes `mark_dirty` has caused since the lane began.
  [[nodiscard]] std::uint64_t marked_count() const;

  // -- watchdog ---------------------------------------------------------------------------------

  /// Names the current handler for log lines; use handler_scope. Up to 47 bytes of the name are
  /// copied.
  void enter(std::string_view handler_name) noexcept;
  void leave() noexcept;
  /// Call it in a catch block. It logs the current exception with the handler's name, and counts
  /// it. Any thread, but the name is known only on the lane.
  void report_exception() noexcept;

  // -- connections ------------------------------------------------------------------------------

  /// These functions count the lane's connections; use them through connection_slot. Any thread.
  void add_connection() noexcept { connections_.fetch_add(1, std::memory_order_relaxed); }
  void remove_connection() noexcept { connections_.fetch_sub(1, std::memory_order_relaxed); }
  [[nodiscard]] std::uint32_t connections() const noexcept {
    return connections_.load(std::memory_order_relaxed);
  }
  /// Any thread. The counters are read one by one, not at the same instant.
  [[nodiscard]] lane_stats stats() const;

  /// The lane's implementation, which only the files of this folder may use.
  [[nodiscard]] lane_core& core() noexcept { return *core_; }

 private:
  friend struct lane_core;
  friend class lane_group;
  template <class F>
  class function_delivery;
  post_result post_asleep(std::unique_ptr<delivery> entry);
  void run();  // The body of the lane's thread.
  /// Runs one turn of a lane without a thread. Returns true if there was work, or work is left.
  bool turn_once();
  /// Ends a lane without a thread, and drops its queued deliveries.
  void end_turns();
  void refresh() const noexcept;

  lane_index index_;
  bool is_service_;
  const lane_group* group_;  // The group may have been destroyed.
  mutable time_point now_;
  mutable bool clock_stale_ = true;  // True if the lane has slept since `now_` was read.
  std::atomic<std::uint32_t> connections_{0};
  std::unique_ptr<lane_core> core_;
};

/// Names the handler that runs in this scope, for the watchdog and for exceptions.
/// Runs on: the lane.
class handler_scope {
 public:
  handler_scope(lane& home, std::string_view name) noexcept : lane_(home) { home.enter(name); }
  handler_scope(const handler_scope&) = delete;
  handler_scope& operator=(const handler_scope&) = delete;
  ~handler_scope() { lane_.leave(); }

 private:
  lane& lane_;
};

/// Counts as one connection of a lane while it exists. Any thread.
class connection_slot {
 public:
  connection_slot() = default;
  explicit connection_slot(lane& home) noexcept : lane_(&home) { home.add_connection(); }
  connection_slot(connection_slot&& other) noexcept : lane_(std::exchange(other.lane_, nullptr)) {}
  connection_slot& operator=(connection_slot other) noexcept {
    std::swap(lane_, other.lane_);
    return *this;
  }
  ~connection_slot() {
    if (lane_ != nullptr) lane_->remove_connection();
  }
  [[nodiscard]] lane* home() const noexcept { return lane_; }

 private:
  lane* lane_ = nullptr;
};

template <class F>
class lane::function_delivery final : public delivery {
 public:
  explicit function_delivery(F action) : action_(std::move(action)) {}
  void run(lane& current_lane) noexcept override {
    try {
      if constexpr (std::invocable<F&, lane&>) {
        action_(current_lane);
      } else {
        action_();
      }
    } catch (...) {
      current_lane.report_exception();
    }
  }

 private:
  F action_;
};

template <lane_function F>
post_result lane::post(F&& action, std::size_t cost_bytes, post_kind kind) {
  auto entry = std::make_unique<function_delivery<std::decay_t<F>>>(std::forward<F>(action));
  entry->cost_bytes = cost_bytes;
  return post(std::unique_ptr<delivery>(std::move(entry)), kind);
}

template <lane_function F>
post_result lane::post_after_turn(F&& action) {
  return post_asleep(std::make_unique<function_delivery<std::decay_t<F>>>(std::forward<F>(action)));
}

}  // namespace gossamer
