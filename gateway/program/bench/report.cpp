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

std::string times_text(const percentiles& of) {
  return fmt::format("p50 {}   p90 {}   p99 {}   p99.9 {}   max {} ms", number_text(of.p50_ms),
                     number_text(of.p90_ms), number_text(of.p99_ms), number_text(of.p999_ms),
                     number_text(of.max_ms));
}

void add_server(text_rows& rows, const server_figures& of, const std::string& unit) {
  auto cpu = fmt::format("{:.2f} cores", of.cores);
  if (of.cpu_us_per_unit)
    cpu += fmt::format(", {} us per {}", number_text(*of.cpu_us_per_unit), unit);
  if (of.cpu_us_per_connect) {
    cpu += fmt::format(", {} us per connect", number_text(*of.cpu_us_per_connect));
  }
  rows.push_back({"server CPU", cpu});
  auto memory = bytes_text(of.resident_bytes);
  if (of.bytes_per_client > 0) {
    memory += fmt::format(", grown by {} per client", bytes_text(of.bytes_per_client.value_or(0)));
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
  for (auto at = text.size(); at > 3;) text.insert(at -= 3, ",");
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

std::string title_of(const outcome& of) {
  return fmt::format("{} at {}, {}", of.scenario, fmt::join(of.urls, ", "), of.started);
}

std::string verdict_of(const outcome& of) {
  const auto* const cut = of.interrupted ? "interrupted; " : "";
  if (of.failures.empty()) return fmt::format("{}passed", cut);
  return fmt::format("{}failed: {}", cut, fmt::join(of.failures, "; "));
}

text_rows figures_of(const outcome& of) {
  const bool is_idle = of.unit == "connect";
  const auto pace = of.rate == 0 ? "" : fmt::format(", sending {} a second", number_text(of.rate));
  text_rows rows{{"load", fmt::format("{} clients{}, measured for {:.1f} s", count_text(of.clients),
                                      pace, of.measured_seconds)}};
  rows.push_back({"setup", of.setup});
  if (of.connect_time.count != 0) rows.push_back({"connect time", times_text(of.connect_time)});
  if (!is_idle) {
    rows.push_back({of.unit + " rate", number_text(of.per_second) + " a second"});
    if (of.latency.count != 0) rows.push_back({"latency", times_text(of.latency)});
    for (const auto& each : of.steps) {
      rows.push_back({"  " + each.step, each.latency.count == 0 ? "-" : times_text(each.latency)});
    }
    rows.push_back(
        {"counts", fmt::format("{} sent, {} received, {} lost, {} doubled, {} reordered",
                               count_text(of.sent), count_text(of.completed), count_text(of.lost),
                               count_text(of.doubled), count_text(of.reordered))});
  }
  rows.push_back({"network", fmt::format("{}/s from the server, {}/s to it",
                                         bytes_text(of.bytes_in_per_second),
                                         bytes_text(of.bytes_out_per_second))});
  if (of.server) add_server(rows, *of.server, of.unit);
  rows.push_back({"generator", fmt::format("{} {}, busy {:.0f} % of the time", of.generator.threads,
                                           of.generator.threads == 1 ? "thread" : "threads",
                                           100 * of.generator.busy)});
  rows.push_back({"errors", count_text(of.errors)});
  for (const auto& [cause, count] : of.causes) rows.push_back({"  " + count_text(count), cause});
  return rows;
}

text_rows steps_of(const capacity_outcome& of) {
  text_rows rows{{"clients", "--rate", "received/s", "p50 ms", "p99 ms", "lost", "errors",
                  "server cores", "memory", "generator", "result"}};
  for (const outcome& one : of.steps) {
    rows.push_back({count_text(one.clients), one.rate == 0 ? "-" : number_text(one.rate),
                    number_text(one.per_second), number_text(one.latency.p50_ms),
                    number_text(one.latency.p99_ms), count_text(one.lost), count_text(one.errors),
                    one.server ? fmt::format("{:.2f}", one.server->cores) : "-",
                    one.server ? bytes_text(one.server->resident_bytes) : "-",
                    fmt::format("{:.0f} %", 100 * one.generator.busy),
                    one.failures.empty() ? "passed" : "failed"});
  }
  return rows;
}

std::string verdict_of(const capacity_outcome& of) {
  if (of.ceiling == 0) return "no step has passed";
  return fmt::format("ceiling: {} {}", number_text(of.ceiling),
                     of.raised == "rate" ? "sent a second" : "clients");
}

std::string progress_line(const sample& now) {
  return fmt::format("{:4.0f} s  {:<10}  {} clients  {}/s  p99 {} ms  {} errors{}", now.at_seconds,
                     now.phase, count_text(now.clients), number_text(std::round(now.per_second)),
                     number_text(now.p99_ms), count_text(now.errors),
                     now.server_cores ? fmt::format("  {:.2f} cores", *now.server_cores) : "");
}

std::string text_report(const outcome& of) {
  auto text = fmt::format("{}\n\n{}\n", title_of(of), control::table_of(figures_of(of)));
  for (const auto& each : of.notes) text += fmt::format("note: {}\n", each);
  return text + verdict_of(of) + "\n";
}

std::string text_report(const capacity_outcome& of) {
  const auto steps = of.steps.empty() ? ""
                                      : fmt::format("capacity for {}\neach step: {}\n\n{}\n",
                                                    title_of(of.steps[0]), of.steps[0].setup,
                                                    control::table_of(steps_of(of)));
  return fmt::format("{}{}\nlimited by {}\n", steps, verdict_of(of), of.limited_by);
}

}  // namespace gossamer::bench
