// Lets periodic timers fall due together. A wake-up costs far more than the work of one timer, and
// the processes of a host share their steady clock, so their timers coincide too.
#pragma once

#include "runtime/base/time.hpp"

namespace gossamer {

/// Returns the first time after `time` that is a multiple of `interval`, which must be positive.
[[nodiscard]] constexpr time_point next_multiple(time_point time, duration interval) {
  return time_point((time.time_since_epoch() / interval + 1) * interval);
}

}  // namespace gossamer
