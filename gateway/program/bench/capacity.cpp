// The search of `gossamer bench capacity`. Each step is a whole load test, and the ceiling is the
// highest load that has passed.
#include "gateway/program/bench/capacity.hpp"

#include <algorithm>
#include <cmath>
#include <fmt/format.h>
#include <stdexcept>

namespace gossamer::bench {
namespace {

constexpr double saturated = 0.85;  // A thread that uses this share of a core limits the server.

/// Returns the settings for one step of the search. `load` is a rate, or a number of clients.
settings step_of(settings config, bool raises_rate, double load) {
  if (raises_rate) {
    config.rate = load;
    return config;
  }
  if (config.kind != scenario_kind::broadcast)
    config.rate *= load / static_cast<double>(config.clients);
  config.clients = static_cast<std::size_t>(load);
  return config;
}

/// Returns the most likely cause of a step's failure, as a text for the report.
std::string limit_of(const outcome& failed_step) {
  const std::string& symptom = failed_step.failures.front();
  const auto& server = failed_step.server;
  if (server && server->busiest_thread.value_or(0) >= saturated) {
    return fmt::format("the server's CPU: a thread was busy {:.0f} % of the time ({})",
                       100 * std::min(1.0, server->busiest_thread.value_or(0)), symptom);
  }
  if (failed_step.generator.is_bottleneck) {
    return fmt::format("the generator, not the server: give it more cores and --threads ({})",
                       symptom);
  }
  if (!failed_step.causes.empty()) {
    const auto by_count = [](const auto& cause) { return cause.second; };
    return fmt::format("errors: {} ({})",
                       std::ranges::max_element(failed_step.causes, {}, by_count)->first, symptom);
  }
  const auto slowest = std::ranges::max_element(
      failed_step.steps, {}, [](const auto& step) { return step.latency.p99_ms; });
  return fmt::format("a threshold: {}{}; {}", symptom,
                     slowest == failed_step.steps.end() ? "" : ", slowest at " + slowest->step,
                     server ? fmt::format("the server used {:.2f} cores", server->cores)
                            : "give --pid or --metrics to see the server's CPU");
}

}  // namespace

capacity_outcome find_capacity(const settings& first, const capacity_settings& search,
                               const std::function<outcome(const settings&)>& run) {
  capacity_outcome capacity;
  capacity.raised = search.raises_rate ? "rate" : "clients";
  capacity.limited_by = search.end_reason;
  std::optional<double> failing_load;
  double load = search.raises_rate ? first.rate : static_cast<double>(first.clients);
  for (int refined = 0;
       refined <= refinements && load > capacity.ceiling && load != failing_load;) {
    try {
      outcome step = run(step_of(first, search.raises_rate, load));
      if (step.interrupted) {
        capacity.interrupted = true;
        if (!failing_load) capacity.limited_by = "nothing yet: the search was interrupted";
        break;
      }
      if (step.failures.empty()) {
        capacity.ceiling = load;
      } else {
        failing_load = load;
        capacity.limited_by = limit_of(step);
      }
      capacity.steps.push_back(std::move(step));
    } catch (const std::invalid_argument& error) {
      if (capacity.steps.empty()) throw;
      if (!failing_load)
        capacity.limited_by = fmt::format("the next step could not begin: {}", error.what());
      break;
    }
    if (failing_load) ++refined;
    load = failing_load ? std::floor((capacity.ceiling + *failing_load) / 2)
                        : std::min(2 * load, search.up_to);
  }
  std::ranges::sort(capacity.steps, {},
                    [&capacity](const outcome& step) { return capacity.load_of(step); });
  return capacity;
}

}  // namespace gossamer::bench
