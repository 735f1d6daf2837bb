// A rate with a burst of one second, by the generic cell rate algorithm: the state of each subject
// is one point in time, at which it will have its whole burst again.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <cstddef>

namespace gossamer {

class rate_limit {
 public:
  /// 0: no limit; then call nothing else.
  explicit rate_limit(std::size_t per_second)
      : interval_(per_second == 0 ? duration{}
                                  : duration(seconds(1)) / static_cast<duration::rep>(per_second)) {
  }
  [[nodiscard]] bool is_on() const { return interval_ != duration{}; }

  /// From when on one more is within the rate.
  [[nodiscard]] time_point allows_at(time_point state) const {
    return state + interval_ - seconds(1);
  }
  /// The state after so many more.
  [[nodiscard]] time_point spend(time_point state, time_point now, std::size_t count = 1) const {
    return std::max(state, now) + static_cast<duration::rep>(count) * interval_;
  }

 private:
  duration interval_;
};

}  // namespace gossamer
