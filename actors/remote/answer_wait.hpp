// Decides whether the service lane stays awake for an answer: that of an actor here to a message
// from another node, or that of another node. Most answers come sooner than a thread goes to sleep
// and wakes again. After each wait in vain, twice as many messages get none, so one-way traffic and
// slow networks pay almost nothing.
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
  static constexpr duration time_max = std::chrono::microseconds(150);
  static constexpr unsigned skipped_max = 255;

  /// Returns true if a wait begins with this message. `answer_count` counts the node's envelopes in
  /// the other direction.
  [[nodiscard]] bool begins(time_point now, std::uint64_t answer_count) {
    if (end_ || ++skipped_count_ <= skips_wanted_) return false;
    end_ = now + time_max;
    answers_before_ = answer_count;
    return true;
  }
  /// Returns false once an answer has come, or the time is over. A wait must have begun.
  [[nodiscard]] bool continues(time_point now, std::uint64_t answer_count) {
    const bool is_in_time = now < end_;
    if (is_in_time && answer_count == answers_before_) return true;
    // A late answer is no success. On a busy host, a lane that yields its core gets it back later
    // than one that sleeps.
    skips_wanted_ = is_in_time ? 0 : std::min(2 * skips_wanted_ + 1, skipped_max);
    skipped_count_ = 0;
    end_.reset();
    return false;
  }

 private:
  std::optional<time_point> end_;
  std::uint64_t answers_before_ = 0;
  unsigned skips_wanted_ = 0;
  unsigned skipped_count_ = 0;
};

}  // namespace gossamer::detail
