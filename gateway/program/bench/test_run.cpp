// Leads the worker threads of one load test through its phases: connecting, warm-up, measuring, and
// draining (waiting for the last answers). The probe reads the server's CPU time and memory.
#include "gateway/program/bench/test_run.hpp"

#include "gateway/program/bench/client_pool.hpp"
#include "gateway/program/bench/server_probe.hpp"
#include "gateway/program/bench/worker.hpp"
#include "runtime/base/random.hpp"

#include <algorithm>
#include <deque>
#include <fmt/chrono.h>
#include <fmt/format.h>
#include <stdexcept>
#include <sys/resource.h>

namespace gossamer::bench {
namespace {

constexpr duration progress_interval = milliseconds(50);
constexpr duration sample_interval = seconds(1);
constexpr duration drain_after_interrupt = seconds(1);

double seconds_of(duration time) {
  return std::chrono::duration<double>(time).count();
}

std::string_view unit_of(scenario_kind kind) {
  switch (kind) {
    case scenario_kind::idle: return "connect";
    case scenario_kind::echo: return "echo";
    case scenario_kind::churn: return "cycle";
    case scenario_kind::http: return "request";
    case scenario_kind::script: return "answer";
    default: return "delivery";
  }
}

/// The test's counters at one moment. A rate is computed from the difference of two snapshots.
struct counter_snapshot {
  time_point time{};
  double completed = 0;
  double bytes_in = 0;
  double bytes_out = 0;
  std::vector<duration> idle;  // The time that each worker has spent waiting.
  std::optional<server_usage> server;
};

/// Returns the share of the time in which the busiest worker did not wait.
double busy_between(const counter_snapshot& from, const counter_snapshot& to) {
  duration idle_min = to.time - from.time;
  for (std::size_t i = 0; i < to.idle.size(); ++i)
    idle_min = std::min(idle_min, to.idle[i] - from.idle[i]);
  return 1 - seconds_of(idle_min) / seconds_of(to.time - from.time);
}

class test_run {
 public:
  test_run(const settings& config, const observer& callbacks)
      : config_(config),
        callbacks_(callbacks),
        net_(config),
        probe_(config, net_, callbacks.is_interrupted),
        streams_(config.groups()) {}

  outcome run() {
    const auto before = probe_.read();
    start_workers();
    began_ = last_ = take_snapshot();
    began_.server = before;
    run_phase("connecting", time_point::max(), [this] { return state_.unsettled == 0; });
    // The probe may take long, so it runs before the load begins, and after it has ended.
    const auto server_when_connected = probe_.read();
    counter_snapshot connected = read_workers();
    connected.server = server_when_connected;
    for (worker& thread : workers_) {
      if (!is_interrupted_) thread.begin(connected.time);
    }
    const duration ramp = config_.keeps_clients() ? duration{} : config_.ramp_up;
    run_phase("warm-up", connected.time + ramp + config_.warm_up,
              [this] { return state_.is_done; });
    const bool has_warm_up = ramp + config_.warm_up != duration{} && !is_interrupted_;
    counter_snapshot from = has_warm_up ? take_snapshot() : connected;
    if (has_warm_up) measured_ = {};
    run_phase("measuring", from.time + config_.measured, [this] { return state_.is_done; });
    counter_snapshot to = read_workers();
    ends_at_ = to.time;
    to.server = probe_.read();
    if (state_.is_done) {  // A script that ends by itself is measured as a whole.
      from = connected;
      measured_ = {};
      measured_ += total_;
    }
    const std::size_t clients = state_.connected;
    for (worker& thread : workers_) thread.await_end();
    drain();
    outcome results = outcome_of(from, to);
    results.server = server_figures_of(from, to, connected, clients);
    if (!probe_.failure().empty()) results.notes.push_back(probe_.failure());
    judge(results, config_);
    return results;
  }

 private:
  void start_workers() {
    const auto run = static_cast<std::uint32_t>(kernel_random().next());
    const std::size_t group_size = config_.kind == scenario_kind::rooms ? config_.room_size : 1;
    std::vector<assignment> parts(config_.threads);
    for (std::size_t i = 0; i < config_.clients; ++i) {
      parts[i / group_size % parts.size()].clients.push_back(i);
    }
    for (assignment& part : parts) {
      if (part.clients.empty()) break;
      workers_.emplace_back(config_, net_,
                            assignment{workers_.size(), std::move(part.clients), run, streams_},
                            ends_at_);
    }
  }

