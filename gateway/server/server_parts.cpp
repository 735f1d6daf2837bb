// Builds the parts of a server from its options, connects them, and destroys them after a stop. A
// service, such as tracing, is a protocol between the servers of several nodes.
#include "gateway/server/server_parts.hpp"

#include "actors/entities/entity_driver.hpp"
#include "actors/recovery/recovery.hpp"
#include "gateway/cluster/terms.hpp"
#include "gateway/control/server_inventory.hpp"
#include "gateway/http/cors.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/ops/routes.hpp"
#include "gateway/server/option_table.hpp"
#include "gateway/server/signal_wakes.hpp"
#include "runtime/base/random.hpp"
#include "runtime/lanes/cgroup.hpp"
#include "runtime/lanes/lane.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <sstream>
#include <stdexcept>
#include <sys/eventfd.h>
#include <unistd.h>
#include <utility>

namespace gossamer {
namespace {

engine_middleware cors_middleware(const http::cors_options& options) {
  const auto rules = std::make_shared<const http::cors_rules>(options);
  return [rules](const http::request& request,
                 http::header_fields& extra_fields) -> std::optional<http::response> {
    const auto decision = rules->decide(request.method, request.headers);
    if (decision.preflight) return rules->preflight_response(decision);
    http::apply(decision.headers, extra_fields);
    return std::nullopt;
  };
}

// CORS sees a request before the other middlewares, as in Node.
std::shared_ptr<transport::middleware_list> middlewares(const options& settings) {
  auto list = std::make_shared<transport::middleware_list>();
  if (settings.cors) list->add(cors_middleware(*settings.cors));
  for (const auto& middleware : settings.engine_middlewares) list->add(middleware);
  return list;
}

/// Loads the files of the browser client. Without `client_dir` there are none, and requests for
/// them get 404.
std::shared_ptr<http::static_files> client_files(const options& settings, std::string_view path) {
  auto files = std::make_shared<http::static_files>();
  if (settings.cors) files->allow(*settings.cors);
  if (settings.client_dir.empty()) return files;
  const auto file_count = files->add_directory(settings.client_dir, path);
  if (file_count) return files;
  throw std::invalid_argument("option client_dir: " + settings.client_dir + ": " +
                              file_count.error().message());
}

void set_buffer_limits(const options& settings, http::server_options& http_options) {
  http_options.buffers_hard_bytes = settings.buffer_bytes_max;
  http_options.buffers_soft_bytes = settings.buffer_bytes_max / 2;
  if (settings.buffer_bytes_max != 0) return;
  // The default leaves room for what the other options allow a single client.
  const std::size_t client_bytes_max =
      std::max(fitted_to_memory(settings.send_cap_bytes, limits::send_cap_bytes, 8),
               settings.max_http_buffer_size);
  http_options.buffers_hard_bytes = std::max(
      std::min(usable_memory_bytes() / 4, limits::buffers_hard_bytes), 2 * client_bytes_max);
  http_options.buffers_soft_bytes = std::max(
      std::min(http_options.buffers_hard_bytes / 2, limits::buffers_soft_bytes), client_bytes_max);
}

// docs/reference/fairness.md lists which part of the memory each bound gets.
void set_memory_limits(const options& settings, part_options& parts) {
  constexpr std::size_t work_bytes_min = 16U << 20U;
  set_buffer_limits(settings, parts.http);
  detail::socketio_options& sockets = parts.sockets;
  sockets.work_bytes_max = std::max(
      {parts.http.buffers_hard_bytes / 2, 4 * settings.max_http_buffer_size, work_bytes_min});
  parts.lanes.lane_inbox_bytes_max =
      fitted_to_memory(settings.lane_inbox_bytes_max, limits::lane_inbox_bytes_max, 8);
  sockets.unfinished_bytes_max = std::min(sockets.unfinished_bytes_max, usable_memory_bytes() / 4);
  if (auto& recovery = sockets.connection_state_recovery) {
    recovery->bytes_max =
        fitted_to_memory(recovery->bytes_max, connection_state_recovery_options().bytes_max, 16);
  }
}

redis::bridge_settings redis_settings_of(const options& settings) {
  if (settings.redis.empty()) return {};
  auto url = *redis::read_url(settings.redis);
  if (!settings.redis_ca_file.empty()) url.files.authorities = settings.redis_ca_file;
  if (!url.ignored.empty()) {
    settings.log.warn("redis: these parameters of the URL have no effect: {}",
                      fmt::join(url.ignored, ", "));
  }
  try {
    auto tls = redis::make_tls_context(url);
    return {std::move(url), std::move(tls), settings.redis_namespace_as_socket_id,
            settings.redis_old_emitters};
  } catch (const std::invalid_argument& exception) {
    refuse_option(std::string("redis: ") + exception.what());
  }
}

}  // namespace

void refuse_option(const std::string& problem) {
  throw std::invalid_argument("option " + problem);
}

void refuse_on_lane(const char* call, const char* advice) {
  if (lane::current() == nullptr && !detail::blocking_pool::runs_here()) return;
  throw std::logic_error(fmt::format(
      "gossamer: {} was called in a handler, an actor or io.blocking, and would wait for "
      "itself: {}",
      call, advice));
}

// `copy_shared_options` sets the options that a part has under the same name. The other options are
// converted here.
part_options::part_options(const options& settings) {
  copy_shared_options(settings, *this);
  set_memory_limits(settings, *this);
  http.proxies = gossamer::http::trusted_proxies(settings.trusted_proxies);
  if (settings.connections_per_address_max != 0 || settings.handshakes_per_second_max != 0) {
    engine.addresses = http.addresses =
        std::make_shared<gossamer::http::address_limits>(gossamer::http::address_limits::settings{
            settings.connections_per_address_max, settings.handshakes_per_second_max,
            kernel_random().next()});
  }
  if (settings.cors) engine.trusted_pages.emplace(*settings.cors);
  if (settings.polled) lanes.drive = lane_drive::polled;
  // A socket of Engine.IO revision 3 has the id of its session. If `generate_id` has made that id,
  // it does not tell the socket's lane.
  sockets.ids_name_lanes = !(settings.allow_eio3 && settings.generate_id);
  const auto offers = [&](std::string_view name) {
    return std::find(settings.transports.begin(), settings.transports.end(), name) !=
           settings.transports.end();
  };
  engine.transports = {offers("polling"), offers("websocket")};
  if (!settings.on_connection_error) return;
  engine.connection_error = [handler = settings.on_connection_error.get()](const auto& refusal) {
    handler({refusal.refusal.code, refusal.refusal.message, refusal.refusal.context, refusal.sid,
             refusal.request});
  };
}

server::parts::parts(std::unique_ptr<detail::runtime_side> side, options server_settings)
    : settings(std::move(server_settings)),
      redis_settings(redis_settings_of(settings)),
      runtime(std::move(side)),
      cluster(std::make_shared<detail::cluster_side>(
          runtime->lanes(),
          [calls = delayed, &lanes = runtime->lanes()](std::function<void()> action) {
            const detail::foreign_scope on_the_first_lane;
            (void)calls->add(lanes, milliseconds(0), std::move(action));
          },
          detail::make_remote_actors(runtime->system(), runtime->lanes()))),
      core(runtime->lanes(), settings_of_parts.sockets, settings.log),
      dispatcher(routes, core.table().work),
      http_server(std::in_place, runtime->lanes(), dispatcher, settings_of_parts.http),
      ops_http(std::in_place, runtime->lanes(), ops_routes,
               http::server_options{.connections_max = 64,
                                    .skips_proxy_header = settings.proxy_protocol,
                                    .on_service_lane = true,
                                    .log = settings.log}),
      metrics(std::make_shared<ops::metrics>(ops_sources())),
      wake_fd(::eventfd(0, EFD_CLOEXEC)) {
  core.table().on_gap = [reporter = gaps](const gap& event_gap, auto lanes) {
    reporter->report(event_gap, lanes);
  };
  core.table().on_missed_removals = [this] { end_all_sessions(); };
  core.table().has_untold_gaps = [reporter = gaps] { return reporter->has_untold(); };
  core.table().has_gap_handler = cluster->has_gap_handler;
  if (settings.cluster.on_gap != "auto")
    core.table().reconnects_at_gaps = settings.cluster.on_gap == "reconnect";
  core.table().own_count = [this] {
    return ready.is_stopping() ? 0 : port_share.count_clients().local_clients;
  };
  assignment.serve(routes);
  if (!settings.cluster.listen.empty()) {
    enter_cluster();
  } else if (!settings.redis.empty()) {
    core.enter_cluster(with_redis(nullptr));
  }
  ops::add_routes(ops_routes, "", metrics);
  if (settings.public_probes) ops::add_public_probes(routes, metrics);
  core.started();
  cluster->actors().add_rooms(core.table().actors);
  (void)core.table().of("/");
  auto options = settings_of_parts.engine;
  options.middlewares = middlewares(settings);
  for (const auto& middleware : settings.engine_middlewares) mounted_middlewares->add(middleware);
  if (cluster->adapter() != nullptr) {
    options.connection_error = [this, handler = options.connection_error](const auto& refusal) {
      if (refusal.refusal.code == 1) cluster->unknown_session(refusal.sid, settings.log);
      if (handler) handler(refusal);
    };
  }
  add_engine(options, core.sessions());
  // The services start last, because only a stop ends them, and no stop follows if the constructor
  // throws.
  cluster->serve_actors(runtime->system(), runtime->lanes(), settings.cluster.handover_time);
  registry.watch_clocks();
  traces = std::make_shared<tracing::trace_service>(
      core.table(), [this] { return cluster->own_name(); }, settings.allow_eio3);
  traces->start();
  if (settings.store != nullptr)
    registry.open_store(settings, *metrics, [this] { detail::wake(wake_fd); });
}

// Returns what the commands of the control socket, such as `gossamer trace`, may ask this server.
control::inventory server::parts::inventory() {
  auto commands = control::inventory_of(core.table(), runtime->lanes().size());
  commands.trace = [this](const tracing::trace_filter& filter) { return traces->poll(filter); };
  commands.actors = std::bind_front(&detail::actor_survey::ask, &survey);
  commands.application = &application;
  return commands;
}

void server::parts::open_single_control() {
  static std::atomic<int> count{0};
  if (single_control || !settings.cluster.listen.empty() || settings.cluster.control_dir.empty())
    return;
  single_control.emplace(runtime->lanes(), [commands = inventory()] {
    return std::vector<control::control_socket::server>{{commands, nullptr}};
  });
  single_control->listen(settings.cluster.control_dir, fmt::format("{}@{}", ::getpid(), ++count),
                         /*is_replacement=*/false);
}

void server::parts::begin_serving() {
  open_single_control();
  ready.mark_serving();
  notifier.start();
}

// The reporter tells of lost messages in delayed calls. These may use the engines, because delayed
// calls end before the engines do.
std::shared_ptr<detail::gap_reporter> server::parts::make_gap_reporter() {
  return std::make_shared<detail::gap_reporter>(
      settings.log,
      [calls = delayed, &lanes = runtime->lanes()](milliseconds delay,
                                                   std::function<void()> action) {
        const detail::foreign_scope on_the_first_lane;
        (void)calls->add(lanes, delay, std::move(action));
      },
      [this](const gap& event_gap, std::uint64_t lanes) {
        cluster->notify(event_gap);
        if (!core.table().gaps_end_sessions() || !ready.serves()) return;
        for (const auto& engine : engines) engine->reconnect(lanes);
      });
}

// Makes all clients pass the middleware again. Each lane revokes its sessions before it begins to
// close them.
void server::parts::end_all_sessions() {
  for (std::size_t i = 0; core.table().recovering != nullptr && i < runtime->lanes().size(); ++i) {
    (void)runtime->lanes().at(i).post([sessions = core.table().recovering](lane& current_lane) {
      sessions->revoke_all(current_lane.index());
    });
  }
  const detail::foreign_scope on_the_first_lane;
  (void)delayed->add(runtime->lanes(), milliseconds(0), [this] {
    for (const auto& engine : engines) engine->reconnect(~std::uint64_t{0});
  });
}

void server::parts::enter_cluster() {
  const auto& options = settings.cluster;
  const detail::network_choice network{runtime->make_carrier(), runtime->make_network};
  if (const auto problem = detail::contradiction_in(options)) refuse_option(*problem);
  if (!network.make_carrier && !network.make_network) {
    refuse_option(
        "cluster: the actor system was not prepared for it; call gossamer::configure with "
        "system_options::cluster");
  }
  core.table().scope = options.scope.empty() ? settings.path : options.scope;
  cluster->enter(runtime->lanes(), options, core.table().scope, network);
  auto commands = inventory();
  rebalancing.serve(core.table(), commands);
  survey.serve(core.table());
  cluster->set_inventory(commands);
  core.enter_cluster(with_redis(cluster->adapter()), cluster->services());
  forwarder = std::make_shared<forwarding::session_forwarder>(
      runtime->lanes(), cluster->sessions(),
      forwarding::forward_limits{settings.cluster.forward_requests_max,
                                 fitted_to_memory(settings.cluster.forward_bytes_max,
                                                  cluster_options().forward_bytes_max, 8)},
      [calls = delayed, &lanes = runtime->lanes()](milliseconds delay,
                                                   std::function<void()> action) {
        (void)calls->add(lanes, delay, std::move(action));
      });
}

std::shared_ptr<cluster::adapter> server::parts::with_redis(
    std::shared_ptr<cluster::adapter> nodes) {
  if (settings.redis.empty()) return nodes;
  const auto& options = settings.cluster;
  if (nodes != nullptr && options.secret.empty() && options.secret_file.empty()) {
    refuse_option(
        "redis: the nodes of a cluster need cluster.secret or cluster.secret_file for it");
  }
  bridge =
      std::make_shared<redis::bridged_adapter>(runtime->lanes(), std::move(nodes), redis_settings);
  return bridge;
}

// The cluster's node has started before this call, so the names of its keys are known.
void server::parts::connect_redis() {
  if (bridge == nullptr) return;
  const auto keys = [nodes = cluster] {
    const auto view = nodes->view();
    std::vector<std::string> names;
    std::istringstream input(view == nullptr ? "" : view->key_names);
    for (std::string name; input >> name;) names.push_back(name);
    return names;
  };
  bridge->open([&] {
    kernel_random random;
    return std::make_shared<redis::writer>(redis::key_or_default(settings.redis_key),
                                           *redis::format_named(settings.redis_parser), keys,
                                           random);
  });
}

server::parts::~parts() {
  if (forwarder != nullptr) forwarder->close();
  ::close(wake_fd);
}

void server::parts::add_engine(transport::engine_options options, session_acceptor& acceptor) {
  options.nodes = forwarder;
  engines.push_back(transport::engine::make(*http_server, acceptor, std::move(options)));
  if (forwarder != nullptr) forwarder->add(engines.back());
  std::shared_ptr<http::static_files> files;
  if (engines.size() == 1 && settings.serve_client) {
    files = client_files(settings, engines.back()->path());
  }
  dispatcher.add(engines.back(), std::move(files));
}

// The returned functions may use the parts freely: only request handlers call them, and `end` comes
// after the last connection.
ops::sources server::parts::ops_sources() {
  return {runtime->lanes(),
          core.table(),
          [this] { return http_server->stats(); },
          [this] { return engine_stats(); },
          [this] { return ready.is_draining(); },
          [this] { return ready.not_ready(); },
          [this] { return cluster->view(); },
          [this] {
            return forwarder == nullptr ? forwarding::session_forwarder::counts()
                                        : forwarder->sent();
          },
          [this] { return bridge == nullptr ? nullptr : &bridge->counters(); },
          [this] { return gaps->counted(); },
          settings.lane_hangs_after,
          [this] {
            std::map<std::string, ops::entity_counts> counts;
            for (const auto& driver : registry.entity_types()) {
              auto& type_counts =
                  counts[driver->definition().name] = {driver->entities, driver->lost_calls};
              if (driver->copies() == nullptr) continue;
              type_counts.underreplicated_shards = driver->copies()->underreplicated_count;
              type_counts.confined_shards = driver->copies()->confined_count;
              type_counts.emptied_shards = driver->copies()->emptied_count;
            }
            return counts;
          },
          [this] { return registry.clock_skew(); },
          [this] { return survey.own_figures(); }};
}

transport::engine_stats server::parts::engine_stats() const {
  transport::engine_stats sum;
  for (const auto& engine : engines) engine->add_to(sum);
  return sum;
}

std::size_t server::parts::session_count() const {
  return engine_stats().sessions();
}

bool server::parts::is_empty() const {
  return session_count() == 0 && http_server->stats().connections() == 0 &&
         ops_http->stats().connections() == 0;
}

// Destroys this server's objects on a lane that goes on running. It runs on that lane, because only
// a lane may destroy its own objects.
void server::parts::clear_lane(lane& current_lane) {
  delayed->clear_lane(current_lane);
  for (const auto& engine : engines) engine->clear_lane(current_lane);
  http_server->clear_lane(current_lane);
  ops_http->clear_lane(current_lane);
  if (single_control) single_control->clear_lane(current_lane);
  core.clear_lane(current_lane);
}

bool server::parts::end() {
  if (!is_empty() || !blocking.is_idle()) return false;
  gate.shut();
  delayed->clear();
  blocking.clear();
  dispatcher.clear();
  engines.clear();
  mounted_middlewares.reset();
  http_server.reset();
  ops_http.reset();
  single_control.reset();
  core.close();
  cluster->disconnect();
  return true;
}

}  // namespace gossamer
