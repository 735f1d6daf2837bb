// Answers a scrape, which is one request for `/metrics`. This file collects the metrics of HTTP,
// Engine.IO, the process and each lane, including the time of each turn.
#include "gateway/engineio/close_cause.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/ops/bounded_names.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/ops/process_stats.hpp"
#include "gateway/ops/scrape_prometheus.hpp"
#include "runtime/lanes/lane_report.hpp"
#include "runtime/sync/line_output.hpp"

#include <array>
#include <limits>
#include <map>
#include <prometheus/collectable.h>
#include <prometheus/text_serializer.h>
#include <sstream>
#include <utility>
#include <vector>

#ifndef GOSSAMER_VERSION  // Tools that do not use the build lack this macro.
#define GOSSAMER_VERSION "unknown"
#endif

namespace gossamer::ops {
namespace {

using prometheus::MetricFamily;

// The label values for Engine.IO's error codes 0 to 5.
constexpr std::array<std::string_view, transport::refusal_codes> refusals{
    "unknown_transport", "unknown_sid", "bad_method", "bad_request", "forbidden", "bad_version"};

void collect_http(scrape& output, const http::server_stats& stats) {
  output.gauge("gossamer_connections", "TCP and Unix connections of clients.",
               number(stats.connections()));
  output.counter("gossamer_connections_opened_total", "Connections that lanes have accepted.",
                 number(stats.connections_opened));
  output.counter("gossamer_received_bytes_total", "Bytes read from connections, as on the wire.",
                 number(stats.bytes_in));
  output.counter("gossamer_sent_bytes_total", "Bytes written to connections, as on the wire.",
                 number(stats.bytes_out));
  output.counter("gossamer_writes_total", "System calls that wrote to connections.",
                 number(stats.writes));
  output.counter("gossamer_http_requests_total", "HTTP requests with a complete head.",
                 number(stats.requests));
  auto& refused_requests = output.counter("gossamer_http_refusals_total",
                                          "Requests that HTTP refused before a handler saw them.");
  for (std::size_t i = 0; i < http::refusal_count; ++i) {
    const auto reason = text(static_cast<http::refusal>(i));
    refused_requests.add(number(stats.refusals[i]), {{"reason", with_underscores(reason)}});
  }
  output
      .counter("gossamer_address_refusals_total",
               "Handshakes and TCP connections that were over a limit of their address.")
      .add(number(stats.addresses.sessions_refused), {{"limit", "connections"}})
      .add(number(stats.addresses.handshakes_refused), {{"limit", "handshakes"}})
      .add(number(stats.addresses.connections_refused), {{"limit", "tcp"}});
  output.gauge("gossamer_addresses", "Client addresses that connections_per_address_max counts.",
               number(stats.addresses.addresses));
  output.counter("gossamer_accept_pauses_total",
                 "Times that accepting had to wait for free descriptors.",
                 number(stats.accept_pauses));
  output.counter("gossamer_tls_failures_total", "TLS handshakes and records that failed.",
                 number(stats.tls_failures));
}

void collect_sessions(scrape& output, const transport::engine_stats& stats) {
  output.gauge("gossamer_sessions", "Open Engine.IO sessions by transport.")
      .add(number(stats.polling), {{"transport", "polling"}})
      .add(number(stats.websocket), {{"transport", "websocket"}});
  auto& handshakes =
      output.counter("gossamer_handshakes_total",
                     "Engine.IO handshakes that were accepted, and requests that were "
                     "refused with an error code, by result.");
  handshakes.add(number(stats.opened), {{"result", "ok"}});
  for (std::size_t i = 0; i < refusals.size(); ++i) {
    handshakes.add(number(stats.refusals[i]), {{"result", std::string(refusals[i])}});
  }
  output.counter("gossamer_throttles_total",
                 "Times that a client had to wait because of events_per_second_max.",
                 number(stats.throttled));
  auto& closed_sessions =
      output.counter("gossamer_sessions_closed_total", "Engine.IO sessions that ended, by reason.");
  for (std::size_t i = 0; i < engineio::close_cause_count; ++i) {
    const auto cause = static_cast<engineio::close_cause>(i);
    if (cause == engineio::close_cause::none) continue;
    const auto reason = engineio::text(cause);
    closed_sessions.add(number(stats.closed[i]), {{"reason", std::string(reason)}});
  }
  output.counter("gossamer_upgrades_total", "Upgrades from polling to WebSocket, by result.")
      .add(number(stats.upgraded), {{"result", "ok"}})
      .add(number(stats.upgrades_failed), {{"result", "failed"}});
  output.counter("gossamer_packets_received_total", "Engine.IO packets from clients.",
                 number(stats.packets_received));
  output.counter("gossamer_packets_sent_total", "Engine.IO packets queued for clients.",
                 number(stats.packets_sent));
  output.counter("gossamer_forwarded_requests_total",
                 "Requests of sessions that live on another lane than their connection.",
                 number(stats.forwarded));
  output.counter("gossamer_slow_client_dropped_bytes_total",
                 "Unsent bytes of clients that were closed because they read too slowly.",
                 number(stats.slow_client_bytes));
}

std::vector<std::pair<std::string, lane*>> all_lanes(lane_group& lanes) {
  std::vector<std::pair<std::string, lane*>> named_lanes;
  named_lanes.reserve(lanes.size() + 1);
  for (std::size_t i = 0; i < lanes.size(); ++i)
    named_lanes.emplace_back(std::to_string(i), &lanes.at(i));
  named_lanes.emplace_back("service", &lanes.service());
  return named_lanes;
}

void collect_turns(scrape& output, lane_group& lanes) {
  auto& times =
      output.histogram("gossamer_lane_turn_seconds", "How long turns of the clients' lanes took.");
  auto& sum = times.metric.emplace_back().histogram;
  for (std::size_t bucket = 0; bucket < turn_times::buckets; ++bucket) {
    for (std::size_t i = 0; i < lanes.size(); ++i) {
      sum.sample_count += turns_of(lanes.at(i)).count(bucket);
    }
    const bool is_last = bucket + 1 == turn_times::buckets;
    sum.bucket.push_back({sum.sample_count, is_last ? std::numeric_limits<double>::infinity()
                                                    : in_seconds(turn_times::upper_bound(bucket))});
  }
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    sum.sample_sum += in_seconds(turns_of(lanes.at(i)).sum());
  }
}

void collect_lanes(scrape& output, lane_group& lanes) {
  auto& bytes =
      output.gauge("gossamer_lane_queue_bytes", "Bytes of deliveries that wait for a lane.");
  auto& deliveries = output.counter("gossamer_lane_deliveries_total",
                                    "Deliveries from other lanes and threads that a lane has run.");
  auto& pauses = output.counter("gossamer_lane_pauses_total",
                                "Times that a lane stopped reading because it fed a full queue.");
  auto& busy = output.counter("gossamer_lane_busy_seconds_total",
                              "Time that a lane has spent in turns. Its rate is the utilisation.");
  auto& longest =
      output.gauge("gossamer_lane_longest_turn_seconds", "The longest turn since the start.");
  auto& exceptions = output.counter("gossamer_lane_exceptions_total",
                                    "Exceptions that the lane itself had to catch.");
  for (const auto& [name, each_lane] : all_lanes(lanes)) {
    const auto stats = each_lane->stats();
    bytes.add(number(stats.queue_bytes), {{"lane", name}});
    deliveries.add(number(stats.delivered), {{"lane", name}});
    pauses.add(number(stats.pauses), {{"lane", name}});
    busy.add(in_seconds(turns_of(*each_lane).sum()), {{"lane", name}});
    longest.add(in_seconds(stats.longest_turn), {{"lane", name}});
    exceptions.add(number(stats.exceptions), {{"lane", name}});
  }
  const actor_faults& faults = lanes.faults();
  output
      .counter("gossamer_actor_faults_total",
               "Exceptions of actors, and messages without a handler or a receiver.")
      .add(number(faults.count(actor_fault::exception)), {{"kind", "exception"}})
      .add(number(faults.count(actor_fault::no_handler)), {{"kind", "no_handler"}})
      .add(number(faults.count(actor_fault::no_receiver)), {{"kind", "no_receiver"}})
      .add(number(faults.count(actor_fault::unavailable)), {{"kind", "unavailable"}});
}

void collect_actors(scrape& output, const sources& inputs) {
  auto& running = output.gauge("gossamer_actor_instances",
                               "Running actors of each singleton, pool and entity type.");
  auto& backlog = output.gauge(
      "gossamer_actor_backlog",
      "Messages that wait for a singleton or pool, and calls that entities have not answered.");
  auto& restarts = output.counter("gossamer_actor_restarts_total",
                                  "Restarts of the failed actors of each singleton and pool.");
  if (!inputs.actors) return;
  for (const auto& [kind, name, running_count, backlog_count, restart_count] : inputs.actors()) {
    running.add(number(running_count), {{"kind", kind}, {"name", name}});
    backlog.add(number(backlog_count), {{"kind", kind}, {"name", name}});
    restarts.add(number(restart_count), {{"kind", kind}, {"name", name}});
  }
}

void collect_slow(scrape& output, lane_group& lanes, bounded_names& names) {
  std::map<std::string, std::uint64_t> by_name;
  by_name[std::string(other_names)] = 0;
  for (const auto& [lane_name, each_lane] : all_lanes(lanes)) {
    for (const auto& [name, count] : slow_handlers_of(*each_lane)) {
      by_name[name.empty() ? std::string(other_names) : names.admit(name)] += count;
    }
  }
  auto& slow_handlers =
      output.counter("gossamer_slow_handlers_total",
                     "Turns in which a handler ran longer than slow_handler allows.");
  for (const auto& [name, count] : by_name) slow_handlers.add(number(count), {{"handler", name}});
}

void collect_process(scrape& output) {
  output.counter("gossamer_log_lines_dropped_total",
                 "Lines for stderr that were lost, because its reader was too slow or gone.",
                 number(line_output::standard_error().dropped_count()));
  const auto stats = read_process_stats();
  output.gauge("process_resident_memory_bytes", "Resident memory size in bytes.",
               number(stats.resident_bytes));
  output.gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.",
               number(stats.virtual_bytes));
  output.counter("process_cpu_seconds_total", "User and system CPU time spent in seconds.",
                 stats.cpu_seconds);
  output.gauge("process_start_time_seconds", "Start time of the process since 1970 in seconds.",
               stats.start_time_seconds);
  output.gauge("process_open_fds", "Open file descriptors.", number(stats.open_fds));
  output.gauge("process_max_fds", "Limit of open file descriptors.", number(stats.fds_max));
}

}  // namespace

