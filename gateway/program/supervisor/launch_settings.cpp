#include "gateway/program/supervisor/launch_settings.hpp"

#include "runtime/base/timeouts.hpp"
#include "runtime/net/node_address.hpp"

#include <algorithm>
#include <fmt/format.h>

namespace gossamer::supervisor {
namespace {

using config::effective_settings;
using config::problem;
using flag_test = std::function<bool(const std::string&)>;

problem refusal(const effective_settings& nodes, std::string_view option, std::string_view why) {
  return {fmt::format("{} ({}): {}", option, nodes.place_of(option), why)};
}

/// The nodes get such a flag themselves, and it wins over what the launcher sets.
bool is_flag_of_nodes(const effective_settings& nodes, std::string_view option) {
  return nodes.place_of(option).starts_with("--");
}

/// Only one process can listen there.
bool is_fixed(const std::string& address) {
  const auto at = config::read_address(address);
  return at && (at->port != 0 || at->host.starts_with("unix:"));
}

void warn_of_overridden_flags(launch_options& how, const effective_settings& nodes,
                              const flag_test& has) {
  constexpr std::pair<const char*, const char*> pairs[] = {{"--name", "cluster_name"},
                                                           {"--cluster-host", "cluster_listen"},
                                                           {"--cluster-port", "cluster_listen"},
                                                           {"--ops-host", "ops_listen"},
                                                           {"--ops-port", "ops_listen"},
                                                           {"--secret-file", "cluster_secret_file"},
                                                           {"--control-dir", "cluster_control_dir"},
                                                           {"--drain-time", "drain_time"}};
  for (const auto& [flag, option] : pairs) {
    if (!has(flag) || !is_flag_of_nodes(nodes, option)) continue;
    how.warnings.push_back(
        fmt::format("{} has no effect, because {} after -- wins", flag, nodes.place_of(option)));
  }
}

/// The nodes then take all their seeds from the launcher.
void remove_join_flags(std::vector<std::string>& program) {
  constexpr std::string_view flag = "--cluster-join";
  for (auto at = program.begin(); at != program.end();) {
    if (*at == flag && at + 1 != program.end()) {
      at = program.erase(at, at + 2);
    } else {
      at = at->starts_with(std::string(flag) + "=") ? program.erase(at) : at + 1;
    }
  }
}

std::optional<problem> check_for_several(const launch_options& how,
                                         const effective_settings& nodes) {
  if (how.nodes == 1) return std::nullopt;
  for (const auto* option : {"cluster_name", "cluster_listen", "cluster_state_dir", "ops_listen"}) {
    if (!is_flag_of_nodes(nodes, option)) continue;
    if (option == std::string_view("ops_listen") && !is_fixed(nodes.values().ops_listen)) continue;
    return refusal(nodes, option,
                   "all nodes would have the same: set it in the environment or the file, so that "
                   "each gets its own");
  }
  if (is_fixed(nodes.values().admin_ui_listen))
    return refusal(nodes, "admin_ui_listen",
                   "several nodes cannot open one address: leave it out, and give --ops-host");
  const bool is_replaced = how.node_ports != 0 && !is_flag_of_nodes(nodes, "listen");
  if (!is_replaced && std::ranges::any_of(nodes.values().listen, is_fixed)) {
    return refusal(nodes, "listen",
                   "several nodes cannot open one address: give host and port, which they share");
  }
  const auto told = net::parse_host_and_port(nodes.values().server.cluster.advertise, 0);
  if (!told || told->port == 0) return std::nullopt;
  return refusal(nodes, "cluster_advertise", "several nodes cannot have one port: leave it out");
}

std::optional<problem> adopt_ops(launch_options& how, const effective_settings& nodes,
                                 const flag_test& has) {
  if (!nodes.is_given("ops_listen") || is_flag_of_nodes(nodes, "ops_listen")) return std::nullopt;
  const auto at = config::read_address(nodes.values().ops_listen);
  const bool has_flags = has("--ops-host") || has("--ops-port");
  how.serves_ops = at || has_flags;
  if (!at) return std::nullopt;
  if (at->host.starts_with("unix:")) {
    if (has_flags) return std::nullopt;
    return refusal(nodes, "ops_listen", "the nodes need ports: give an IP address, or --ops-port");
  }
  if (!has("--ops-host")) how.ops_host = at->host == "localhost" ? "127.0.0.1" : at->host;
  if (!has("--ops-port")) how.ops_port = at->port;
  return std::nullopt;
}

void adopt_cluster(launch_options& how, const effective_settings& nodes, const flag_test& has) {
  const auto& cluster = nodes.values().server.cluster;
  if (const auto listen = net::parse_host_and_port(cluster.listen); listen && listen->endpoint) {
    const auto at = config::read_address(listen->endpoint->text());
    if (at && !has("--cluster-host")) how.cluster_host = at->host;
    if (at && !has("--cluster-port")) how.cluster_port = at->port;
  }
  const bool is_flag = is_flag_of_nodes(nodes, "cluster_join");
  how.has_only_seeds_of_nodes = is_flag && how.join.empty();
  if (is_flag) remove_join_flags(how.program);
  how.join.insert(how.join.end(), cluster.join.begin(), cluster.join.end());
  if (!has("--name")) how.name = cluster.name;
  how.keeps_name = has("--name");
  how.has_label = nodes.is_given("cluster_label");
  how.has_join_time = nodes.is_given("cluster_join_time");
  how.has_secret = !cluster.secret.empty() || !cluster.secret_file.empty();
  how.state_dir = cluster.state_dir;
  if (!has("--control-dir")) how.control_dir = cluster.control_dir;
  if (cluster.advertise != "auto") how.advertise = cluster.advertise;
}

}  // namespace

bool concerns_launcher(std::string_view option) {
  return option.starts_with("cluster_") || option.starts_with("drain_") || option == "ops_listen";
}

std::optional<problem> adopt_settings(launch_options& how, const effective_settings& nodes,
                                      const flag_test& has_flag) {
  const auto& server = nodes.values().server;
  if (auto wrong = check_for_several(how, nodes)) return wrong;
  if (auto wrong = adopt_ops(how, nodes, has_flag)) return wrong;
  if (!how.secret_file.empty() && !server.cluster.secret.empty()) {
    return refusal(nodes, "cluster_secret", "must not be given together with --secret-file");
  }
  warn_of_overridden_flags(how, nodes, has_flag);
  adopt_cluster(how, nodes, has_flag);
  // Other nodes would look for a replacement at the advertised port.
  const auto told = net::parse_host_and_port(server.cluster.advertise, 0);
  how.rolls_in_place = how.rolls_in_place || (told && told->port != 0);
  if (nodes.is_given("cluster_spare_listen")) {
    return refusal(nodes, "cluster_spare_listen", "the launcher sets it: give --spare-port");
  }
  if (nodes.is_given("host") && !has_flag("--host")) how.host = nodes.values().host;
  if (nodes.is_given("port") && !has_flag("--port")) {
    how.port = static_cast<std::uint16_t>(nodes.values().port);
  }
  if (nodes.is_given("drain_time") && !has_flag("--drain-time")) {
    how.drain_time = static_cast<int>(server.drain_time.count());
  }
  const auto& backend = nodes.values().backend;
  const auto needed = server.drain_delay + milliseconds(how.drain_time) +
                      std::max(server.cluster.handover_time, timeouts::handover_max) +
                      timeouts::leave_margin() +
                      (backend.hooks.empty() ? milliseconds(0) : backend.hook_timeout);
  if (!has_flag("--leave-time")) {
    how.leave_time =
        static_cast<int>(std::clamp<std::int64_t>(needed.count(), how.leave_time, INT32_MAX));
  }
  return std::nullopt;
}

}  // namespace gossamer::supervisor
