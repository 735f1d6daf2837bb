// Finds the highest load that a server carries within the thresholds of a load test, for `gossamer
// bench capacity`. Each step of the search is a whole test.
//
// Pure: the caller gives the function that runs a test.
#pragma once

#include "gateway/program/bench/outcome.hpp"

#include <functional>

namespace gossamer::bench {

struct capacity_settings {
  bool raises_rate = false;  // If false, the search adds clients, and each client keeps its rate.
  double up_to = 0;
  std::string end_reason;  // The text for `limited_by` if even the highest load, `up_to`, passes.
};

struct capacity_outcome {
  std::string raised;  // The quantity that the search has raised: `clients` or `rate`.
  double ceiling = 0;  // The highest load that has passed, or 0 if no step has passed.
  std::string limited_by;
  bool interrupted = false;
  std::vector<outcome> steps;  // The tests, in ascending order of load.

  [[nodiscard]] double load_of(const outcome& step) const {
    return raised == "rate" ? step.rate : static_cast<double>(step.clients);
  }
};
BOOST_DESCRIBE_STRUCT(capacity_outcome, (), (raised, ceiling, limited_by, interrupted, steps))

/// The most steps that narrow the interval between a passing load and a failing load.
inline constexpr int refinements = 3;
/// Begins with the load of `first`, and doubles it until a step fails. Then halves the interval up
/// to `refinements` times.
/// Errors: passes on what `run` throws in the first step.
[[nodiscard]] capacity_outcome find_capacity(const settings& first, const capacity_settings& search,
                                             const std::function<outcome(const settings&)>& run);

}  // namespace gossamer::bench
