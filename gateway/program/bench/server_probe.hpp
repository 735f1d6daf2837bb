// Reads the CPU time and the memory of the servers under test, from /proc or from Prometheus' text.
//
// Runs on: one thread, which it blocks for up to `settings::timeout` for each URL.
#pragma once

#include "gateway/program/bench/http_channel.hpp"

#include <map>
#include <optional>
#include <string_view>

namespace gossamer::bench {

/// The resources that all server processes together have used.
struct server_usage {
  double cpu_seconds = 0;
  double resident_bytes = 0;
  std::map<int, double> thread_seconds;  // The CPU time by thread id. Empty without `--pid`.
};

/// Adds up the samples of `process_cpu_seconds_total` and `process_resident_memory_bytes`. Returns
/// nothing if either metric is missing. Pure.
[[nodiscard]] std::optional<server_usage> usage_in(std::string_view metrics);

class server_probe {
 public:
  /// Errors: throws std::invalid_argument if the first reading fails.
  server_probe(const settings& config, const network& net, std::function<bool()> is_interrupted);

  /// Returns the servers' usage. Returns nothing if no process or URL is configured, or once any
  /// reading has failed.
  [[nodiscard]] std::optional<server_usage> read();
  /// Returns why a reading has failed, or an empty text.
  [[nodiscard]] const std::string& failure() const { return failure_; }

 private:
  [[nodiscard]] bool add_process(int pid, server_usage& sum);
  [[nodiscard]] bool add_metrics(const target& endpoint, server_usage& sum);

  const std::vector<int> pids_;
  const duration timeout_;
  const std::function<bool()> is_interrupted_;
  std::vector<target> targets_;
  double cpu_seconds_ = 0;
  event_loop loop_;
  tally counts_;
  std::optional<http_response> response_;
  std::string failure_;
  http_channel channel_;
};

}  // namespace gossamer::bench
