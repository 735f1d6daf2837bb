// Functions that a lane calls after a delay. Implements `server::after` and `server::every`.
#pragma once

#include "actors/table/callback_scope.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <atomic>
#include <condition_variable>
#include <cstddef>
#include <functional>
#include <memory>
#include <mutex>
#include <unordered_set>

namespace gossamer {
class lane;
class lane_group;

namespace detail {

class delayed_calls;

/// One function and its timer. `delayed_calls` owns it until it has run for the last time or is
/// cancelled.
class delayed_call final : public timer, public std::enable_shared_from_this<delayed_call> {
 public:
  delayed_call(std::shared_ptr<delayed_calls> holder, lane& home, std::function<void()> action,
               milliseconds interval);
  /// Runs on: its lane.
  void start(time_point deadline);
  /// Any thread.
  void cancel();
  void on_timer(time_point now) override;

 private:
  friend class delayed_calls;
  void drop();

  const std::shared_ptr<delayed_calls> holder_;
  const std::shared_ptr<lane> home_;  // `cancel` may come after the server has ended
  turn_taking* const turns_;          // of the calling handler; null if it needs none
  std::atomic<bool> is_cancelled_{false};
  const milliseconds interval_;   // 0: it runs once
  std::function<void()> action_;  // empty if cancelled; only the lane uses this and the next
  time_point due_{};
};

/// All waiting calls of a server.
/// Runs on: any thread.
class delayed_calls : public std::enable_shared_from_this<delayed_calls> {
 public:
  /// Calls `action` after `delay`, on the lane whose handler calls this, or else on the first lane.
  /// With an interval, again and again. Null after `close`: the lanes may then be gone.
  [[nodiscard]] std::shared_ptr<delayed_call> add(lane_group& lanes, milliseconds delay,
                                                  std::function<void()> action,
                                                  milliseconds interval = milliseconds(0));
  /// From now on, no waiting call runs. Waits for those that are running: a handler of another
  /// server may have made them, and their lane is then not ours. False if one still runs at
  /// `until`.
  [[nodiscard]] bool close(time_point until);
  /// Destroys the calls that wait on that lane. Runs on: `current_lane`.
  void clear_lane(const lane& current_lane);
  /// Destroys all remaining calls. Call it when this server no longer uses any lane.
  void clear();

 private:
  friend class delayed_call;
  struct call_guard {
    delayed_calls& calls;
    ~call_guard() { calls.end_call(); }
  };
  /// `close` waits until `call_guard` is destroyed.
  [[nodiscard]] bool begin_call();
  void end_call();

  std::mutex mutex_;
  std::condition_variable idle_;
  std::size_t running_count_ = 0;
  bool is_closed_ = false;
  std::unordered_set<std::shared_ptr<delayed_call>> waiting_;
};

}  // namespace detail
}  // namespace gossamer
