// The part of an HTTP server (server.hpp) that belongs to one lane: its connections, its counters
// and the cached text of the `Date` field.
//
// Runs on: its lane, except the counters.
#pragma once

#include "gateway/http/connection_audit.hpp"
#include "gateway/http/connection_registry.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/options.hpp"
#include "gateway/http/server_stats.hpp"
#include "gossamer/http/handler.hpp"
#include "runtime/base/time.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <array>
#include <atomic>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>

namespace gossamer::http {

class tls_filter;

class lane_server final : private timer {
 public:
  /// All arguments must outlive this object.
  lane_server(const server_options& options, const route_table& routes, log_limiter& limiter,
              lane& home, std::shared_ptr<buffer_pool> buffers, connection_pool& descriptors);
  ~lane_server();

  [[nodiscard]] const route_table& routes() const { return routes_; }
  [[nodiscard]] log_limiter& limiter() { return log_limiter_; }
  [[nodiscard]] lane& home() { return connections_.home(); }
  [[nodiscard]] const server_options& options() const { return options_; }
  [[nodiscard]] connection_registry& connections() { return connections_; }
  /// Returns the time for a request's head, which includes a TLS handshake or a PROXY header.
  [[nodiscard]] milliseconds head_time(bool is_surplus) const;
  /// Starts an audit of the lane's connections (connection_audit.hpp). Runs on: any thread.
  void request_audit() { audit_.request(); }

  /// Starts HTTP on a new connection.
  void begin(detached_connection&& detached, std::unique_ptr<tls_filter> tls);
  /// Answers a new connection with 503 and closes it.
  void turn_away(detached_connection&& detached);

  /// Closes this lane's connections, as server::close_connections describes.
  void stop(milliseconds timeout, std::function<void()> done);
  /// Lets the clients that keep reading outlast the timeout of `stop`, until `deadline`.
  void spare_readers_until(time_point deadline) { readers_deadline_ = deadline; }
  /// Runs on: any thread.
  [[nodiscard]] time_point readers_deadline() const { return readers_deadline_; }
  /// Aborts all connections now, except those of spared readers, and logs the lost output.
  void cut_off();
  /// From now on, each connection is closed after its next answer. Runs on: any thread.
  void close_after_answers() { closes_after_answers_ = true; }
  [[nodiscard]] bool closes_after_answers() const { return closes_after_answers_ || stopping_; }
  [[nodiscard]] bool is_stopping() const { return stopping_; }

  void count_request() { requests_.fetch_add(1, std::memory_order_relaxed); }
  void count_accept_pause() { accept_pauses_.fetch_add(1, std::memory_order_relaxed); }
  void count_idle() { idle_closed_.fetch_add(1, std::memory_order_relaxed); }
  /// Counts a refusal, and warns once a minute if the server is full. Runs on: any thread.
  void count(refusal reason);
  /// Returns a new number for an exchange (a request with its answer).
  [[nodiscard]] std::uint64_t next_number() { return ++last_number_; }
  /// Adds this lane's counters to `sum`. Runs on: any thread.
  void add_to(server_stats& sum) const;
  /// The current `Date` field; empty if the option `send_date` is off.
  [[nodiscard]] std::string_view date();

 private:
  void begin_proxied(connection& client, std::unique_ptr<tls_filter> tls,
                     std::shared_ptr<const void> surplus);
  void on_timer(time_point now) override;
  void stopped_if_empty();

  const server_options& options_;
  const route_table& routes_;
  log_limiter& log_limiter_;
  connection_registry connections_;
  connection_audit audit_;
  std::atomic<std::uint64_t> requests_{0};
  std::atomic<std::uint64_t> idle_closed_{0};
  std::atomic<std::uint64_t> accept_pauses_{0};  // The first lane counts for all listeners.
  std::array<std::atomic<std::uint64_t>, refusal_count> refusals_{};
  std::uint64_t last_number_ = 0;
  std::string date_;
  time_point date_until_{};
  std::atomic<bool> closes_after_answers_{false};
  bool stopping_ = false;
  time_point stop_deadline_ = time_point::max();
  std::atomic<time_point> readers_deadline_{};
  std::size_t spared_count_ = 0;  // The connections that the last `cut_off` has left open.
  std::function<void()> on_stopped_;
};

}  // namespace gossamer::http