  void collect_progress() {
    tally new_counts;
    state_ = {0, 0, /*is_done=*/true};
    idle_.clear();
    for (worker& thread : workers_) {
      const auto progress = thread.collect(new_counts);
      state_.connected += progress.state.connected;
      state_.unsettled += progress.state.unsettled;
      state_.is_done = state_.is_done && progress.state.is_done;
      idle_.push_back(progress.idle);
    }
    if (config_.kind == scenario_kind::idle) {
      new_counts.completed = new_counts.connects;
      new_counts.latency += new_counts.connect_time;
    }
    for (tally* sum : {&total_, &measured_, &recent_}) *sum += new_counts;
  }

  counter_snapshot read_workers() {
    collect_progress();
    return {clock::now(),
            static_cast<double>(total_.completed),
            static_cast<double>(total_.bytes_in),
            static_cast<double>(total_.bytes_out),
            idle_,
            std::nullopt};
  }

  counter_snapshot take_snapshot() {
    counter_snapshot snapshot = read_workers();
    snapshot.server = probe_.read();
    return snapshot;
  }

  void take_sample(std::string_view phase) {
    const counter_snapshot current = take_snapshot();
    const double elapsed = seconds_of(current.time - last_.time);
    sample& point = samples_.emplace_back();
    point.at_seconds = seconds_of(current.time - began_.time);
    point.phase = phase;
    point.clients = state_.connected;
    point.per_second = (current.completed - last_.completed) / elapsed;
    point.p50_ms = recent_.latency.ms_at(0.5);
    point.p99_ms = recent_.latency.ms_at(0.99);
    point.bytes_in_per_second = (current.bytes_in - last_.bytes_in) / elapsed;
    point.bytes_out_per_second = (current.bytes_out - last_.bytes_out) / elapsed;
    point.errors = total_.errors;
    point.generator_busy = busy_between(last_, current);
    if (current.server && last_.server) {
      point.server_cores = (current.server->cpu_seconds - last_.server->cpu_seconds) / elapsed;
      point.server_resident_bytes = current.server->resident_bytes;
    }
    last_ = current;
    recent_ = {};
    callbacks_.on_sample(point);
  }

  /// Throws the most frequent error if many clients have failed and none has succeeded.
  void refuse_if_hopeless() const {
    const auto enough = std::min<std::uint64_t>(config_.clients, client_pool::handshakes_max);
    if (total_.connects + total_.completed != 0 || total_.errors < enough) return;
    const auto by_count = [](const auto& cause) { return cause.second; };
    throw std::invalid_argument(std::ranges::max_element(total_.causes, {}, by_count)->first);
  }

  void run_phase(std::string_view phase, time_point until, const std::function<bool()>& is_over) {
    const bool is_draining = phase == "draining";
    for (time_point now = clock::now(); now < until; now = clock::now()) {
      if (!is_interrupted_ && callbacks_.is_interrupted()) {
        is_interrupted_ = true;
        until = std::min(until, now + drain_after_interrupt);
      }
      if (is_interrupted_ && !is_draining) return;
      if (now >= last_.time + sample_interval) {
        take_sample(phase);
      } else {
        collect_progress();
      }
      refuse_if_hopeless();
      if (is_over()) return;
      std::this_thread::sleep_until(
          std::min({until, now + progress_interval, last_.time + sample_interval}));
    }
  }

  void drain() {
    // One thread may still send after another thread has found that it misses nothing. So all
    // workers must be done in two checks in a row.
    int quiet_count = 0;
    const duration timeout = is_interrupted_ ? drain_after_interrupt : config_.timeout;
    run_phase("draining", clock::now() + timeout, [this, &quiet_count] {
      quiet_count = state_.is_done ? quiet_count + 1 : 0;
      return quiet_count == 2;
    });
    for (worker& thread : workers_) thread.finish();
    collect_progress();
  }

