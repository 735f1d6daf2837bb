// Wakes a sleeping lane while actors wait on another one, so that it can *steal* one, which means
// to take it from the other lane's queue. A lane that is inside a long message cannot ask for help,
// so it sets this timer beforehand, and withdraws it if the actors have all run in time.
//
// All lanes watch one timer fd, and the kernel wakes one of those that sleep. The timer repeats,
// less and less often, for as long as `is_needed` says so. An idle node has no timer.
//
// Runs on: any thread.
// Errors: the constructor throws if it cannot make or watch the fd.
#pragma once

#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/pollable.hpp"

#include <atomic>
#include <chrono>
#include <functional>
#include <mutex>

namespace gossamer {

class steal_timer final : private pollable {
 public:
  static constexpr duration delay_min = std::chrono::microseconds(200);
  static constexpr duration delay_max = milliseconds(1);

  /// The lanes must not run yet. `is_needed` returns true while any lane has or runs jobs.
  steal_timer(lane_group& lanes, std::function<bool()> is_needed);

  [[nodiscard]] bool is_set() const noexcept { return is_set_; }
  /// Sets the timer to `delay_min`. Call it after the change that makes `is_needed` true.
  void set();
  /// Stops the timer, unless it is still needed.
  void withdraw();

 private:
  void on_ready(std::uint32_t events) override;
  [[nodiscard]] bool stays_set();
  void arm(duration delay);

  const unique_fd fd_;
  const std::function<bool()> is_needed_;
  std::atomic<bool> is_set_{false};
  std::mutex mutex_;
  duration delay_{};
};

}  // namespace gossamer
