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

#ifndef GOSSAMER_VERSION  // for tools that do not use the build
#define GOSSAMER_VERSION "unknown"
#endif

namespace gossamer::ops {
namespace {

using prometheus::MetricFamily;

// Engine.IO's error codes 0 to 5.
constexpr std::array<std::string_view, transport::refusal_codes> refusals{
    "unknown_transport", "unknown_sid", "bad_method", "bad_request", "forbidden", "bad_version"};

void collect_http(scrape& to, const http::server_stats& now) {
  to.gauge("gossamer_connections", "TCP and Unix connections of clients.",
           number(now.connections()));
  to.counter("gossamer_connections_opened_total", "Connections that lanes have accepted.",
             number(now.connections_opened));
  to.counter("gossamer_received_bytes_total", "Bytes read from connections, as on the wire.",
             number(now.bytes_in));
  to.counter("gossamer_sent_bytes_total", "Bytes written to connections, as on the wire.",
             number(now.bytes_out));
  to.counter("gossamer_writes_total", "System calls that wrote to connections.",
             number(now.writes));
  to.counter("gossamer_http_requests_total", "HTTP requests with a complete head.",
             number(now.requests));
  auto& refused = to.counter("gossamer_http_refusals_total",
                             "Requests that HTTP refused before a handler saw them.");
  for (std::size_t i = 0; i < http::refusal_count; ++i) {
    const auto why = text(static_cast<http::refusal>(i));
    refused.add(number(now.refusals[i]), {{"reason", with_underscores(why)}});
  }
  to.counter("gossamer_address_refusals_total",
             "Handshakes and TCP connections that were over a limit of their address.")
      .add(number(now.addresses.sessions_refused), {{"limit", "connections"}})
      .add(number(now.addresses.handshakes_refused), {{"limit", "handshakes"}})
      .add(number(now.addresses.connections_refused), {{"limit", "tcp"}});
  to.gauge("gossamer_addresses", "Client addresses that connections_per_address_max counts.",
           number(now.addresses.addresses));
  to.counter("gossamer_accept_pauses_total",
             "Times that accepting had to wait for free descriptors.", number(now.accept_pauses));
  to.counter("gossamer_tls_failures_total", "TLS handshakes and records that failed.",
             number(now.tls_failures));
}

void collect_sessions(scrape& to, const transport::engine_stats& now) {
  to.gauge("gossamer_sessions", "Open Engine.IO sessions by transport.")
      .add(number(now.polling), {{"transport", "polling"}})
      .add(number(now.websocket), {{"transport", "websocket"}});
  auto& handshakes = to.counter("gossamer_handshakes_total",
                                "Engine.IO handshakes that were accepted, and requests that were "
                                "refused with an error code, by result.");
  handshakes.add(number(now.opened), {{"result", "ok"}});
  for (std::size_t i = 0; i < refusals.size(); ++i) {
    handshakes.add(number(now.refusals[i]), {{"result", std::string(refusals[i])}});
  }
  to.counter("gossamer_throttles_total",
             "Times that a client had to wait because of events_per_second_max.",
             number(now.throttled));
  auto& closed =
      to.counter("gossamer_sessions_closed_total", "Engine.IO sessions that ended, by reason.");
  for (std::size_t i = 1; i < engineio::close_cause_count; ++i) {
    const auto why = engineio::text(static_cast<engineio::close_cause>(i));
    closed.add(number(now.closed[i]), {{"reason", std::string(why)}});
  }
  to.counter("gossamer_upgrades_total", "Upgrades from polling to WebSocket, by result.")
      .add(number(now.upgraded), {{"result", "ok"}})
      .add(number(now.upgrades_failed), {{"result", "failed"}});
  to.counter("gossamer_packets_received_total", "Engine.IO packets from clients.",
             number(now.packets_received));
  to.counter("gossamer_packets_sent_total", "Engine.IO packets queued for clients.",
             number(now.packets_sent));
  to.counter("gossamer_forwarded_requests_total",
             "Requests of sessions that live on another lane than their connection.",
             number(now.forwarded));
  to.counter("gossamer_slow_client_dropped_bytes_total",
             "Unsent bytes of clients that were closed because they read too slowly.",
             number(now.slow_client_bytes));
}

std::vector<std::pair<std::string, lane*>> all_lanes(lane_group& lanes) {
  std::vector<std::pair<std::string, lane*>> all;
  for (std::size_t i = 0; i < lanes.size(); ++i) all.emplace_back(std::to_string(i), &lanes.at(i));
  all.emplace_back("service", &lanes.service());
  return all;
}

void collect_turns(scrape& to, lane_group& lanes) {
  auto& times =
      to.histogram("gossamer_lane_turn_seconds", "How long turns of the clients' lanes took.");
  auto& sum = times.metric.emplace_back().histogram;
  for (std::size_t b = 0; b < turn_times::buckets; ++b) {
    for (std::size_t i = 0; i < lanes.size(); ++i) {
      sum.sample_count += turns_of(lanes.at(i)).count(b);
    }
    const bool last = b + 1 == turn_times::buckets;
    sum.bucket.push_back({sum.sample_count, last ? std::numeric_limits<double>::infinity()
                                                 : in_seconds(turn_times::upper_bound(b))});
  }
  for (std::size_t i = 0; i < lanes.size(); ++i) {
    sum.sample_sum += in_seconds(turns_of(lanes.at(i)).sum());
  }
}

void collect_lanes(scrape& to, lane_group& lanes) {
  auto& bytes = to.gauge("gossamer_lane_queue_bytes", "Bytes of deliveries that wait for a lane.");
  auto& delivered = to.counter("gossamer_lane_deliveries_total",
                               "Deliveries from other lanes and threads that a lane has run.");
  auto& pauses = to.counter("gossamer_lane_pauses_total",
                            "Times that a lane stopped reading because it fed a full queue.");
  auto& busy = to.counter("gossamer_lane_busy_seconds_total",
                          "Time that a lane has spent in turns. Its rate is the utilisation.");
  auto& longest =
      to.gauge("gossamer_lane_longest_turn_seconds", "The longest turn since the start.");
  auto& exceptions =
      to.counter("gossamer_lane_exceptions_total", "Exceptions that the lane itself had to catch.");
  for (const auto& [name, which] : all_lanes(lanes)) {
    const auto now = which->stats();
    bytes.add(number(now.queue_bytes), {{"lane", name}});
    delivered.add(number(now.delivered), {{"lane", name}});
    pauses.add(number(now.pauses), {{"lane", name}});
    busy.add(in_seconds(turns_of(*which).sum()), {{"lane", name}});
    longest.add(in_seconds(now.longest_turn), {{"lane", name}});
    exceptions.add(number(now.exceptions), {{"lane", name}});
  }
}

void collect_slow(scrape& to, lane_group& lanes, bounded_names& names) {
  std::map<std::string, std::uint64_t> by_name;
  by_name[std::string(other_names)] = 0;
  for (const auto& [lane_name, which] : all_lanes(lanes)) {
    for (const auto& [name, count] : slow_handlers_of(*which)) {
      by_name[name.empty() ? std::string(other_names) : names.admit(name)] += count;
    }
  }
  auto& slow = to.counter("gossamer_slow_handlers_total",
                          "Turns in which a handler ran longer than slow_handler allows.");
  for (const auto& [name, count] : by_name) slow.add(number(count), {{"handler", name}});
}

void collect_process(scrape& to) {
  to.counter("gossamer_log_lines_dropped_total",
             "Lines for stderr that were lost, because its reader was too slow or gone.",
             number(line_output::standard_error().dropped_count()));
  const auto now = read_process_stats();
  to.gauge("process_resident_memory_bytes", "Resident memory size in bytes.",
           number(now.resident_bytes));
  to.gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.",
           number(now.virtual_bytes));
  to.counter("process_cpu_seconds_total", "User and system CPU time spent in seconds.",
             now.cpu_seconds);
  to.gauge("process_start_time_seconds", "Start time of the process since 1970 in seconds.",
           now.start_time_seconds);
  to.gauge("process_open_fds", "Open file descriptors.", number(now.open_fds));
  to.gauge("process_max_fds", "Limit of open file descriptors.", number(now.fds_max));
}

}  // namespace

