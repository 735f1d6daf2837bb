// The metrics of affinity, which brings all clients of a key to the worker that holds the key.
//
// Runs on: any thread.
#pragma once

#include "gateway/ops/metrics.hpp"

#include <atomic>
#include <cstdint>
#include <memory>

namespace gossamer::ops {

/// The numbers of one worker. `keys` and `guests` rise and fall, and the others only rise.
struct affinity_counts {
  std::atomic<std::uint64_t> keys{0};
  std::atomic<std::uint64_t> guests{0};  // Sockets whose connections are at other workers.
  std::atomic<std::uint64_t> moves{0};
  std::atomic<std::uint64_t> conflicts{0};
  std::atomic<std::uint64_t> abandoned{0};
  std::atomic<std::uint64_t> handovers{0};
  std::atomic<std::uint64_t> rule_refusals{0};
  std::atomic<std::uint64_t> limit_refusals{0};
  std::atomic<std::uint64_t> unavailable_refusals{0};
};

/// Makes each later scrape show the counts as `gossamer_affinity_*`. Call it once for a server.
void add_affinity_metrics(metrics& registry, std::shared_ptr<const affinity_counts> counts);

}  // namespace gossamer::ops
