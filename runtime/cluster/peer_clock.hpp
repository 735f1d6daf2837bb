// Converts times of a peer's steady clock to this node's clock.
//
// So the age of a message includes every wait: in the sender's queue, in the network, and in the
// socket of a paused receiver. Each heartbeat gives a sample of the offset, which is too large by
// its own delay. The lower quartile of the last samples ignores delayed heartbeats, and a single
// sample that is too small because the receiver was interrupted after reading its clock.
//
// Pure.
// Limits: a converted time is too late by the usual one-way delay of the link.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>
#include <array>
#include <cstddef>

namespace gossamer::cluster {

class peer_clock {
 public:
  void sample(time_point sent_at, time_point now) {
    samples_[count_++ % samples_.size()] = now - sent_at;
    auto sorted = samples_;
    const std::size_t size = std::min(count_, sorted.size());
    std::nth_element(sorted.begin(), sorted.begin() + size / 4, sorted.begin() + size);
    offset_ = sorted[size / 4];
  }

  /// Converts a time of the peer. The result is never after `now`. It is the clock's epoch, which
  /// means "unknown", if `remote` is, or if there is no sample yet.
  [[nodiscard]] time_point to_local(time_point remote, time_point now) const {
    return count_ == 0 || remote == time_point{} ? time_point{} : std::min(now, remote + offset_);
  }

 private:
  std::array<duration, 16> samples_{};
  std::size_t count_ = 0;
  duration offset_{};
};

}  // namespace gossamer::cluster
