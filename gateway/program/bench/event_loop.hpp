// The epoll loop of a generator thread. It is no lane, because it must wake within microseconds of
// a scheduled time.
//
// Runs on: one thread, except `wake`.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/base/unique_fd.hpp"

#include <span>
#include <vector>

namespace gossamer::bench {

class event_loop {
 public:
  /// Must live until the last turn. Either function may be called needlessly.
  class watcher {
   public:
    virtual void on_ready(bool is_readable, bool is_closed) = 0;
    virtual void flush() = 0;

   protected:
    ~watcher() = default;
  };

  /// Errors: throws std::system_error.
  event_loop();

  /// Edge-triggered, until the fd is closed.
  [[nodiscard]] bool watch(int fd, watcher& handler);
  /// It is flushed before the loop waits again, so that what it sends in a turn is one write.
  void flush_later(watcher& handler) { dirty_.push_back(&handler); }
  /// Flushes, waits until something happens or for `until`, and calls the watchers.
  void turn(time_point until);
  /// Ends the wait. Any thread.
  void wake();

  /// The time spent waiting so far.
  [[nodiscard]] duration idle_time() const { return idle_; }
  /// For reading, shared by all watchers.
  [[nodiscard]] std::span<char> buffer() { return buffer_; }

 private:
  void arm(time_point deadline);

  unique_fd epoll_;
  unique_fd timer_;
  unique_fd waker_;
  time_point armed_for_{};
  duration idle_{};
  std::vector<watcher*> dirty_;
  std::vector<char> buffer_ = std::vector<char>(std::size_t{256} << 10U);
};

}  // namespace gossamer::bench
