// Protects state that the handlers of different sockets share. These handlers run in parallel on
// the server's threads, which are called lanes.
#pragma once

#include <mutex>
#include <utility>

namespace gossamer {

/// A value that any thread can reach, but only under its lock. Keep the code under the lock short,
/// because it holds up the lane.
template <class T>
class guarded {
 public:
  template <class... Args>
  explicit guarded(Args&&... args) : value_(std::forward<Args>(args)...) {}

  /// Calls `use(value)` under the lock and returns its result. Calls must not be nested.
  template <class Use>
  decltype(auto) with(Use&& use) {
    const std::lock_guard lock(mutex_);
    return std::forward<Use>(use)(value_);
  }
  template <class Use>
  decltype(auto) with(Use&& use) const {
    const std::lock_guard lock(mutex_);
    return std::forward<Use>(use)(std::as_const(value_));
  }

 private:
  mutable std::mutex mutex_;
  T value_;
};

}  // namespace gossamer
