// Runs one load test: starts the workers, leads them through the phases, and takes the samples.
//
// Runs on: the caller's thread, which it blocks.
#pragma once

#include "gateway/program/bench/outcome.hpp"

#include <functional>

namespace gossamer::bench {

struct observer {
  std::function<void(const sample&)> on_sample;
  /// If true, the load ends, and the test reports what it has.
  std::function<bool()> is_interrupted;
};

/// Raises the limit of open files as far as it may. Returns how many clients fit into it.
[[nodiscard]] std::size_t clients_max(const settings& config);

/// Errors: throws std::invalid_argument if the test cannot begin, or if no client gets through.
[[nodiscard]] outcome run_test(const settings& config, const observer& callbacks);

}  // namespace gossamer::bench
