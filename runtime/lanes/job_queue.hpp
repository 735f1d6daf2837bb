// The actors that wait for one lane, in order. A *job* is an actor that has messages to handle.
//
// Runs on: any thread.
// Limits: an actor is in at most one queue, at most once.
#pragma once

#include "runtime/base/time.hpp"

#include <atomic>
#include <deque>
#include <mutex>
#include <thread>
#include <utility>

namespace caf {
class resumable;
}

namespace gossamer {

class job_queue {
 public:
  /// Returns false if the queue is closed.
  [[nodiscard]] bool push(caf::resumable* job, time_point now) {
    const std::lock_guard lock(lock_);
    if (is_closed_) return false;
    if (jobs_.empty()) first_queued_at_.store(now, std::memory_order_relaxed);
    jobs_.emplace_back(job, now);
    return true;
  }
  /// Returns the first job if it was queued by that time, or else null.
  [[nodiscard]] caf::resumable* pop(time_point queued_by = time_point::max()) {
    const std::lock_guard lock(lock_);
    if (jobs_.empty() || jobs_.front().second > queued_by) return nullptr;
    caf::resumable* const job = jobs_.front().first;
    jobs_.pop_front();
    first_queued_at_.store(jobs_.empty() ? time_point::max() : jobs_.front().second,
                           std::memory_order_relaxed);
    return job;
  }
  /// Refuses all further jobs. The waiting ones stay.
  void close() {
    const std::lock_guard lock(lock_);
    is_closed_ = true;
  }
  [[nodiscard]] bool empty() const {
    const std::lock_guard lock(lock_);
    return jobs_.empty();
  }

  /// These two functions take no lock, and so may miss another thread's latest change. The time of
  /// an empty queue is the maximum.
  [[nodiscard]] time_point first_queued_at() const {
    return first_queued_at_.load(std::memory_order_relaxed);
  }
  [[nodiscard]] bool seems_empty() const { return first_queued_at() == time_point::max(); }

 private:
  /// Each message takes this lock twice, and a mutex would cost twice as much.
  class spin_lock {
   public:
    void lock() noexcept {
      while (is_locked_.exchange(true, std::memory_order_acquire)) std::this_thread::yield();
    }
    void unlock() noexcept { is_locked_.store(false, std::memory_order_release); }

   private:
    std::atomic<bool> is_locked_{false};
  };

  mutable spin_lock lock_;
  bool is_closed_ = false;
  std::atomic<time_point> first_queued_at_{time_point::max()};
  std::deque<std::pair<caf::resumable*, time_point>> jobs_;
};

}  // namespace gossamer
