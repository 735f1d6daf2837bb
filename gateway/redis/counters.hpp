// What a bridge counts for operators. Any thread.
#pragma once

#include <atomic>
#include <cstdint>

namespace gossamer::redis {

struct bridge_counters {
  std::atomic<bool> is_connected{false};
  std::atomic<bool> on_replica{false};
  std::atomic<bool> has_tried{false};         // the first attempt to connect has ended
  std::atomic<std::uint64_t> unconfirmed{0};  // messages on their way to Redis
  std::atomic<std::uint64_t> received{0};
  std::atomic<std::uint64_t> published{0};
  std::atomic<std::uint64_t> unwanted{0};  // events for rooms that this node does not have
  std::atomic<std::uint64_t> malformed{0};
  std::atomic<std::uint64_t> refused{0};  // events for lanes that are stalled
  std::atomic<std::uint64_t> lost{0};     // Redis has not confirmed them
};

}  // namespace gossamer::redis
