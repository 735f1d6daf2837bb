// Formats the results of `gossamer bench` as tables and lines for the terminal. The HTML report
// uses the same tables.
#include "gateway/program/bench/report.hpp"

#include "gateway/control/text_table.hpp"

#include <cmath>
#include <fmt/format.h>
#include <fmt/ranges.h>

namespace gossamer::bench {
namespace {

std::string count_text(std::uint64_t count) {
  return number_text(static_cast<double>(count));
}

std::string times_text(const percentiles& times) {
  return fmt::format("p50 {}   p90 {}   p99 {}   p99.9 {}   max {} ms", number_text(times.p50_ms),
                     number_text(times.p90_ms), number_text(times.p99_ms),
                     number_text(times.p999_ms), number_text(times.max_ms));
}

void add_server(text_rows& rows, const server_figures& server, const std::string& unit) {
  auto cpu = fmt::format("{:.2f} cores", server.cores);
  if (server.cpu_us_per_unit)
    cpu += fmt::format(", {} us per {}", number_text(*server.cpu_us_per_unit), unit);
  if (server.cpu_us_per_connect) {
    cpu += fmt::format(", {} us per connect", number_text(*server.cpu_us_per_connect));
  }
  rows.push_back({"server CPU", cpu});
  auto memory = bytes_text(server.resident_bytes);
  if (server.bytes_per_client > 0) {
    memory +=
        fmt::format(", grown by {} per client", bytes_text(server.bytes_per_client.value_or(0)));
  }
  rows.push_back({"server memory", memory});
}

}  // namespace

std::string number_text(double value) {
  const double size = std::abs(value);
  if (size < 100 && value != std::round(value)) {
    return fmt::format("{:.{}f}", value, size < 1 ? 3 : size < 10 ? 2 : 1);
  }
  auto text = fmt::format("{:.0f}", size);
  for (auto position = text.size(); position > 3;) text.insert(position -= 3, ",");
  return value < 0 ? "-" + text : text;
}

std::string bytes_text(double bytes) {
  for (const auto* unit : {"B", "kB", "MB"}) {
    if (bytes < 999.5)
      return fmt::format("{} {}", number_text(*unit == 'B' ? std::round(bytes) : bytes), unit);
    bytes /= 1000;
  }
  return number_text(bytes) + " GB";
}

std::string title_of(const outcome& results) {
  return fmt::format("{} at {}, {}", results.scenario, fmt::join(results.urls, ", "),
                     results.started);
}

std::string verdict_of(const outcome& results) {
  const auto* const prefix = results.interrupted ? "interrupted; " : "";
  if (results.failures.empty()) return fmt::format("{}passed", prefix);
  return fmt::format("{}failed: {}", prefix, fmt::join(results.failures, "; "));
}

text_rows figures_of(const outcome& results) {
  const bool is_idle = results.unit == "connect";
  const auto pace =
      results.rate == 0 ? "" : fmt::format(", sending {} a second", number_text(results.rate));
  text_rows rows{
      {"load", fmt::format("{} clients{}, measured for {:.1f} s", count_text(results.clients), pace,
                           results.measured_seconds)}};
  rows.push_back({"setup", results.setup});
  if (results.connect_time.count != 0)
    rows.push_back({"connect time", times_text(results.connect_time)});
  if (!is_idle) {
    rows.push_back({results.unit + " rate", number_text(results.per_second) + " a second"});
    if (results.latency.count != 0) rows.push_back({"latency", times_text(results.latency)});
    for (const auto& step : results.steps) {
      rows.push_back({"  " + step.step, step.latency.count == 0 ? "-" : times_text(step.latency)});
    }
    rows.push_back({"counts", fmt::format("{} sent, {} received, {} lost, {} doubled, {} reordered",
                                          count_text(results.sent), count_text(results.completed),
                                          count_text(results.lost), count_text(results.doubled),
                                          count_text(results.reordered))});
  }
  rows.push_back({"network", fmt::format("{}/s from the server, {}/s to it",
                                         bytes_text(results.bytes_in_per_second),
                                         bytes_text(results.bytes_out_per_second))});
  if (results.server) add_server(rows, *results.server, results.unit);
  rows.push_back(
      {"generator", fmt::format("{} {}, busy {:.0f} % of the time", results.generator.threads,
                                results.generator.threads == 1 ? "thread" : "threads",
                                100 * results.generator.busy)});
  rows.push_back({"errors", count_text(results.errors)});
  for (const auto& [cause, count] : results.causes)
    rows.push_back({"  " + count_text(count), cause});
  return rows;
}

text_rows steps_of(const capacity_outcome& capacity) {
  text_rows rows{{"clients", "--rate", "received/s", "p50 ms", "p99 ms", "lost", "errors",
                  "server cores", "memory", "generator", "result"}};
  for (const outcome& step : capacity.steps) {
    rows.push_back({count_text(step.clients), step.rate == 0 ? "-" : number_text(step.rate),
                    number_text(step.per_second), number_text(step.latency.p50_ms),
                    number_text(step.latency.p99_ms), count_text(step.lost),
                    count_text(step.errors),
                    step.server ? fmt::format("{:.2f}", step.server->cores) : "-",
                    step.server ? bytes_text(step.server->resident_bytes) : "-",
                    fmt::format("{:.0f} %", 100 * step.generator.busy),
                    step.failures.empty() ? "passed" : "failed"});
  }
  return rows;
}

std::string verdict_of(const capacity_outcome& capacity) {
  if (capacity.ceiling == 0) return "no step has passed";
  return fmt::format("ceiling: {} {}", number_text(capacity.ceiling),
                     capacity.raised == "rate" ? "sent a second" : "clients");
}

std::string progress_line(const sample& latest) {
  return fmt::format(
      "{:4.0f} s  {:<10}  {} clients  {}/s  p99 {} ms  {} errors{}", latest.at_seconds,
      latest.phase, count_text(latest.clients), number_text(std::round(latest.per_second)),
      number_text(latest.p99_ms), count_text(latest.errors),
      latest.server_cores ? fmt::format("  {:.2f} cores", *latest.server_cores) : "");
}

std::string text_report(const outcome& results) {
  auto text = fmt::format("{}\n\n{}\n", title_of(results), control::table_of(figures_of(results)));
  for (const auto& note : results.notes) text += fmt::format("note: {}\n", note);
  return text + verdict_of(results) + "\n";
}

std::string text_report(const capacity_outcome& capacity) {
  const auto steps =
      capacity.steps.empty()
          ? ""
          : fmt::format("capacity for {}\neach step: {}\n\n{}\n", title_of(capacity.steps[0]),
                        capacity.steps[0].setup, control::table_of(steps_of(capacity)));
  return fmt::format("{}{}\nlimited by {}\n", steps, verdict_of(capacity), capacity.limited_by);
}

}  // namespace gossamer::bench
