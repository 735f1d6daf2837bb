// Takes the flags that `gossamer cluster` (the launcher) was not given from the nodes' own
// configuration, and refuses settings that cannot work for several nodes.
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

problem refusal(const effective_settings& node_config, std::string_view option,
                std::string_view reason) {
  return {fmt::format("{} ({}): {}", option, node_config.place_of(option), reason)};
}

/// Returns true if the option is a flag after `--`. The nodes get such a flag themselves, and it
/// wins over the variables that the launcher sets.
bool is_flag_of_nodes(const effective_settings& node_config, std::string_view option) {
  return node_config.place_of(option).starts_with("--");
}

/// Returns true for a Unix path or an address with a port, where only one process can listen.
bool is_fixed(const std::string& text) {
  const auto address = config::read_address(text);
  return address && (address->port != 0 || address->host.starts_with("unix:"));
}

void warn_of_overridden_flags(launch_options& options, const effective_settings& node_config,
                              const flag_test& has_flag) {
  constexpr std::pair<const char*, const char*> pairs[] = {{"--name", "cluster_name"},
                                                           {"--cluster-host", "cluster_listen"},
                                                           {"--cluster-port", "cluster_listen"},
                                                           {"--ops-host", "ops_listen"},
                                                           {"--ops-port", "ops_listen"},
                                                           {"--secret-file", "cluster_secret_file"},
                                                           {"--control-dir", "cluster_control_dir"},
                                                           {"--drain-time", "drain_time"}};
  for (const auto& [flag, option] : pairs) {
    if (!has_flag(flag) || !is_flag_of_nodes(node_config, option)) continue;
    options.warnings.push_back(fmt::format("{} has no effect, because {} after -- wins", flag,
                                           node_config.place_of(option)));
  }
}

/// Removes `--cluster-join` from the nodes' arguments, so they take all seeds from the launcher.
void remove_join_flags(std::vector<std::string>& program) {
  constexpr std::string_view flag = "--cluster-join";
  for (auto argument = program.begin(); argument != program.end();) {
    if (*argument == flag && argument + 1 != program.end()) {
      argument = program.erase(argument, argument + 2);
    } else {
      argument =
          argument->starts_with(std::string(flag) + "=") ? program.erase(argument) : argument + 1;
    }
  }
}

/// Refuses the settings that several nodes cannot share.
std::optional<problem> check_for_several(const launch_options& options,
                                         const effective_settings& node_config) {
  if (options.nodes == 1) return std::nullopt;
  for (const auto* option : {"cluster_name", "cluster_listen", "cluster_state_dir", "ops_listen"}) {
    if (!is_flag_of_nodes(node_config, option)) continue;
    if (option == std::string_view("ops_listen") && !is_fixed(node_config.values().ops_listen))
      continue;
    return refusal(node_config, option,
                   "all nodes would have the same: set it in the environment or the file, so that "
                   "each gets its own");
  }
  if (is_fixed(node_config.values().admin_ui_listen))
    return refusal(node_config, "admin_ui_listen",
                   "several nodes cannot open one address: leave it out, and give --ops-host");
  const bool is_replaced = options.node_ports != 0 && !is_flag_of_nodes(node_config, "listen");
  if (!is_replaced && std::ranges::any_of(node_config.values().listen, is_fixed)) {
    return refusal(node_config, "listen",
                   "several nodes cannot open one address: give host and port, which they share");
  }
  const auto advertised =
      net::parse_host_and_port(node_config.values().server.cluster.advertise, 0);
  if (!advertised || advertised->port == 0) return std::nullopt;
  return refusal(node_config, "cluster_advertise",
                 "several nodes cannot have one port: leave it out");
}

