// Decides when the service lane lets envelopes gather before it sends them. A *burst* is a quick
// series of envelopes during which none arrives. A sender is faster than a write to a link, so
// without a pause each of its few messages would pay for a wake-up and a write on both nodes.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <chrono>
#include <cstdint>
#include <utility>

namespace gossamer::detail {

class burst_rule {
 public:
  static constexpr duration pause = std::chrono::microseconds(200);
  static constexpr std::uint64_t size_min = 16;

  /// Call it whenever the outbox has been emptied, with the numbers of the node's envelopes so far.
  /// Returns true if the next frames should wait for `pause`.
  [[nodiscard]] bool pauses(time_point now, std::uint64_t sent_count,
                            std::uint64_t received_count) {
    const std::uint64_t new_count = sent_count - std::exchange(sent_before_, sent_count);
    const bool is_quick = now - std::exchange(emptied_at_, now) < pause;
    size_ = new_count + (is_quick ? size_ : 0);
    if (std::exchange(received_before_, received_count) != received_count) size_ = 0;
    return new_count != 0 && size_ >= size_min;
  }

 private:
  time_point emptied_at_{};
  std::uint64_t sent_before_ = 0;
  std::uint64_t received_before_ = 0;
  std::uint64_t size_ = 0;
};

}  // namespace gossamer::detail
