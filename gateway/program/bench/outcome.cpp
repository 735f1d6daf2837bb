// Decides whether a load test has passed its thresholds, and whether the load generator itself has
// limited the result.
#include "gateway/program/bench/outcome.hpp"

#include <fmt/format.h>

namespace gossamer::bench {
namespace {

constexpr double judged_seconds_min = 0.5;
constexpr double busy_max = 0.9;
constexpr double noticeable_delay_ms = 5;

/// Returns what the server must do for a scenario with numbered events, or else an empty text.
std::string_view contract_of(const settings& config) {
  switch (config.kind) {
    case scenario_kind::echo:
      return config.asks_ack ? "give the arguments of `ping` to its ack"
                             : "emit `echo` back to its sender";
    case scenario_kind::broadcast: return "emit `broadcast` to all clients, the sender included";
    case scenario_kind::rooms: return "emit `room` to the room in its first argument";
    default: return {};
  }
}

const char* transport_text(transport mode) {
  switch (mode) {
    case transport::upgrade: return "polling, then WebSocket";
    case transport::websocket: return "WebSocket";
    case transport::polling: break;
  }
  return "polling";
}

std::string setup_of(const settings& config) {
  std::string text =
      config.kind == scenario_kind::http ? config.method : transport_text(config.transport_mode);
  if (!contract_of(config).empty()) {
    text += fmt::format(", {} bytes", config.payload_bytes);
    if (config.rate == 0) text += fmt::format(", {} in flight", config.in_flight);
    if (config.kind == scenario_kind::rooms) text += fmt::format(", rooms of {}", config.room_size);
  }
  using in_seconds = std::chrono::duration<double>;
  text += fmt::format("; {} s of warm-up, {} s of load; at most {} % lost, {} errors",
                      in_seconds(config.warm_up).count(), in_seconds(config.measured).count(),
                      config.bounds.loss_percent, config.bounds.errors);
  if (config.bounds.p99_ms) text += fmt::format(", p99 {} ms", *config.bounds.p99_ms);
  if (config.bounds.per_second)
    text += fmt::format("; at least {} a second", *config.bounds.per_second);
  return text;
}

/// A test that has measured nothing must not pass.
void judge_coverage(outcome& results, const settings& config) {
  for (const auto& step : results.steps) {
    if (step.latency.count == 0) results.notes.push_back(step.step + " was never answered");
  }
  const bool awaits = config.kind != scenario_kind::script || !results.steps.empty();
  const bool is_empty = results.latency.count == 0 && results.per_second == 0;
  if (awaits && is_empty && results.failures.empty() && !results.interrupted) {
    results.failures.emplace_back("no answer came in the measured time: raise --duration");
  }
}

/// Adds a note if the generator was so busy or late that the server may be faster than measured.
void judge_generator(outcome& results) {
  generator_figures& generator = results.generator;
  const bool is_late = generator.send_delay_p99_ms > noticeable_delay_ms &&
                       generator.send_delay_p99_ms > results.latency.p99_ms / 2;
  generator.is_bottleneck =
      results.measured_seconds >= judged_seconds_min && (generator.busy >= busy_max || is_late);
  if (!generator.is_bottleneck) return;
  results.notes.push_back(fmt::format(
      "the generator is the bottleneck: {}. The server may do better: give the generator more "
      "cores and --threads",
      generator.busy >= busy_max
          ? fmt::format("a thread was busy {:.0f} % of the time", generator.busy * 100)
          : fmt::format("it sent events {:.1f} ms late (p99)", generator.send_delay_p99_ms)));
}

}  // namespace

void judge(outcome& results, const settings& config) {
  results.setup = setup_of(config);
  judge_generator(results);
  if (const auto duty = contract_of(config);
      !duty.empty() && results.completed + results.errors == 0 && results.lost != 0) {
    results.notes.push_back(fmt::format(
        "no event came back: the server must {}. For other events, see --event and scripts", duty));
  }
  const thresholds& bounds = config.bounds;
  if (bounds.p99_ms && results.latency.p99_ms > *bounds.p99_ms) {
    results.failures.push_back(
        fmt::format("p99 is {:.2f} ms, above {} ms", results.latency.p99_ms, *bounds.p99_ms));
  }
  if (results.loss_percent() > bounds.loss_percent) {
    results.failures.push_back(fmt::format("{} lost: {:.3g} %, above {} %", results.lost,
                                           results.loss_percent(), bounds.loss_percent));
  }
  if (results.errors + results.doubled + results.reordered > bounds.errors) {
    results.failures.push_back(fmt::format("{} errors, {} doubled and {} reordered, above {}",
                                           results.errors, results.doubled, results.reordered,
                                           bounds.errors));
  }
  if (bounds.per_second && results.per_second < *bounds.per_second) {
    results.failures.push_back(
        fmt::format("{:.0f} a second, below {}", results.per_second, *bounds.per_second));
  }
  judge_coverage(results, config);
}

}  // namespace gossamer::bench
