#include "gateway/program/npm_child/child.hpp"

#include "gateway/cluster/cluster_side.hpp"
#include "gateway/program/npm_child/app_driver.hpp"
#include "gateway/program/npm_child/host_ops.hpp"
#include "gateway/program/npm_child/opaque_events.hpp"
#include "gateway/program/npm_child/worker_group.hpp"
#include "gateway/server/launched.hpp"
#include "gateway/server/listen_address.hpp"
#include "gateway/server/readiness.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/net/node_address.hpp"

#include <array>
#include <csignal>
#include <cstdlib>
#include <fcntl.h>
#include <poll.h>
#include <stdexcept>
#include <thread>

namespace gossamer::npm_child {
namespace {

constexpr seconds stop_time{1};

class child_server final : public server {
 public:
  using server::inside;
  using server::server;
};

void adjust(options& how) {
  if (how.proxy_protocol)
    throw std::invalid_argument("proxy_protocol: the Node application accepts the connections");
  how.lanes = 1;
  how.headers = add_response_headers;
  how.cookie.reset();
  how.serve_client = false;
  how.cleanup_empty_child_namespaces = true;
  how.child_namespaces_max = 100'000'000;
  how.drain_delay = how.drain_time = {};
  how.cluster.exit_when_unwell = true;
  how.cluster.scope.insert(0, "node:");  // Other servers could not read its events.
}

// A job has the variables of the workers, but none of their duties.
void adjust_for_emitter(options& settings) {
  settings.connection_state_recovery.reset();
  settings.redis.clear();
  settings.cluster.members_min = 1;
  settings.cluster.control_dir.clear();
  settings.cluster.state_dir.clear();
}

/// The first clients would otherwise miss the events of emitters, without a gap.
void await_redis(const redis::bridged_adapter& adapter) {
  constexpr seconds wait_max{10};
  const time_point deadline = clock::now() + wait_max;
  while (!adapter.counters().has_tried && clock::now() < deadline)
    std::this_thread::sleep_for(milliseconds(2));
}

void listen_for_operators(server& io, const std::string& configured) {
  auto at = detail::read_address(configured);
  if (!at) return;
  if (at->host == "localhost") at->host = "127.0.0.1";
  if (at->port != 0) at->port = first_free_port(at->host, at->port);
  if (const auto bound = io.listen_ops({at->host, at->port}); !bound)
    throw std::runtime_error("cannot listen on " + configured +
                             " for operators: " + bound.error().message());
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

std::optional<child_arguments> take_arguments(std::vector<std::string>& all) {
  if (all.empty() || all.front() != "bridge") return std::nullopt;
  constexpr std::size_t argument_count = 9;
  if (all.size() < 2 || ::fcntl(link_fd, F_SETFD, FD_CLOEXEC) != 0 ||
      ::fcntl(upgrades_fd, F_SETFD, FD_CLOEXEC) != 0)
    throw std::invalid_argument("only the npm package socket.io-gossamer starts `gossamer bridge`");
  if (all[1] != link_version || all.size() < argument_count)
    throw std::invalid_argument(
        "this program and the package socket.io-gossamer are of different releases");
  // Process managers signal all processes of an application, which must be able to end first.
  for (const int signal : {SIGTERM, SIGINT, SIGHUP, SIGUSR2, SIGPIPE})
    (void)std::signal(signal, SIG_IGN);
  child_arguments found{all[2], all[3], all[4],           all[5],
                        all[6], all[7], all[8] == "emit", all[8] == "serve-json"};
  all.erase(all.begin(), all.begin() + argument_count);
  return found;
}

void serve(const child_arguments& given, options how, const std::string& ops_listen) {
  constexpr seconds silence_min{45};
  constexpr seconds rest_time_max{5};
  detail::raise_fd_limit(how.log);
  adjust(how);
  if (given.only_emits) adjust_for_emitter(how);
  const auto parts = std::make_shared<event_parts>();
  how.parser =
      opaque_parser({given.has_default_parser, how.connection_state_recovery.has_value(), parts});
  std::optional<worker_group> group;
  if (!given.folder.empty()) {
    group.emplace(given.folder, given.application, given.description)
        .configure(how.cluster, given.only_emits);
  }
  child_server io(how);
  if (!given.only_emits) listen_for_operators(io, ops_listen);
  auto inside = io.inside();
  inside.entered.unlock();
  std::optional<host_ops> host;
  if (!given.only_emits && !given.host_ops_listen.empty())
    host.emplace(*inside.lanes, given.host_ops_listen, *inside.metrics);
  // Nothing throws from here on, because the lane uses the driver until the process ends.
  app_driver driver(
      io, inside, given, *parts,
      std::max(silence_min, std::chrono::ceil<seconds>(how.ping_interval + how.ping_timeout)));
  inside.open();
  if (given.only_emits) inside.cluster->mark_as_emitter();
  if (!io.cluster().join()) std::quick_exit(EXIT_FAILURE);  // The log has the reason.
  try {
    if (group) group->announce(io.cluster().self().address);
  } catch (const std::runtime_error& failed) {
    how.log.error("{}", failed.what());
    std::quick_exit(EXIT_FAILURE);
  }
  inside.ready->await_others();
  if (inside.redis_adapter != nullptr) await_redis(*inside.redis_adapter);
  inside.ready->mark_serving();
  if (host) host->start([&driver] { return driver.obstacle(); });
  const auto last_message = driver.start(group && group->is_first());
  run_until_link_closes(driver, inside, group, host, how.log);
  if (host) host->withdraw();
  last_message.wait_for(rest_time_max);
  if (group) group->withdraw();
  how.log.info("stopped clean={}", io.stop({stop_time}).clean);
  std::quick_exit(EXIT_SUCCESS);
}

}  // namespace gossamer::npm_child
