// Threads for functions that block, such as queries to a database. Implements `server::blocking`.
#pragma once

#include "gossamer/result.hpp"
#include "runtime/base/time.hpp"

#include <boost/asio/thread_pool.hpp>

#include <condition_variable>
#include <cstddef>
#include <functional>
#include <mutex>
#include <optional>

namespace gossamer::detail {

/// Runs on: any thread, but the destructor must not run on a thread of this pool.
class blocking_pool {
 public:
  static constexpr std::size_t waiting_max = 10'000;

  /// The threads start with the first function.
  explicit blocking_pool(std::size_t thread_count) : thread_count_(thread_count) {}

  /// Calls `work` on one of the threads. Functions start in the order of the calls, and must not
  /// throw.
  /// Errors: lane_full, if `waiting_max` functions wait; server_stopped after `close`.
  [[nodiscard]] error_code run(std::function<void()> work);
  /// Starts no more functions, and waits for the running functions. Returns false if a function
  /// still runs at `until`.
  [[nodiscard]] bool close(time_point until);
  /// Destroys the functions that wait. Call it when no function runs.
  void clear() { threads_.reset(); }
  [[nodiscard]] bool is_idle();
  /// Returns true on a thread of any pool.
  [[nodiscard]] static bool runs_here() noexcept;

 private:
  const std::size_t thread_count_;
  std::mutex mutex_;
  std::condition_variable idle_;
  std::size_t waiting_ = 0;
  std::size_t running_ = 0;
  bool closed_ = false;
  std::optional<boost::asio::thread_pool> threads_;
};

}  // namespace gossamer::detail
