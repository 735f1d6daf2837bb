// The counters and latencies of a load test. Each thread fills its own tally, and the test adds
// them up for each period.
//
// Pure.
// Limits: `causes_max` different causes of errors, each of 200 bytes.
#pragma once

#include "gateway/program/bench/latencies.hpp"

#include <cstdint>
#include <map>
#include <string>
#include <string_view>

namespace gossamer::bench {

struct tally {
  static constexpr std::size_t causes_max = 10;

  std::uint64_t sent = 0;
  std::uint64_t completed = 0;  // The deliveries, cycles, responses or steps that have succeeded.
  std::uint64_t lost = 0;
  std::uint64_t doubled = 0;
  std::uint64_t reordered = 0;
  std::uint64_t errors = 0;
  std::uint64_t connects = 0;
  std::uint64_t bytes_in = 0;  // The byte counts exclude the overhead of TLS and TCP.
  std::uint64_t bytes_out = 0;
  latencies latency;  // The times from a scheduled send to its answer.
  latencies connect_time;
  latencies send_delay;                    // The times from a scheduled send to the real send.
  std::map<std::size_t, latencies> steps;  // The latencies of a script, by the step's index.
  std::map<std::string, std::uint64_t> causes;

  void complete(duration time) {
    ++completed;
    latency.add(time);
  }
  /// Counts errors. `cause` may quote the server, so all but printable ASCII is replaced.
  void fail(std::string_view cause, std::uint64_t count = 1);
  tally& operator+=(const tally& other);
};

}  // namespace gossamer::bench
