// Starts and stops the server that runs for the application. It lives as long as the link is open.
#include "gateway/program/npm_child/child.hpp"

#include "gateway/program/npm_child/app_driver.hpp"
#include "gateway/program/npm_child/host_ops.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"
#include "gateway/program/npm_child/worker_group.hpp"
#include "gateway/server/launched.hpp"
#include "gateway/server/listen_address.hpp"
#include "gateway/server/program_server.hpp"
#include "gateway/server/readiness.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/net/node_address.hpp"
#include "runtime/node/node_metadata.hpp"

#include <array>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <poll.h>
#include <stdexcept>
#include <sys/mman.h>
#include <thread>

namespace gossamer::npm_child {
namespace {

constexpr seconds stop_time{1};

/// Overrides the options that are fixed in the child of a Node application.
void adjust(options& settings) {
  if (settings.proxy_protocol)
    throw std::invalid_argument("proxy_protocol: the Node application accepts the connections");
  settings.lanes = 1;
  settings.headers = add_response_headers;
  settings.cookie.reset();
  settings.serve_client = false;
  settings.cleanup_empty_child_namespaces = true;
  settings.child_namespaces_max = 100'000'000;
  settings.drain_delay = settings.drain_time = {};
  settings.cluster.exit_when_unwell = true;
  // A separate scope keeps this server's events from native servers, which could not read them.
  settings.cluster.scope.insert(0, "node:");
}

// A process that only emits has the workers' environment variables, but none of their duties.
void adjust_for_emitter(options& settings) {
  settings.connection_state_recovery.reset();
  settings.redis.clear();
  settings.cluster.members_min = 1;
  settings.cluster.control_dir.clear();
  settings.cluster.state_dir.clear();
}

/// Waits for the first attempt to connect to Redis. The first clients would otherwise miss the
/// events of Redis emitters, and no loss would be reported.
void await_redis(const redis::bridged_adapter& adapter) {
  constexpr seconds wait_max{10};
  const time_point deadline = clock::now() + wait_max;
  while (!adapter.counters().has_tried && clock::now() < deadline)
    std::this_thread::sleep_for(milliseconds(2));
}

void listen_for_operators(server& io, const std::string& address_text) {
  auto address = detail::read_address(address_text);
  if (!address) return;
  if (address->host == "localhost") address->host = "127.0.0.1";
  if (address->port != 0) address->port = first_free_port(address->host, address->port);
  if (const auto bound = io.listen_ops({address->host, address->port}); !bound)
    throw std::runtime_error("cannot listen on " + address_text +
                             " for operators: " + bound.error().message());
}

// The wait for a seed's address is long. Meanwhile the application may end, and a liveness probe
// needs an answer. In a shorter wait, a new worker must not make its serving host unready.
void await_cluster(const app_driver& driver, const detail::server_inside& inside,
                   std::optional<worker_group>& group, std::optional<host_ops>& host,
                   duration join_time) {
  const time_point opens_probes_at = clock::now() + join_time + seconds(1);
  inside.ready->await_others([&] {
    if (host && clock::now() >= opens_probes_at)
      host->start([&driver] { return driver.obstacle(); });
    pollfd link{link_fd, POLLRDHUP, 0};
    if (clock::now() < opens_probes_at || ::poll(&link, 1, 0) != 1) return;
    if (group) group->withdraw();
    std::quick_exit(EXIT_SUCCESS);
  });
}

// The lane may be paused or stuck, so the main thread watches the link by itself.
void run_until_link_closes(app_driver& driver, const detail::server_inside& inside,
                           std::optional<worker_group>& group, std::optional<host_ops>& host,
                           const logger& log) {
  constexpr int repair_interval_ms = 250;
  std::array<pollfd, 2> watched{{{link_fd, POLLRDHUP, 0}, {driver.retired_fd(), POLLIN, 0}}};
  auto& [link, retired] = watched;
  while (::poll(watched.data(), watched.size(), group ? repair_interval_ms : -1) < 0 ||
         link.revents == 0) {
    if (std::exchange(retired.revents, 0) != 0) {
      retired.fd = -1;
      if (host) host->withdraw();
      inside.retire(stop_time);
      driver.confirm_retirement();
    }
    if (group) group->repair(log);
  }
}

}  // namespace

std::optional<child_arguments> take_arguments(std::vector<std::string>& words) {
  if (words.empty() || words.front() != "bridge") return std::nullopt;
  constexpr std::size_t argument_count = 9;
  if (words.size() < 2 || ::fcntl(link_fd, F_SETFD, FD_CLOEXEC) != 0 ||
      ::fcntl(upgrades_fd, F_SETFD, FD_CLOEXEC) != 0)
    throw std::invalid_argument("only the npm package socket.io-gossamer starts `gossamer bridge`");
  if (words[1] != link_version || words.size() < argument_count)
    throw std::invalid_argument(
        "this program and the package socket.io-gossamer are of different releases");
  // Process managers signal all processes of an application. The child ignores these signals,
  // because the application must be able to end first.
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGUSR2, SIGPIPE})
    (void)std::signal(signal, SIG_IGN);
  child_arguments arguments{words[2], words[3], words[4], words[5], words[6], words[7]};
  const std::string& role = words[8];
  arguments.only_emits = role == "emit";
  arguments.has_default_parser = role.starts_with("serve-json");
  arguments.has_affinity = role.ends_with("+keys");
  void* const memory =
      ::mmap(nullptr, sizeof(link_board), PROT_READ | PROT_WRITE, MAP_SHARED, board_fd, 0);
  if (memory == MAP_FAILED)
    throw std::invalid_argument("cannot map the application's memory: " + last_error().message());
  ::close(board_fd);
  arguments.board = static_cast<link_board*>(memory);
  words.erase(words.begin(), words.begin() + argument_count);
  return arguments;
}