std::string with_underscores(std::string_view words) {
  std::string joined(words);
  for (char& c : joined) {
    if (c == ' ') c = '_';
  }
  return joined;
}

class metrics::collector final : public prometheus::Collectable {
 public:
  explicit collector(sources source) : from(std::move(source)) {}

  [[nodiscard]] std::vector<MetricFamily> Collect() const override {
    scrape to;
    to.gauge("gossamer_build_info", "1, with the version as a label.")
        .add(1, {{"version", GOSSAMER_VERSION}});
    const auto http = from.http();
    const auto engines = from.engines();
    collect_http(to, http);
    collect_sessions(to, engines);
    to.gauge("gossamer_send_queue_bytes", "Bytes that wait for clients to take them.")
        .add(number(http.queued_bytes), {{"queue", "connections"}})
        .add(number(engines.outbox_bytes), {{"queue", "polls"}});
    to.gauge("gossamer_buffer_bytes", "Memory that counts towards buffer_bytes_max.",
             number(http.buffer_bytes));
    to.counter(
          "gossamer_pressure_evictions_total",
          "Connections closed because their user or address held most of a resource that ran out.")
        .add(number(http.buffer_evictions), {{"resource", "buffers"}})
        .add(number(http.connection_evictions), {{"resource", "connections"}});
    collect_sockets(to, from, namespaces_);
    collect_cluster(to, from);
    if (from.clock_skew && from.cluster() != nullptr) {
      to.gauge("gossamer_cluster_clock_skew_seconds",
               "The largest difference between this node's wall clock and that of a member.",
               in_seconds(std::chrono::abs(from.clock_skew())));
    }
    collect_redis(to, from);
    collect_turns(to, from.lanes);
    collect_lanes(to, from.lanes);
    collect_slow(to, from.lanes, handlers_);
    collect_process(to);
    return to.take();
  }

  const sources from;

 private:
  mutable bounded_names namespaces_{namespaces_max};
  mutable bounded_names handlers_{handlers_max};
};

metrics::metrics(sources from) : collector_(std::make_unique<collector>(std::move(from))) {}
metrics::~metrics() = default;

void metrics::add(std::shared_ptr<prometheus::Collectable> more) {
  const std::lock_guard lock(mutex_);
  more_.push_back(std::move(more));
}

std::string metrics::text() const {
  std::vector<std::shared_ptr<prometheus::Collectable>> more;
  {
    const std::lock_guard lock(mutex_);
    more = more_;
  }
  auto all = collector_->Collect();
  for (const auto& one : more) {
    for (auto& family : one->Collect()) all.push_back(std::move(family));
  }
  std::ostringstream out;
  prometheus::TextSerializer().Serialize(out, all);
  return std::move(out).str();
}

const sources& metrics::from() const {
  return collector_->from;
}

}  // namespace gossamer::ops
