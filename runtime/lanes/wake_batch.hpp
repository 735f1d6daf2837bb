// Lets a thread that posts to many lanes wake only one of them. That one wakes the others before it
// does anything else, so the poster's cost does not grow with the number of lanes.
//
// Runs on: the posting thread. Lanes that sleep do not see its deliveries before the object ends,
// so it must not wait for them in that time.
#pragma once

#include "gossamer/ids.hpp"

#include <array>
#include <cstdint>

namespace gossamer {

class lane;
class lane_group;

class wake_batch {
 public:
  explicit wake_batch(const lane_group& lanes) noexcept;
  wake_batch(const wake_batch&) = delete;
  wake_batch& operator=(const wake_batch&) = delete;
  ~wake_batch();

  /// True if a batch of this thread will wake the lane, so that `lane::post` need not.
  [[nodiscard]] static bool takes(lane& sleeper, const lane_group* group) noexcept;

 private:
  const lane_group& group_;
  wake_batch* const outer_;
  std::uint64_t asleep_ = 0;                   // a bit for each lane
  std::array<lane*, lane_count_max> lanes_{};  // those of these bits
};

}  // namespace gossamer
