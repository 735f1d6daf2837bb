// The result of a load test. `--json` prints these structs; docs/reference/bench.md explains the
// members.
//
// Pure.
#pragma once

#include "gateway/program/bench/latencies.hpp"
#include "gateway/program/bench/settings.hpp"

#include <boost/describe/class.hpp>

#include <map>
#include <optional>
#include <string>
#include <vector>

namespace gossamer::bench {

BOOST_DESCRIBE_STRUCT(percentiles, (), (count, p50_ms, p90_ms, p99_ms, p999_ms, max_ms))

/// The measurements of about one second of the test.
struct sample {
  double at_seconds = 0;
  std::string phase;
  std::size_t clients = 0;
  double per_second = 0;
  double p50_ms = 0;
  double p99_ms = 0;
  double bytes_in_per_second = 0;
  double bytes_out_per_second = 0;
  std::uint64_t errors = 0;  // The errors since the test began.
  double generator_busy = 0;
  std::optional<double> server_cores;
  std::optional<double> server_resident_bytes;
};
BOOST_DESCRIBE_STRUCT(sample, (),
                      (at_seconds, phase, clients, per_second, p50_ms, p99_ms, bytes_in_per_second,
                       bytes_out_per_second, errors, generator_busy, server_cores,
                       server_resident_bytes))

struct server_figures {
  double cores = 0;
  std::optional<double> busiest_thread;  // The CPU use of the busiest thread; 1 is a whole core.
  std::optional<double> cpu_us_per_unit;
  std::optional<double> cpu_us_per_connect;
  double resident_bytes = 0;  // The server's memory at the end of the load.
  std::optional<double> bytes_per_client;
};
BOOST_DESCRIBE_STRUCT(server_figures, (),
                      (cores, busiest_thread, cpu_us_per_unit, cpu_us_per_connect, resident_bytes,
                       bytes_per_client))

struct generator_figures {
  std::size_t threads = 0;
  double busy = 0;  // The share of its time in which the busiest thread did not wait.
  double send_delay_p99_ms = 0;
  bool is_bottleneck = false;
};
BOOST_DESCRIBE_STRUCT(generator_figures, (), (threads, busy, send_delay_p99_ms, is_bottleneck))

struct step_figures {
  std::string step;
  percentiles latency;
};
BOOST_DESCRIBE_STRUCT(step_figures, (), (step, latency))

struct outcome {
  std::string scenario;
  std::string started;  // The start time in UTC.
  std::vector<std::string> urls;
  std::string setup;  // A summary of the settings for people, without secrets.
  std::string unit;   // What the test counts, in the singular, such as `delivery`.
  std::size_t clients = 0;
  double rate = 0;
  bool interrupted = false;

  // These figures cover only the measuring phase, which follows the warm-up.
  double measured_seconds = 0;
  double per_second = 0;
  double bytes_in_per_second = 0;
  double bytes_out_per_second = 0;
  percentiles latency;
  generator_figures generator;
  std::optional<server_figures> server;

  // These figures cover the whole test.
  percentiles connect_time;
  std::vector<step_figures> steps;
  std::uint64_t sent = 0;
  std::uint64_t completed = 0;
  std::uint64_t lost = 0;
  std::uint64_t doubled = 0;
  std::uint64_t reordered = 0;
  std::uint64_t errors = 0;
  std::map<std::string, std::uint64_t> causes;
  std::vector<sample> samples;

  std::vector<std::string> notes;
  std::vector<std::string> failures;  // Why the test has failed, such as a violated threshold.

  [[nodiscard]] double loss_percent() const {
    return lost == 0 ? 0
                     : 100.0 * static_cast<double>(lost) / static_cast<double>(lost + completed);
  }
};
BOOST_DESCRIBE_STRUCT(outcome, (),
                      (scenario, started, urls, setup, unit, clients, rate, interrupted,
                       measured_seconds, per_second, bytes_in_per_second, bytes_out_per_second,
                       latency, steps, generator, server, connect_time, sent, completed, lost,
                       doubled, reordered, errors, causes, samples, notes, failures))

/// Compares the results with the thresholds. Sets `setup`, `failures` and
/// `generator.is_bottleneck`, and adds notes.
void judge(outcome& results, const settings& config);

}  // namespace gossamer::bench