void serve(const child_arguments& arguments, options settings, const std::string& ops_listen) {
  constexpr seconds silence_min{45};
  constexpr seconds rest_time_max{5};
  detail::raise_fd_limit(settings.log);
  adjust(settings);
  if (arguments.only_emits) adjust_for_emitter(settings);
  const auto parts = std::make_shared<event_parts>();
  settings.parser = opaque_parser(
      {arguments.has_default_parser, settings.connection_state_recovery.has_value(), parts});
  std::optional<worker_group> group;
  if (!arguments.folder.empty()) {
    group.emplace(arguments.folder, arguments.application, arguments.description)
        .configure(settings.cluster, arguments.only_emits);
  }
  detail::program_server io(settings);
  if (!arguments.only_emits) listen_for_operators(io, ops_listen);
  auto inside = io.inside();
  inside.entered.unlock();
  std::optional<host_ops> host;
  if (!arguments.only_emits && !arguments.host_ops_listen.empty())
    host.emplace(*inside.lanes, arguments.host_ops_listen, *inside.metrics);
  // Nothing throws from here on, because the lane uses the driver until the process ends.
  app_driver driver(io, inside, arguments, *parts,
                    std::max(silence_min, std::chrono::ceil<seconds>(settings.ping_interval +
                                                                     settings.ping_timeout)));
  inside.open();
  if (arguments.only_emits) {
    inside.cluster->mark_as_emitter();
  } else {
    inside.cluster->mark_server(node::server_metadata(arguments.folder, arguments.server));
  }
  inside.cluster->let_counts_wait();
  if (!io.cluster().join()) std::quick_exit(EXIT_FAILURE);  // The log has the reason.
  try {
    if (group) group->announce(io.cluster().self().address);
  } catch (const std::runtime_error& error) {
    settings.log.error("{}", error.what());
    std::quick_exit(EXIT_FAILURE);
  }
  await_cluster(driver, inside, group, host, settings.cluster.join_time);
  if (inside.redis_adapter != nullptr) await_redis(*inside.redis_adapter);
  inside.ready->mark_serving();
  if (host) host->start([&driver] { return driver.obstacle(); });
  const auto last_message = driver.start(group && group->is_first());
  run_until_link_closes(driver, inside, group, host, settings.log);
  if (host) host->withdraw();
  last_message.wait_for(rest_time_max);
  if (group) group->withdraw();
  const stop_report report = io.stop({stop_time});
  const bool has_lane_ended = report.handlers.empty();
  if (has_lane_ended && !driver.await_piped_output())
    settings.log.warn("a worker is blocked, so its HTTPS clients have timed out");
  settings.log.info("stopped clean={}", report.clean);
  std::quick_exit(EXIT_SUCCESS);
}

}  // namespace gossamer::npm_child
