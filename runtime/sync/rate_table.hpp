// One `rate_limit` for each of many senders, such as `user_events_max`. Any thread.
//
// Limits: it remembers a sender for about a second after it has its whole burst again.
#pragma once

#include "runtime/base/rate_limit.hpp"

#include <array>
#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace gossamer {

class rate_table {
 public:
  /// 0: no limit. A sender is a hash, and time is an argument.
  explicit rate_table(std::size_t per_second) : limit_(per_second) {}

  /// Counts one if it is within the sender's rate.
  [[nodiscard]] bool allows(std::uint64_t sender, time_point now);
  /// Counts so many in any case. Returns the time from which they are within the sender's rate.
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