  [[nodiscard]] outcome outcome_of(const counter_snapshot& from, const counter_snapshot& to) {
    outcome results;
    results.scenario = config_.name;
    results.started = started_;
    for (const url& location : config_.urls) results.urls.push_back(location.text());
    results.unit = unit_of(config_.kind);
    results.clients = config_.clients;
    results.rate = config_.rate;
    results.interrupted = is_interrupted_;
    results.measured_seconds = seconds_of(to.time - from.time);
    results.per_second = (to.completed - from.completed) / results.measured_seconds;
    results.bytes_in_per_second = (to.bytes_in - from.bytes_in) / results.measured_seconds;
    results.bytes_out_per_second = (to.bytes_out - from.bytes_out) / results.measured_seconds;
    results.latency = (config_.kind == scenario_kind::idle ? total_ : measured_).latency.summary();
    for (std::size_t i = 0; config_.steps && i < config_.steps->steps.size(); ++i) {
      const script::step& step = config_.steps->steps[i];
      if (step.awaits()) results.steps.push_back({step.label, total_.steps[i].summary()});
    }
    results.generator = {workers_.size(), busy_between(from, to), measured_.send_delay.ms_at(0.99)};
    results.connect_time = total_.connect_time.summary();
    results.sent = total_.sent;
    results.completed = total_.completed;
    results.lost = total_.lost;
    results.doubled = total_.doubled;
    results.reordered = total_.reordered;
    results.errors = total_.errors;
    results.causes = total_.causes;
    results.samples = std::move(samples_);
    return results;
  }

  [[nodiscard]] std::optional<server_figures> server_figures_of(const counter_snapshot& from,
                                                                const counter_snapshot& to,
                                                                const counter_snapshot& connected,
                                                                std::size_t clients) const {
    if (!from.server || !to.server || !began_.server || !connected.server) return std::nullopt;
    const double elapsed = seconds_of(to.time - from.time);
    const double cpu_seconds = to.server->cpu_seconds - from.server->cpu_seconds;
    server_figures figures;
    figures.cores = cpu_seconds / elapsed;
    figures.resident_bytes = to.server->resident_bytes;
    for (const auto& [id, time] : to.server->thread_seconds) {
      const auto before = from.server->thread_seconds.find(id);
      if (before == from.server->thread_seconds.end()) continue;
      figures.busiest_thread =
          std::max(figures.busiest_thread.value_or(0), (time - before->second) / elapsed);
    }
    if (to.completed > from.completed)
      figures.cpu_us_per_unit = cpu_seconds * 1e6 / (to.completed - from.completed);
    if (config_.keeps_clients() && clients != 0) {
      const double connecting = connected.server->cpu_seconds - began_.server->cpu_seconds;
      figures.cpu_us_per_connect = connecting * 1e6 / static_cast<double>(total_.connects);
      figures.bytes_per_client =
          (figures.resident_bytes - began_.server->resident_bytes) / static_cast<double>(clients);
    }
    return figures;
  }

  const settings& config_;
  const observer& callbacks_;
  const std::string started_ = fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr)));
  const network net_;
  server_probe probe_;
  std::vector<stream> streams_;
  std::atomic<time_point> ends_at_{time_point::max()};
  std::deque<worker> workers_;

  scenario::state state_;
  std::vector<duration> idle_;
  tally total_;
  // The counts of the measuring phase. They include the draining phase, so that the slowest answers
  // count in the latency.
  tally measured_;
  tally recent_;  // The counts since the last sample.
  counter_snapshot began_;
  counter_snapshot last_;
  std::vector<sample> samples_;
  bool is_interrupted_ = false;
};

}  // namespace

std::size_t clients_max(const settings& config) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return SIZE_MAX;
  const rlimit raised{files.rlim_max, files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  const std::size_t own_files = 16 + 3 * config.threads;
  const std::size_t free_files = files.rlim_cur - std::min<std::size_t>(files.rlim_cur, own_files);
  if (config.kind == scenario_kind::http || config.transport_mode == transport::websocket)
    return free_files;
  if (config.transport_mode == transport::polling) return free_files / 2;
  // A client has three connections while it upgrades.
  const std::size_t upgrading = 2 * client_pool::handshakes_max * config.threads;
  return config.keeps_clients() && free_files > 3 * upgrading / 2 ? free_files - upgrading
                                                                  : free_files / 3;
}

outcome run_test(const settings& config, const observer& callbacks) {
  if (const std::size_t limit = clients_max(config); config.clients > limit) {
    throw std::invalid_argument(
        fmt::format("the limit of open files allows {} clients, not {}: raise it with `ulimit -n`",
                    limit, config.clients));
  }
  return test_run(config, callbacks).run();
}

}  // namespace gossamer::bench
