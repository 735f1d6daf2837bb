// Owns the parts of a server, connects them, and destroys them when that is safe. Only the sources
// of class server and its stop sequence include this. The operators' port ("ops") serves `/healthz`
// and `/metrics`. The handover moves sessions and entities to other nodes.
//
//     stop ── no more clients ── sessions and connections closed ── handover ── actors, lanes end
//        finished in time: everything that the lanes used is destroyed (`end`)
//        not finished: nothing is destroyed, because a handler may still use it
//
// On the program's own actor system the lanes continue. Each lane then destroys its part of this
// server (`clear_lane`), and the rest is destroyed after that.
#pragma once

#include "actors/handlers/blocking_pool.hpp"
#include "actors/runtime_side.hpp"
#include "actors/socketio_server.hpp"
#include "gateway/cluster/cluster_side.hpp"
#include "gateway/cluster/gap_reporter.hpp"
#include "gateway/control/control_socket.hpp"
#include "gateway/forwarding/session_forwarder.hpp"
#include "gateway/http/server.hpp"
#include "gateway/ops/metrics.hpp"
#include "gateway/redis/bridged_adapter.hpp"
#include "gateway/server/actor_survey.hpp"
#include "gateway/server/client_assignment.hpp"
#include "gateway/server/delayed_calls.hpp"
#include "gateway/server/lifetime_gate.hpp"
#include "gateway/server/readiness.hpp"
#include "gateway/server/rebalancer.hpp"
#include "gateway/server/request_dispatcher.hpp"
#include "gateway/server/shared_port.hpp"
#include "gateway/server/state_registry.hpp"
#include "gateway/server/supervisor_notifier.hpp"
#include "gateway/trace/trace_service.hpp"
#include "gateway/transport/options.hpp"
#include "gossamer/server.hpp"

#include <memory>
#include <mutex>
#include <optional>
#include <vector>

namespace gossamer {

namespace admin_ui {
class reporter;
}

/// The options of the parts, derived from those of the server.
struct part_options {
  explicit part_options(const options& settings);
  lane_options lanes;
  transport::engine_options engine;  // The engine's middlewares are added later.
  detail::socketio_options sockets;
  http::server_options http;
};

struct server::parts {
  class stop_sequence;

  parts(std::unique_ptr<detail::runtime_side> side, options server_settings);
  parts(const parts&) = delete;
  parts& operator=(const parts&) = delete;
  ~parts();

  void add_engine(transport::engine_options options, session_acceptor& acceptor);
  /// Adds up the statistics of all Engine.IO servers.
  [[nodiscard]] transport::engine_stats engine_stats() const;
  /// Opens the connections to Redis, if the options name a Redis server. The caller holds
  /// `listening`.
  void connect_redis();
  /// Opens the control socket, if the server has a folder for it but no cluster. The caller holds
  /// `listening`.
  void open_single_control();
  /// Makes the server ready as soon as its cluster is, and tells its supervisor. The caller holds
  /// `listening`.
  void begin_serving();

  const options settings;
  const part_options settings_of_parts{settings};
  const redis::bridge_settings redis_settings;
  const std::shared_ptr<detail::delayed_calls> delayed = std::make_shared<detail::delayed_calls>();
  std::unique_ptr<detail::runtime_side> runtime;
  detail::blocking_pool blocking{settings.blocking_threads};
  const std::shared_ptr<detail::cluster_side> cluster;
  std::shared_ptr<redis::bridged_adapter> bridge;            // Null without Redis.
  std::shared_ptr<forwarding::session_forwarder> forwarder;  // Null without a cluster.
  const std::shared_ptr<detail::gap_reporter> gaps = make_gap_reporter();
  detail::socketio_server core;
  http::application routes = http::routing::outermost_application(settings.log);
  detail::request_dispatcher dispatcher;
  // The two HTTP servers, the engines and their middlewares exist until `end`.
  std::optional<http::server> http_server;
  http::router ops_routes;
  std::optional<http::server> ops_http;
  std::vector<std::shared_ptr<transport::engine>> engines;
  /// The middlewares for the engines of `mount_engine`. They equal the main engine's, without CORS.
  std::shared_ptr<transport::middleware_list> mounted_middlewares =
      std::make_shared<transport::middleware_list>();

  const std::shared_ptr<ops::metrics> metrics;
  std::mutex listening;  // It is held while ports are opened or closed.
  std::optional<bound_address> ops_bound;
  /// True if this process replaces another on its host, which still has the ports open.
  bool waits_for_ports = !settings.cluster.spare_listen.empty();
  /// The server of the Admin UI. It exists from `serve_admin_ui` until the operators' port closes.
  std::unique_ptr<server> admins;
  std::shared_ptr<admin_ui::reporter> admin_reports;
  std::shared_ptr<tracing::trace_service> traces;
  control::application_hooks application;
  /// The control socket of a server without a cluster. It exists once the server listens.
  std::optional<control::control_socket> single_control;

  const int wake_fd;  // It becomes readable at the first `stop` or signal.
  std::mutex stopping;
  std::optional<stop_report> stopped;

  // The members below refer to the members above. They exist as long as the parts do, also after
  // `end`, because a lane may still call them after an unclean stop.
  detail::lifetime_gate gate;
  detail::readiness ready{runtime->lanes(), *cluster, bridge,
                          [this] { return registry.awaited_count(); },
                          [this] { return registry.store_obstacle(); }};
  detail::shared_port port_share{core.table(), *cluster};
  detail::state_registry registry{
      core.table(), *cluster, ready, blocking, settings.cluster.handover_time, settings.log};
  detail::client_assignment assignment{settings, core.table(), *cluster,
                                       ready,    *delayed,     [this] { return session_count(); }};
  detail::supervisor_notifier notifier{
      settings.notify, core.table(), *cluster, ready, *delayed, [this] { return session_count(); }};
  detail::rebalancer rebalancing{*cluster, ready, gate, engines};
  const detail::actor_survey survey{*cluster, registry};

 private:
  void enter_cluster();
  void end_all_sessions();
  [[nodiscard]] control::inventory inventory();
  [[nodiscard]] std::shared_ptr<detail::gap_reporter> make_gap_reporter();
  /// Returns the adapter `nodes`, which may be null, wrapped in the Redis bridge if Redis is set.
  [[nodiscard]] std::shared_ptr<cluster::adapter> with_redis(
      std::shared_ptr<cluster::adapter> nodes);
  [[nodiscard]] ops::sources ops_sources();

  [[nodiscard]] std::size_t session_count() const;
  [[nodiscard]] bool is_empty() const;
  void clear_lane(lane& current_lane);
  /// Destroys what the lanes have used. Call it when no lane uses these parts any more. If clients
  /// or blocking calls are left, it destroys nothing and returns false.
  bool end();
};

/// Throws std::invalid_argument. `problem` begins with the name of the option.
[[noreturn]] void refuse_option(const std::string& problem);

/// Throws std::logic_error on a lane, that is in a handler or an actor: `call` would wait for that
/// lane. `advice` tells the programmer what to do.
void refuse_on_lane(const char* call, const char* advice);

}  // namespace gossamer
