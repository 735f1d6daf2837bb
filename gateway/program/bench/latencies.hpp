// Collects the latencies of a load test in a histogram from 1 us to 1,000 s, in steps of 1 %.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"

#include <cstdint>
#include <memory>

namespace gossamer::bench {

/// The summary of a histogram. A percentile is never below its true value, and at most 1.1 % above.
struct percentiles {
  std::uint64_t count = 0;
  double p50_ms = 0;
  double p90_ms = 0;
  double p99_ms = 0;
  double p999_ms = 0;
  double max_ms = 0;
};

class latencies {
 public:
  latencies();
  latencies(latencies&&) noexcept;
  latencies& operator=(latencies&&) noexcept;
  ~latencies();

  void add(duration time);
  latencies& operator+=(const latencies& other);
  /// Returns the latency that this share of the samples, from 0 to 1, did not exceed. Returns 0 if
  /// there are no samples.
  [[nodiscard]] double ms_at(double share) const;
  [[nodiscard]] percentiles summary() const;

 private:
  struct bins;
  std::unique_ptr<bins> bins_;  // Null until the first sample is added.
};

}  // namespace gossamer::bench
