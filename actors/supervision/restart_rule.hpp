// Decides when a supervisor starts one of its actors again, and when it gives up.
//
// Pure.
#pragma once

#include "gossamer/supervisor_options.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <cstddef>
#include <optional>

namespace gossamer::detail {

class restart_rule {
 public:
  void on_start(time_point now) { started_at_ = now; }
  /// Returns the delay before the next start, or nothing if the supervisor must give up.
  /// `message_count` is the number of messages that the actor has begun.
  [[nodiscard]] std::optional<milliseconds> on_failure(const supervisor_options& options,
                                                       std::size_t message_count, time_point now) {
    if (now - started_at_ >= options.reset_after) restart_count_ = 0;
    if (restart_count_ >= options.restarts_max) return std::nullopt;
    // An actor that has worked, or has waited for work, has probably met a bad message. A longer
    // delay would only hold up the good ones.
    const bool has_worked = message_count > 1 || (message_count == 1 && now - started_at_ > delay_);
    delay_ = restart_count_++ == 0 || has_worked ? options.delay_min
                                                 : std::min(2 * delay_, options.delay_max);
    return delay_;
  }

 private:
  time_point started_at_{};
  std::size_t restart_count_ = 0;
  milliseconds delay_{};
};

}  // namespace gossamer::detail