std::optional<problem> adopt_ops(launch_options& options, const effective_settings& node_config,
                                 const flag_test& has_flag) {
  if (!node_config.is_given("ops_listen") || is_flag_of_nodes(node_config, "ops_listen"))
    return std::nullopt;
  const auto address = config::read_address(node_config.values().ops_listen);
  const bool has_flags = has_flag("--ops-host") || has_flag("--ops-port");
  options.serves_ops = address || has_flags;
  if (!address) return std::nullopt;
  if (address->host.starts_with("unix:")) {
    if (has_flags) return std::nullopt;
    return refusal(node_config, "ops_listen",
                   "the nodes need ports: give an IP address, or --ops-port");
  }
  if (!has_flag("--ops-host"))
    options.ops_host = address->host == "localhost" ? "127.0.0.1" : address->host;
  if (!has_flag("--ops-port")) options.ops_port = address->port;
  return std::nullopt;
}

void adopt_cluster(launch_options& options, const effective_settings& node_config,
                   const flag_test& has_flag) {
  const auto& cluster = node_config.values().server.cluster;
  if (const auto listen = net::parse_host_and_port(cluster.listen); listen && listen->endpoint) {
    const auto address = config::read_address(listen->endpoint->text());
    if (address && !has_flag("--cluster-host")) options.cluster_host = address->host;
    if (address && !has_flag("--cluster-port")) options.cluster_port = address->port;
  }
  const bool is_flag = is_flag_of_nodes(node_config, "cluster_join");
  options.has_only_seeds_of_nodes = is_flag && options.join.empty();
  if (is_flag) remove_join_flags(options.program);
  options.join.insert(options.join.end(), cluster.join.begin(), cluster.join.end());
  if (!has_flag("--name")) options.name = cluster.name;
  options.keeps_name = has_flag("--name");
  options.has_label = node_config.is_given("cluster_label");
  options.has_join_time = node_config.is_given("cluster_join_time");
  options.has_secret = !cluster.secret.empty() || !cluster.secret_file.empty();
  options.state_dir = cluster.state_dir;
  if (!has_flag("--control-dir")) options.control_dir = cluster.control_dir;
  if (cluster.advertise != "auto") options.advertise = cluster.advertise;
}

}  // namespace

bool concerns_launcher(std::string_view option) {
  return option.starts_with("cluster_") || option.starts_with("drain_") || option == "ops_listen";
}

std::optional<problem> adopt_settings(launch_options& options,
                                      const effective_settings& node_config,
                                      const flag_test& has_flag) {
  const auto& server = node_config.values().server;
  if (auto error = check_for_several(options, node_config)) return error;
  if (auto error = adopt_ops(options, node_config, has_flag)) return error;
  if (!options.secret_file.empty() && !server.cluster.secret.empty()) {
    return refusal(node_config, "cluster_secret", "must not be given together with --secret-file");
  }
  warn_of_overridden_flags(options, node_config, has_flag);
  adopt_cluster(options, node_config, has_flag);
  // With an advertised port, a rolling restart must be in place. Other nodes would look for a
  // replacement at that port, and not at its spare port.
  const auto advertised = net::parse_host_and_port(server.cluster.advertise, 0);
  options.rolls_in_place = options.rolls_in_place || (advertised && advertised->port != 0);
  if (node_config.is_given("cluster_spare_listen")) {
    return refusal(node_config, "cluster_spare_listen", "the launcher sets it: give --spare-port");
  }
  options.has_host = node_config.is_given("host") || has_flag("--host");
  options.removal_notice = node_config.removal_notice();
  if (!options.removal_notice.empty()) options.warnings.push_back(options.removal_notice);
  if (node_config.is_given("port") && !has_flag("--port")) {
    options.port = static_cast<std::uint16_t>(node_config.values().port);
  }
  if (node_config.is_given("drain_time") && !has_flag("--drain-time")) {
    options.drain_time = static_cast<int>(server.drain_time.count());
  }
  const auto& backend = node_config.values().backend;
  const auto needed = server.drain_delay + milliseconds(options.drain_time) +
                      std::max(server.cluster.handover_time, timeouts::handover_max) +
                      timeouts::leave_margin() +
                      (backend.hooks.empty() ? milliseconds(0) : backend.hook_timeout);
  if (!has_flag("--leave-time")) {
    options.leave_time =
        static_cast<int>(std::clamp<std::int64_t>(needed.count(), options.leave_time, INT32_MAX));
  }
  return std::nullopt;
}

}  // namespace gossamer::supervisor
