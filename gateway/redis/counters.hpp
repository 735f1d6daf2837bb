// The state and traffic of the connection to Redis, for operators. Any thread may read them.
#pragma once

#include <atomic>
#include <cstdint>

namespace gossamer::redis {

struct bridge_counters {
  std::atomic<bool> is_connected{false};
  std::atomic<bool> on_replica{false};
  std::atomic<bool> has_tried{false};         // The first attempt to connect has ended.
  std::atomic<std::uint64_t> unconfirmed{0};  // Messages on their way to Redis.
  std::atomic<std::uint64_t> received{0};
  std::atomic<std::uint64_t> published{0};
  std::atomic<std::uint64_t> unwanted{0};  // Events for rooms that this node does not have.
  std::atomic<std::uint64_t> malformed{0};
  std::atomic<std::uint64_t> refused{0};  // Incoming messages that were dropped at a limit.
  std::atomic<std::uint64_t> lost{0};     // Outgoing messages that Redis has not confirmed.
};

}  // namespace gossamer::redis
