// Starts and stops all lanes of a process (see lane.hpp): N lanes for clients, and one service lane
// for the other work of the node. A *driven* lane has no thread; the caller of `poll` runs it.
//
// Runs on: any thread. `start` and `stop` must not run on a lane.
// Owns: the lanes and their threads.
// Errors: the constructor and `start` throw if a lane cannot start, for lack of threads or fds.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/actor_faults.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_options.hpp"
#include "runtime/lanes/manual_clock.hpp"
#include "runtime/lanes/turn_taking.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <future>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

class time_waiter;

/// A lane that did not end in time, with the handler that blocks it.
struct stuck_lane {
  lane_index index{};
  std::string handler;
  duration blocked_for{};
};

struct lanes_stopped {
  std::vector<stuck_lane> stuck;
  std::size_t dropped = 0;  // Deliveries that were still queued at the deadline.
  [[nodiscard]] bool clean() const { return stuck.empty() && dropped == 0; }
};

class lane_group {
 public:
  /// Makes the lanes. They accept deliveries, but run nothing before `start`.
  explicit lane_group(lane_options options);
  lane_group(const lane_group&) = delete;
  lane_group& operator=(const lane_group&) = delete;
  /// Stops the lanes if `stop` was not called. Waits without limit for a lane that is stuck in a
  /// handler.
  ~lane_group();

  using run_around = std::function<void(lane&, const std::function<void()>& run)>;
  /// Starts the threads. If `wrapper` is given, each thread calls it with a function that runs the
  /// lane, so that it can do something before and after.
  void start(const run_around& wrapper = {});

  /// Lets every lane finish what is queued, and then ends its thread. Meanwhile lanes may still
  /// post deliveries, but other threads get `closed`. A lane that is stuck in a handler at the
  /// deadline is reported, and ends after its handler. Call it once.
  lanes_stopped stop(milliseconds deadline);

  // -- lanes without threads ---------------------------------------------------------------------

  /// True if the clients' lanes have no threads.
  [[nodiscard]] bool driven() const noexcept { return options_.drive != lane_drive::threads; }
  /// Runs the driven lanes on the calling thread until there is no work left, but begins no new
  /// turn after `budget` (0: one turn). Returns true if there is work
  /// left. Do not call it in a handler. If two threads call it, one waits. Does nothing after
  /// `stop`.
  bool poll(duration budget);
  /// Returns an epoll fd that is readable when `poll` has work, including due timers, or -1 if no
  /// lane is polled. Wait for the fd, but do not read it.
  [[nodiscard]] int poll_fd() const noexcept;
  /// For code that waits for lanes: runs driven lanes for a millisecond, or sleeps that long.
  void wait_a_moment();
  /// Waits until `deadline`, and runs driven lanes meanwhile.
  void wait_until(time_point deadline);
  /// Waits for a future that a lane fulfils, and runs driven lanes meanwhile. Returns false if the
  /// future is not ready by `until`.
  template <class T>
  bool await(const std::future<T>& future, time_point until);
  /// Runs `action(lane&)` on each lane, including the service lane, after everything that is now in
  /// its queue. True when all lanes have run it; false at the deadline, and some may then run it
  /// later.
  bool on_each(std::function<void(lane&)> action, time_point until);
  /// Returns when each lane has run everything that was in its queue, twice in a row. False at the
  /// deadline.
  bool let_pass(time_point until);
  /// The time at which a lane or the time_waiter next has something due. It may be too early, but
  /// never too late.
  [[nodiscard]] std::optional<time_point> next_due();
  /// Lets `poll` and `next_due` cover the timers of `waiter` too. The waiter must outlive the
  /// lanes.
  void set_time_waiter(time_waiter& waiter) { waiter_ = &waiter; }

  /// The number of clients' lanes, without the service lane.
  [[nodiscard]] std::size_t size() const noexcept { return lanes_.size() - 1; }
  [[nodiscard]] lane& at(std::size_t index) noexcept { return *lanes_[index]; }
  [[nodiscard]] lane& at(lane_index index) noexcept { return at(static_cast<std::size_t>(index)); }
  /// The service lane: it runs no clients and no handlers.
  [[nodiscard]] lane& service() noexcept { return *lanes_.back(); }
  [[nodiscard]] const lane_options& options() const noexcept { return options_; }
  /// Reads the clock of the lanes. Unlike `lane::now`, it is not the time at which a turn began.
  /// Any thread.
  [[nodiscard]] time_point now() const noexcept { return time_on(options_.time.get()); }
  /// The tag in new ids, which lets other nodes of a cluster find the node that made them. 0
  /// without a cluster. Any thread.
  [[nodiscard]] node_tag tag() const noexcept { return {tag_.load(std::memory_order_relaxed)}; }
  void set_tag(node_tag tag) noexcept { tag_.store(tag.value, std::memory_order_relaxed); }
  /// The lock for handlers on these lanes that must not run at the same time.
  [[nodiscard]] detail::turn_taking& turns() noexcept { return turns_; }
  [[nodiscard]] actor_faults& faults() noexcept { return faults_; }

  /// Chooses the clients' lane with the fewest connections, and avoids lanes that a handler blocks.
  /// If all lanes are blocked, it avoids those that have been blocked for ten times `slow_handler`.
  [[nodiscard]] connection_slot place_connection() noexcept;

 private:
  class watchdog;
  struct threads;
  void run_thread(std::size_t index, const run_around& wrapper);
  lanes_stopped collect_stopped();
  [[nodiscard]] bool drives(const lane& candidate) const;
  [[nodiscard]] bool drive(duration budget);  // The caller must hold `driving_`.
  void end_driven(time_point until);

  lane_options options_;
  detail::turn_taking turns_;
  actor_faults faults_;
  std::atomic<std::uint32_t> tag_{0};
  std::mutex driving_;
  std::atomic<bool> driven_ended_{false};
  time_waiter* waiter_ = nullptr;
  bool stopped_ = false;
  std::vector<std::shared_ptr<lane>> lanes_;  // The service lane is the last one.
  std::unique_ptr<watchdog> watchdog_;
  std::unique_ptr<threads> threads_;
};

template <class T>
bool lane_group::await(const std::future<T>& future, time_point until) {
  if (!driven()) return future.wait_until(until) == std::future_status::ready;
  while (future.wait_for(seconds(0)) != std::future_status::ready) {
    if (clock::now() >= until) return false;
    wait_a_moment();
  }
  return true;
}

}  // namespace gossamer
