// Keeps the result of a call that begins before its task is awaited, so that `set` and `wait` may
// come in either order.
//
// Runs on: any thread.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/task.hpp"
#include "gossamer/waiting.hpp"

#include <functional>
#include <memory>
#include <mutex>
#include <optional>

namespace gossamer::detail {

template <class T>
class early_result {
 public:
  void set(outcome<T> value) {
    std::unique_lock lock(mutex_);
    if (!waiter_) {
      value_.emplace(std::move(value));
      return;
    }
    lock.unlock();
    waiter_(std::move(value));
  }
  /// Awaits the result. The task drops its reference while it waits, so this object is destroyed if
  /// the call is abandoned.
  static task<outcome<T>> wait(std::shared_ptr<early_result> shared) {
    co_return co_await completion<outcome<T>>([&](auto done) {
      const auto self = std::move(shared);
      const std::lock_guard lock(self->mutex_);
      if (self->value_) {
        done(std::move(*self->value_));
      } else {
        self->waiter_ = std::move(done);
      }
    });
  }

 private:
  std::mutex mutex_;
  std::optional<outcome<T>> value_;
  std::function<void(outcome<T>)> waiter_;
};

}  // namespace gossamer::detail
