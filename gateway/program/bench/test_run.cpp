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

constexpr duration look_interval = milliseconds(50);
constexpr duration sample_interval = seconds(1);
constexpr duration drain_after_interrupt = seconds(1);

double seconds_of(duration time) {
  return std::chrono::duration<double>(time).count();
}

std::string_view unit_of(scenario_kind what) {
  switch (what) {
    case scenario_kind::idle: return "connect";
    case scenario_kind::echo: return "echo";
    case scenario_kind::churn: return "cycle";
    case scenario_kind::http: return "request";
    case scenario_kind::script: return "answer";
    default: return "delivery";
  }
}

/// What is known at one moment. Rates are the differences of two.
struct counter_snapshot {
  time_point at{};
  double completed = 0;
  double bytes_in = 0;
  double bytes_out = 0;
  std::vector<duration> idle;  // by worker
  std::optional<server_usage> server;
};

double busy_between(const counter_snapshot& from, const counter_snapshot& to) {
  duration least = to.at - from.at;
  for (std::size_t i = 0; i < to.idle.size(); ++i)
    least = std::min(least, to.idle[i] - from.idle[i]);
  return 1 - seconds_of(least) / seconds_of(to.at - from.at);
}

class test_run {
 public:
  test_run(const settings& how, const observer& watching)
      : how_(how),
        watching_(watching),
        net_(how),
        probe_(how, net_, watching.is_interrupted),
        streams_(how.groups()) {}

  outcome run() {
    const auto before = probe_.read();
    start_workers();
    began_ = last_ = read();
    began_.server = before;
    pass("connecting", time_point::max(), [this] { return state_.unsettled == 0; });
    // The probe may take long, so it runs before the load begins, and after it has ended.
    const auto server_when_connected = probe_.read();
    counter_snapshot connected = read_workers();
    connected.server = server_when_connected;
    for (worker& each : workers_) {
      if (!is_interrupted_) each.begin(connected.at);
    }
    const duration ramp = how_.keeps_clients() ? duration{} : how_.ramp_up;
    pass("warm-up", connected.at + ramp + how_.warm_up, [this] { return state_.is_done; });
    const bool has_warm_up = ramp + how_.warm_up != duration{} && !is_interrupted_;
    counter_snapshot from = has_warm_up ? read() : connected;
    if (has_warm_up) measured_ = {};
    pass("measuring", from.at + how_.measured, [this] { return state_.is_done; });
    counter_snapshot to = read_workers();
    ends_at_ = to.at;
    to.server = probe_.read();
    if (state_.is_done) {  // a script that ends by itself is measured as a whole
      from = connected;
      measured_ = {};
      measured_ += total_;
    }
    const std::size_t clients = state_.connected;
    for (worker& each : workers_) each.await_end();
    drain();
    outcome found = outcome_of(from, to);
    found.server = server_figures_of(from, to, connected, clients);
    if (!probe_.failure().empty()) found.notes.push_back(probe_.failure());
    judge(found, how_);
    return found;
  }

 private:
  void start_workers() {
    const auto run = static_cast<std::uint32_t>(kernel_random().next());
    const std::size_t together = how_.what == scenario_kind::rooms ? how_.room_size : 1;
    std::vector<assignment> parts(how_.threads);
    for (std::size_t i = 0; i < how_.clients; ++i) {
      parts[i / together % parts.size()].clients.push_back(i);
    }
    for (assignment& each : parts) {
      if (each.clients.empty()) break;
      workers_.emplace_back(how_, net_,
                            assignment{workers_.size(), std::move(each.clients), run, streams_},
                            ends_at_);
    }
  }

  void look() {
    tally fresh;
    state_ = {0, 0, true};
    idle_.clear();
    for (worker& each : workers_) {
      const auto found = each.collect(fresh);
      state_.connected += found.now.connected;
      state_.unsettled += found.now.unsettled;
      state_.is_done = state_.is_done && found.now.is_done;
      idle_.push_back(found.idle);
    }
    if (how_.what == scenario_kind::idle) {
      fresh.completed = fresh.connects;
      fresh.latency += fresh.connect_time;
    }
    for (tally* each : {&total_, &measured_, &recent_}) *each += fresh;
  }

