// Decides whether the service lane stays awake after it has given an actor a message from another
// node. Most actors answer sooner than a thread goes to sleep and wakes again. After each wait in
// vain, twice as many messages get none, so one-way traffic pays almost nothing.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <optional>

namespace gossamer::detail {

class answer_wait {
 public:
  static constexpr duration time_max = std::chrono::microseconds(60);
  static constexpr unsigned skipped_max = 255;

  /// Returns true if a wait begins with this message. `sent_count` counts the node's envelopes.
  [[nodiscard]] bool begins(time_point now, std::uint64_t sent_count) {
    if (end_ || ++skipped_count_ <= skips_wanted_) return false;
    end_ = now + time_max;
    sent_before_ = sent_count;
    return true;
  }
  /// Returns false once an envelope was sent, or the time is over. A wait must have begun.
  [[nodiscard]] bool continues(time_point now, std::uint64_t sent_count) {
    const bool is_answered = sent_count != sent_before_;
    if (!is_answered && now < end_) return true;
    skips_wanted_ = is_answered ? 0 : std::min(2 * skips_wanted_ + 1, skipped_max);
    skipped_count_ = 0;
    end_.reset();
    return false;
  }

 private:
  std::optional<time_point> end_;
  std::uint64_t sent_before_ = 0;
  unsigned skips_wanted_ = 0;
  unsigned skipped_count_ = 0;
};

}  // namespace gossamer::detail
