// Starts HTTP on the new connections of one lane, and closes these connections when the server
// stops.
#include "gateway/http/lane_server.hpp"

#include "gateway/http/http_protocol.hpp"
#include "gateway/http/proxy_protocol.hpp"
#include "gateway/http/tls_filter.hpp"
#include "gossamer/http/response.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace gossamer::http {
namespace {

constexpr milliseconds stop_check{50};
// There are few places for surplus connections, so a silent one must soon give its place up.
constexpr milliseconds surplus_head_time{2'000};

}  // namespace

lane_server::lane_server(const server_options& options, const route_table& routes,
                         log_limiter& limiter, lane& home, std::shared_ptr<buffer_pool> buffers,
                         connection_pool& descriptors)
    : options_(options),
      routes_(routes),
      log_limiter_(limiter),
      connections_(home, options, std::move(buffers)),
      audit_(connections_, descriptors, options.log) {}

lane_server::~lane_server() = default;

milliseconds lane_server::head_time(bool is_surplus) const {
  return std::min(options_.headers_timeout, is_surplus ? surplus_head_time : milliseconds::max());
}

void lane_server::begin(detached_connection&& detached, std::unique_ptr<tls_filter> tls) {
  auto surplus = std::move(detached.surplus);
  if (options_.skips_proxy_header ||
      (options_.proxy_protocol && options_.proxies.has(detached.peer))) {
    return begin_proxied(connections_.adopt(std::move(detached)), std::move(tls),
                         std::move(surplus));
  }
  connection& client = connections_.adopt(std::move(detached), std::move(tls));
  auto owned_protocol = std::make_unique<http_protocol>(client, *this, std::move(surplus));
  http_protocol& protocol = *owned_protocol;
  client.become(std::move(owned_protocol));
  if (stopping_) protocol.on_stopping();
}

// Starts a connection that sends a PROXY header before TLS and HTTP.
void lane_server::begin_proxied(connection& client, std::unique_ptr<tls_filter> tls,
                                std::shared_ptr<const void> surplus) {
  const milliseconds header_time = head_time(surplus != nullptr);
  proxy_protocol::handlers handlers;
  handlers.make_next = [this, &client, surplus = std::move(surplus)] {
    return std::make_unique<http_protocol>(client, *this, surplus);
  };
  handlers.on_refused = [this, &client] {
    count(refusal::malformed);
    if (!log_limiter_.allows("proxy header", home().now())) return;
    options_.log.warn(
        "connection without a PROXY header closed peer={}: with proxy_protocol, trusted proxies "
        "must send one",
        client.peer().ip());
  };
  client.become(std::make_unique<proxy_protocol>(client, header_time, std::move(tls),
                                                 std::move(handlers), options_.skips_proxy_header));
}

void lane_server::turn_away(detached_connection&& detached) {
  connection& client = connections_.adopt(std::move(detached));
  auto owned_protocol = std::make_unique<http_protocol>(client, *this);
  http_protocol& protocol = *owned_protocol;
  client.become(std::move(owned_protocol));
  protocol.refuse(refusal::server_full);
}

void lane_server::count(refusal reason) {
  refusals_[static_cast<std::size_t>(reason)].fetch_add(1, std::memory_order_relaxed);
  if (reason == refusal::server_full && log_limiter_.allows("full", home().read_clock())) {
    options_.log.warn("connections are used up: refusing new ones capacity={}", audit_.capacity());
  }
  const bool is_large = reason == refusal::head_too_large || reason == refusal::too_many_fields;
  if (is_large && log_limiter_.allows("head", home().read_clock())) {
    options_.log.warn(
        "a request is refused with 431: its header has more than {} bytes or {} fields, often "
        "because of large cookies",
        options_.head_bytes_max, limits::http_header_fields_max);
  }
}

void lane_server::stop(milliseconds timeout, std::function<void()> done) {
  stopping_ = true;
  on_stopped_ = std::move(done);
  stop_deadline_ = std::min(stop_deadline_, home().now() + timeout);
  connections_.each([](connection& client) { client.stopping(); });
  stopped_if_empty();
}

void lane_server::cut_off() {
  const bool spares_readers = home().now() < readers_deadline();
  std::size_t cut_count = 0;
  std::size_t lost_bytes = 0;
  spared_count_ = 0;
  connections_.each([&](connection& client) {
    if (spares_readers && client.is_being_read()) {
      ++spared_count_;
      return;
    }
    if (client.queued_bytes() != 0) ++cut_count;
    lost_bytes += client.queued_bytes();
    client.abort(errc::server_stopping);
  });
  if (cut_count != 0)
    options_.log.warn("the stop has cut off unread output connections={} lost_bytes={}", cut_count,
                      lost_bytes);
}

void lane_server::on_timer(time_point now) {
  if (now >= stop_deadline_) cut_off();
  stopped_if_empty();
}

// During a stop, reports the end if only spared readers are left. Checks again soon while there is
// any connection.
void lane_server::stopped_if_empty() {
  if (connections_.count() != 0) home().arm(*this, stop_check);
  if (connections_.count() <= spared_count_ && on_stopped_) std::exchange(on_stopped_, {})();
}

void lane_server::add_to(server_stats& sum) const {
  const auto& counters = connections_.counters();
  const auto load = [](const std::atomic<std::uint64_t>& counter) {
    return counter.load(std::memory_order_relaxed);
  };
  sum.connections_opened += load(counters.opened);
  sum.connections_closed += load(counters.closed);
  sum.bytes_in += load(counters.bytes_in);
  sum.bytes_out += load(counters.bytes_out);
  sum.writes += load(counters.writes);
  sum.tls_failures += load(counters.tls_failures);
  sum.queued_bytes += connections_.queued_bytes();
  sum.requests += load(requests_);
  sum.idle_closed += load(idle_closed_);
  sum.accept_pauses += load(accept_pauses_);
  for (std::size_t i = 0; i < refusal_count; ++i) sum.refusals[i] += load(refusals_[i]);
}

std::string_view lane_server::date() {
  if (!options().send_date) return {};
  const auto now = home().now();
  if (date_.empty() || now >= date_until_) {
    const auto wall_time = std::chrono::system_clock::now();
    const auto second = std::chrono::floor<seconds>(wall_time);
    date_ = http_date(second.time_since_epoch().count());
    date_until_ = now + std::chrono::duration_cast<duration>(second + seconds(1) - wall_time);
  }
  return date_;
}

}  // namespace gossamer::http