std::string with_underscores(std::string_view words) {
  std::string joined(words);
  for (char& character : joined) {
    if (character == ' ') character = '_';
  }
  return joined;
}

class metrics::collector final : public prometheus::Collectable {
 public:
  explicit collector(sources source) : inputs(std::move(source)) {}

  [[nodiscard]] std::vector<MetricFamily> Collect() const override {
    scrape output;
    output.gauge("gossamer_build_info", "1, with the version as a label.")
        .add(1, {{"version", GOSSAMER_VERSION}});
    const auto http = inputs.http();
    const auto engines = inputs.engines();
    collect_http(output, http);
    collect_sessions(output, engines);
    output.gauge("gossamer_send_queue_bytes", "Bytes that wait for clients to take them.")
        .add(number(http.queued_bytes), {{"queue", "connections"}})
        .add(number(engines.outbox_bytes), {{"queue", "polls"}});
    output.gauge("gossamer_buffer_bytes", "Memory that counts towards buffer_bytes_max.",
                 number(http.buffer_bytes));
    output
        .counter("gossamer_pressure_evictions_total",
                 "Connections closed because their user or address held most of a resource that "
                 "ran out.")
        .add(number(http.buffer_evictions), {{"resource", "buffers"}})
        .add(number(http.connection_evictions), {{"resource", "connections"}});
    collect_sockets(output, inputs, namespaces_);
    collect_cluster(output, inputs);
    if (inputs.clock_skew && inputs.cluster() != nullptr) {
      output.gauge("gossamer_cluster_clock_skew_seconds",
                   "The largest difference between this node's wall clock and that of a member.",
                   in_seconds(std::chrono::abs(inputs.clock_skew())));
    }
    collect_redis(output, inputs);
    collect_turns(output, inputs.lanes);
    collect_lanes(output, inputs.lanes);
    collect_actors(output, inputs);
    collect_slow(output, inputs.lanes, handlers_);
    collect_process(output);
    return output.take();
  }

  const sources inputs;

 private:
  mutable bounded_names namespaces_{namespaces_max};
  mutable bounded_names handlers_{handlers_max};
};

metrics::metrics(sources inputs) : collector_(std::make_unique<collector>(std::move(inputs))) {}
metrics::~metrics() = default;

void metrics::add(std::shared_ptr<prometheus::Collectable> extra_collector) {
  const std::lock_guard lock(mutex_);
  extra_collectors_.push_back(std::move(extra_collector));
}

std::string metrics::text() const {
  std::vector<std::shared_ptr<prometheus::Collectable>> extra_collectors;
  {
    const std::lock_guard lock(mutex_);
    extra_collectors = extra_collectors_;
  }
  auto families = collector_->Collect();
  for (const auto& extra_collector : extra_collectors) {
    for (auto& family : extra_collector->Collect()) families.push_back(std::move(family));
  }
  std::ostringstream output;
  prometheus::TextSerializer().Serialize(output, families);
  return std::move(output).str();
}

const sources& metrics::inputs() const {
  return collector_->inputs;
}

}  // namespace gossamer::ops
