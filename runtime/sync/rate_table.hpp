// Applies one rate limit, such as `user_events_max`, to each of many senders separately. A sender
// is identified by a hash.
//
// Runs on: any thread.
// Limits: the table remembers a sender for about a second after the sender has regained its whole
// burst.
#pragma once

#include "runtime/base/rate_limit.hpp"

#include <array>
#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace gossamer {

class rate_table {
 public:
  /// A rate of 0 means no limit.
  explicit rate_table(std::size_t per_second) : limit_(per_second) {}

  /// Counts one event and returns true, unless the event would exceed the sender's rate.
  [[nodiscard]] bool allows(std::uint64_t sender, time_point now);
  /// Counts `count` events even beyond the rate. Returns the time from which they are within the
  /// sender's rate.
  [[nodiscard]] time_point spend(std::uint64_t sender, std::size_t count, time_point now);

 private:
  struct shard {
    std::mutex mutex;
    std::unordered_map<std::uint64_t, time_point> senders;
    time_point swept_at{};

    [[nodiscard]] time_point& state_of(std::uint64_t sender, time_point now);
  };

  const rate_limit limit_;
  std::array<shard, 61> shards_;
};

}  // namespace gossamer
