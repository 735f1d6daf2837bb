// Runs blocking functions on a pool of threads, so that they do not stall an event loop. It counts
// the waiting and running functions, to bound the queue and to let a stop wait for them.
#include "actors/handlers/blocking_pool.hpp"

#include "gossamer/errc.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace gossamer::detail {
namespace {

thread_local bool is_pool_thread = false;

}  // namespace

bool blocking_pool::runs_here() noexcept {
  return is_pool_thread;
}

error_code blocking_pool::run(std::function<void()> work) {
  const std::lock_guard lock(mutex_);
  if (closed_) return errc::server_stopped;
  if (waiting_ == waiting_max) return errc::lane_full;
  if (!threads_) threads_.emplace(thread_count_);
  ++waiting_;
  boost::asio::post(*threads_, [this, work = std::move(work)]() mutable {
    {
      const std::lock_guard start_lock(mutex_);
      --waiting_;
      if (closed_) return;
      ++running_;
    }
    is_pool_thread = true;
    work();
    work = nullptr;
    const std::lock_guard end_lock(mutex_);
    if (--running_ == 0) idle_.notify_all();
  });
  return {};
}

bool blocking_pool::close(time_point until) {
  std::unique_lock lock(mutex_);
  closed_ = true;
  if (threads_) threads_->stop();
  return idle_.wait_until(lock, until, [this] { return running_ == 0; });
}

bool blocking_pool::is_idle() {
  const std::lock_guard lock(mutex_);
  return running_ == 0;
}

}  // namespace gossamer::detail
