// Measures the CPU time and memory of the servers under a load test: from /proc for `--pid`, and
// from their Prometheus metrics for `--metrics`.
#include "gateway/program/bench/server_probe.hpp"

#include "gateway/ops/process_stats.hpp"
#include "runtime/base/plain_text.hpp"
#include "runtime/base/small_file.hpp"

#include <charconv>
#include <cmath>
#include <cstdlib>
#include <ctime>
#include <filesystem>
#include <fmt/format.h>
#include <fstream>
#include <stdexcept>

namespace gossamer::bench {
namespace {

std::optional<double> sum_of(std::string_view metrics, std::string_view name) {
  std::optional<double> sum;
  while (!metrics.empty()) {
    auto line = metrics.substr(0, metrics.find('\n'));
    metrics.remove_prefix(std::min(metrics.size(), line.size() + 1));
    if (!line.starts_with(name)) continue;
    line.remove_prefix(name.size());
    if (line.starts_with('{')) line.remove_prefix(line.rfind('}') + 1);
    if (!line.starts_with(' ')) continue;
    line = stripped(line);
    double value = 0;
    const auto conversion = std::from_chars(line.data(), line.data() + line.size(), value);
    if (conversion.ec == std::errc() && value >= 0 && value < 1e18) sum = sum.value_or(0) + value;
  }
  return sum;
}

std::optional<ops::proc_stat> stat_in(const std::filesystem::path& folder) {
  const auto line = read_whole_file(folder / "stat");
  return line ? ops::parse_proc_stat(*line) : std::nullopt;
}

}  // namespace

std::optional<server_usage> usage_in(std::string_view metrics) {
  const auto cpu = sum_of(metrics, "process_cpu_seconds_total");
  const auto memory = sum_of(metrics, "process_resident_memory_bytes");
  if (!cpu || !memory) return std::nullopt;
  return server_usage{*cpu, *memory, {}};
}

server_probe::server_probe(const settings& config, const network& net,
                           std::function<bool()> is_interrupted)
    : pids_(config.pids),
      timeout_(config.timeout),
      is_interrupted_(std::move(is_interrupted)),
      channel_(loop_, counts_,
               {[this](const http_response& response) { response_ = response; },
                [this](std::string_view error) { response_.emplace().body = error; }}) {
  for (const url& location : config.metrics) targets_.push_back(net.resolve(location));
  if (!read() && !failure_.empty()) throw std::invalid_argument(failure_);
}

bool server_probe::add_process(int pid, server_usage& sum) {
  const std::filesystem::path folder = fmt::format("/proc/{}", pid);
  const auto stat = stat_in(folder);
  clockid_t cpu_clock{};
  timespec cpu_time{};  // The CPU clock is finer than the ticks of /proc.
  if (!stat || stat->resident_pages == 0 || ::clock_getcpuclockid(pid, &cpu_clock) != 0 ||
      ::clock_gettime(cpu_clock, &cpu_time) != 0) {
    failure_ = fmt::format("--pid {}: no such process runs on this machine", pid);
    return false;
  }
  sum.cpu_seconds +=
      static_cast<double>(cpu_time.tv_sec) + static_cast<double>(cpu_time.tv_nsec) / 1e9;
  // The resident pages are the second number of `statm`. The file `stat` has only an estimate.
  double pages = 0;
  std::ifstream(folder / "statm") >> pages >> pages;
  sum.resident_bytes += pages * static_cast<double>(::sysconf(_SC_PAGESIZE));
  std::error_code error;
  for (std::filesystem::directory_iterator thread(folder / "task", error), end; thread != end;
       thread.increment(error)) {
    const auto thread_stat = stat_in(thread->path());
    if (!thread_stat) continue;
    sum.thread_seconds[std::stoi(thread->path().filename())] =
        static_cast<double>(thread_stat->user_ticks + thread_stat->system_ticks) /
        static_cast<double>(::sysconf(_SC_CLK_TCK));
  }
  return true;
}

bool server_probe::add_metrics(const target& endpoint, server_usage& sum) {
  const auto resource = endpoint.location.query.empty()
                            ? endpoint.location.path
                            : endpoint.location.path + "?" + endpoint.location.query;
  response_.reset();
  channel_.send(endpoint, nullptr, request_head("GET", resource, endpoint, {}) + "\r\n");
  const time_point began = clock::now();
  for (auto now = began; !response_ && now < began + (is_interrupted_() ? seconds(1) : timeout_);
       now = clock::now()) {
    loop_.turn(now + milliseconds(50));
  }
  channel_.close();
  const http_response response = response_.value_or(http_response{0, "no answer", {}});
  if (const auto usage = response.status == 200 ? usage_in(response.body) : std::nullopt) {
    sum.cpu_seconds += usage->cpu_seconds;
    sum.resident_bytes += usage->resident_bytes;
    return true;
  }
  failure_ =
      fmt::format("--metrics {}: {}", endpoint.location.text(),
                  response.status == 0 ? response.body
                  : response.status != 200
                      ? fmt::format("status {}", response.status)
                      : "it lacks process_cpu_seconds_total or process_resident_memory_bytes");
  return false;
}

std::optional<server_usage> server_probe::read() {
  if ((pids_.empty() && targets_.empty()) || !failure_.empty()) return std::nullopt;
  server_usage sum;
  for (const int pid : pids_) {
    if (!add_process(pid, sum)) return std::nullopt;
  }
  for (const target& endpoint : targets_) {
    if (!add_metrics(endpoint, sum)) return std::nullopt;
  }
  if (sum.cpu_seconds >= std::exchange(cpu_seconds_, sum.cpu_seconds)) return sum;
  failure_ = "the server's CPU time went backwards: has it restarted?";
  return std::nullopt;
}

}  // namespace gossamer::bench
