// Runs one load test. It starts the worker threads, leads them through connecting, warm-up,
// measuring and draining, and takes a sample each second.
//
// Runs on: the caller's thread, which it blocks.
#pragma once

#include "gateway/program/bench/outcome.hpp"

#include <functional>

namespace gossamer::bench {

struct observer {
  std::function<void(const sample&)> on_sample;
  /// Once this function returns true, the load ends, and the test reports its results so far.
  std::function<bool()> is_interrupted;
};

/// Raises the limit of open files as far as allowed. Returns how many clients fit into the limit.
[[nodiscard]] std::size_t clients_max(const settings& config);

/// Errors: throws std::invalid_argument if the test cannot begin, or if no client gets through.
[[nodiscard]] outcome run_test(const settings& config, const observer& callbacks);

}  // namespace gossamer::bench
