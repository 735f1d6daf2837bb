// A limit such as `user_events_max`. Any thread.
//
// Limits: it remembers a sender for a second or two after its last event.
#pragma once

#include "runtime/base/rate_limit.hpp"

#include <array>
#include <cstddef>
#include <mutex>
#include <string>
#include <unordered_map>

namespace gossamer::backend {

class event_rates {
 public:
  /// 0: no limit.
  explicit event_rates(std::size_t per_second) : limit_(per_second) {}
  /// Counts an event if it is within the sender's rate.
  [[nodiscard]] bool allows(const std::string& sender, time_point now);

 private:
  struct shard {
    std::mutex mutex;
    std::unordered_map<std::string, time_point> senders;
    time_point swept_at{};
  };
  const rate_limit limit_;
  std::array<shard, 64> shards_;
};

}  // namespace gossamer::backend