  counter_snapshot read_workers() {
    look();
    return {clock::now(),
            static_cast<double>(total_.completed),
            static_cast<double>(total_.bytes_in),
            static_cast<double>(total_.bytes_out),
            idle_,
            std::nullopt};
  }

  counter_snapshot read() {
    counter_snapshot all = read_workers();
    all.server = probe_.read();
    return all;
  }

  void take_sample(std::string_view phase) {
    const counter_snapshot now = read();
    const double took = seconds_of(now.at - last_.at);
    sample& one = samples_.emplace_back();
    one.at_seconds = seconds_of(now.at - began_.at);
    one.phase = phase;
    one.clients = state_.connected;
    one.per_second = (now.completed - last_.completed) / took;
    one.p50_ms = recent_.latency.ms_at(0.5);
    one.p99_ms = recent_.latency.ms_at(0.99);
    one.bytes_in_per_second = (now.bytes_in - last_.bytes_in) / took;
    one.bytes_out_per_second = (now.bytes_out - last_.bytes_out) / took;
    one.errors = total_.errors;
    one.generator_busy = busy_between(last_, now);
    if (now.server && last_.server) {
      one.server_cores = (now.server->cpu_seconds - last_.server->cpu_seconds) / took;
      one.server_resident_bytes = now.server->resident_bytes;
    }
    last_ = now;
    recent_ = {};
    watching_.on_sample(one);
  }

  void refuse_if_hopeless() const {
    const auto enough = std::min<std::uint64_t>(how_.clients, client_pool::handshakes_max);
    if (total_.connects + total_.completed != 0 || total_.errors < enough) return;
    const auto by_count = [](const auto& one) { return one.second; };
    throw std::invalid_argument(std::ranges::max_element(total_.causes, {}, by_count)->first);
  }

  void pass(std::string_view phase, time_point until, const std::function<bool()>& is_over) {
    const bool is_draining = phase == "draining";
    for (time_point now = clock::now(); now < until; now = clock::now()) {
      if (!is_interrupted_ && watching_.is_interrupted()) {
        is_interrupted_ = true;
        until = std::min(until, now + drain_after_interrupt);
      }
      if (is_interrupted_ && !is_draining) return;
      now >= last_.at + sample_interval ? take_sample(phase) : look();
      refuse_if_hopeless();
      if (is_over()) return;
      std::this_thread::sleep_until(
          std::min({until, now + look_interval, last_.at + sample_interval}));
    }
  }

  void drain() {
    // One thread may still send after another has found that it misses nothing.
    int quiet_looks = 0;
    const duration timeout = is_interrupted_ ? drain_after_interrupt : how_.timeout;
    pass("draining", clock::now() + timeout, [this, &quiet_looks] {
      quiet_looks = state_.is_done ? quiet_looks + 1 : 0;
      return quiet_looks == 2;
    });
    for (worker& each : workers_) each.finish();
    look();
  }

  [[nodiscard]] outcome outcome_of(const counter_snapshot& from, const counter_snapshot& to) {
    outcome it;
    it.scenario = how_.name;
    it.started = started_;
    for (const url& each : how_.urls) it.urls.push_back(each.text());
    it.unit = unit_of(how_.what);
    it.clients = how_.clients;
    it.rate = how_.rate;
    it.interrupted = is_interrupted_;
    it.measured_seconds = seconds_of(to.at - from.at);
    it.per_second = (to.completed - from.completed) / it.measured_seconds;
    it.bytes_in_per_second = (to.bytes_in - from.bytes_in) / it.measured_seconds;
    it.bytes_out_per_second = (to.bytes_out - from.bytes_out) / it.measured_seconds;
    it.latency = (how_.what == scenario_kind::idle ? total_ : measured_).latency.summary();
    for (std::size_t i = 0; how_.steps && i < how_.steps->steps.size(); ++i) {
      const script::step& one = how_.steps->steps[i];
      if (one.awaits()) it.steps.push_back({one.label, total_.steps[i].summary()});
    }
    it.generator = {workers_.size(), busy_between(from, to), measured_.send_delay.ms_at(0.99)};
    it.connect_time = total_.connect_time.summary();
    it.sent = total_.sent;
    it.completed = total_.completed;
    it.lost = total_.lost;
    it.doubled = total_.doubled;
    it.reordered = total_.reordered;
    it.errors = total_.errors;
    it.causes = total_.causes;
    it.samples = std::move(samples_);
    return it;
  }

