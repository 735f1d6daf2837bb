// Sets, repeats and stops the timer fd that all lanes of a group watch.
#include "runtime/lanes/steal_timer.hpp"

#include "runtime/lanes/lane_core.hpp"

#include <algorithm>
#include <sys/timerfd.h>
#include <system_error>

namespace gossamer {

steal_timer::steal_timer(lane_group& lanes, std::function<bool()> is_needed)
    : fd_(::timerfd_create(CLOCK_MONOTONIC, TFD_CLOEXEC | TFD_NONBLOCK)),
      is_needed_(std::move(is_needed)) {
  if (!fd_) throw std::system_error(errno, std::system_category(), "timerfd_create");
  for (std::size_t i = 0; i < lanes.size(); ++i)
    lanes.at(i).core().fds.add(fd_.get(), *this, EPOLLIN | EPOLLET | EPOLLEXCLUSIVE).value();
}

void steal_timer::set() {
  const std::lock_guard lock(mutex_);
  is_set_ = true;
  arm(delay_min);
}

void steal_timer::withdraw() {
  const std::lock_guard lock(mutex_);
  if (is_set_ && !stays_set()) arm(duration::zero());
}

void steal_timer::on_ready(std::uint32_t) {
  const std::lock_guard lock(mutex_);
  if (stays_set()) arm(std::clamp(2 * delay_, delay_min, delay_max));
}

// The flag is cleared first. So a lane that gets a job now either shows in `is_needed_`, or finds
// that it must set the timer itself.
bool steal_timer::stays_set() {
  is_set_ = false;
  return is_set_ = is_needed_();
}

void steal_timer::arm(duration delay) {
  delay_ = delay;
  const itimerspec setting{{}, {0, std::chrono::nanoseconds(delay).count()}};
  (void)::timerfd_settime(fd_.get(), 0, &setting, nullptr);
}

}  // namespace gossamer
