// Keeps the parts of a server alive while a call from another thread uses them.
//
// Runs on: any thread.
#pragma once

#include <atomic>
#include <mutex>
#include <shared_mutex>

namespace gossamer::detail {

class lifetime_gate {
 public:
  /// Returns a lock that keeps the server's parts from being destroyed. The lock is empty if the
  /// gate is shut. Calls may nest. Release the lock soon, because `shut` waits for it.
  [[nodiscard]] std::shared_lock<std::shared_mutex> enter() const {
    if (is_shut_) return {};
    std::shared_lock lock(mutex_);
    if (is_shut_) return {};
    return lock;
  }

  /// Refuses further callers, and waits for those that have entered.
  void shut() {
    is_shut_ = true;
    const std::unique_lock exclusive_lock(mutex_);
  }

  [[nodiscard]] bool is_shut() const { return is_shut_; }

 private:
  mutable std::shared_mutex mutex_;
  std::atomic<bool> is_shut_{false};
};

}  // namespace gossamer::detail