  [[nodiscard]] std::optional<server_figures> server_figures_of(const counter_snapshot& from,
                                                                const counter_snapshot& to,
                                                                const counter_snapshot& connected,
                                                                std::size_t clients) const {
    if (!from.server || !to.server || !began_.server || !connected.server) return std::nullopt;
    const double took = seconds_of(to.at - from.at);
    const double used = to.server->cpu_seconds - from.server->cpu_seconds;
    server_figures it;
    it.cores = used / took;
    it.resident_bytes = to.server->resident_bytes;
    for (const auto& [id, time] : to.server->thread_seconds) {
      const auto before = from.server->thread_seconds.find(id);
      if (before == from.server->thread_seconds.end()) continue;
      it.busiest_thread = std::max(it.busiest_thread.value_or(0), (time - before->second) / took);
    }
    if (to.completed > from.completed)
      it.cpu_us_per_unit = used * 1e6 / (to.completed - from.completed);
    if (how_.keeps_clients() && clients != 0) {
      const double connecting = connected.server->cpu_seconds - began_.server->cpu_seconds;
      it.cpu_us_per_connect = connecting * 1e6 / static_cast<double>(total_.connects);
      it.bytes_per_client =
          (it.resident_bytes - began_.server->resident_bytes) / static_cast<double>(clients);
    }
    return it;
  }

  const settings& how_;
  const observer& watching_;
  const std::string started_ = fmt::format("{:%FT%TZ}", fmt::gmtime(std::time(nullptr)));
  const network net_;
  server_probe probe_;
  std::vector<stream> streams_;
  std::atomic<time_point> ends_at_{time_point::max()};
  std::deque<worker> workers_;

  scenario::state state_;
  std::vector<duration> idle_;
  tally total_;
  tally measured_;  // with the drain, which has the slowest answers
  tally recent_;    // since the last sample
  counter_snapshot began_;
  counter_snapshot last_;
  std::vector<sample> samples_;
  bool is_interrupted_ = false;
};

}  // namespace

std::size_t clients_max(const settings& how) {
  rlimit files{};
  if (::getrlimit(RLIMIT_NOFILE, &files) != 0) return SIZE_MAX;
  const rlimit raised{files.rlim_max, files.rlim_max};
  if (::setrlimit(RLIMIT_NOFILE, &raised) == 0) files = raised;
  const std::size_t own = 16 + 3 * how.threads;
  const std::size_t free = files.rlim_cur - std::min<std::size_t>(files.rlim_cur, own);
  if (how.what == scenario_kind::http || how.over == transport::websocket) return free;
  if (how.over == transport::polling) return free / 2;
  // A client has three connections while it upgrades.
  const std::size_t upgrading = 2 * client_pool::handshakes_max * how.threads;
  return how.keeps_clients() && free > 3 * upgrading / 2 ? free - upgrading : free / 3;
}

outcome run_test(const settings& how, const observer& watching) {
  if (const std::size_t most = clients_max(how); how.clients > most) {
    throw std::invalid_argument(
        fmt::format("the limit of open files allows {} clients, not {}: raise it with `ulimit -n`",
                    most, how.clients));
  }
  return test_run(how, watching).run();
}

}  // namespace gossamer::bench
