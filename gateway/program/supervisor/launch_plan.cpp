// Chooses the names, ports and environment of the nodes that `gossamer cluster` starts.
#include "gateway/program/supervisor/launch_plan.hpp"

#include "gateway/http/socket_address.hpp"
#include "runtime/base/unique_fd.hpp"
#include "runtime/lanes/socket_address.hpp"
#include "runtime/membership/record.hpp"

#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

namespace gossamer::supervisor {
namespace {

using config::problem;

std::string address_text(const std::string& host, std::uint16_t port) {
  const bool is_v6 = host.contains(':');
  return (is_v6 ? "[" + host + "]" : host) + ":" + std::to_string(port);
}

/// Tries to bind the port. Returns the errno of a failure, or 0.
int bind_error(const std::string& host, std::uint16_t port, int type) {
  const auto address = http::parse_address(host, port);
  if (!address) return EINVAL;
  const unique_fd fd(::socket(address->family(), type | SOCK_CLOEXEC, 0));
  if (!fd) return errno;
  const int enabled = 1;
  // The node sets SO_REUSEADDR too, because connections of an earlier process may still be closing.
  if (type == SOCK_STREAM) {
    (void)::setsockopt(fd.get(), SOL_SOCKET, SO_REUSEADDR, &enabled, sizeof enabled);
  }
  if (::bind(fd.get(), address->get(), address->size) != 0) return errno;
  return type == SOCK_STREAM && ::listen(fd.get(), 1) != 0 ? errno : 0;
}

}  // namespace

std::vector<std::string> names_of(const launch_options& options) {
  std::vector<std::string> names;
  for (std::size_t i = 1; i <= options.nodes; ++i)
    names.push_back(options.name + std::to_string(i));
  return names;
}

std::string cluster_name_of(const launch_options& options, const node_ports& ports,
                            std::size_t node) {
  auto name = names_of(options)[node];
  if (options.keeps_name || (options.is_local() && options.join.empty())) return name;
  auto host = options.advertise.empty() ? options.cluster_host : options.advertise;
  std::erase_if(host, [](char c) { return c == '[' || c == ']'; });
  const bool has_port = config::read_address(options.advertise).has_value();
  const auto unique =
      name + "@" + (has_port ? options.advertise : address_text(host, ports.cluster[node]));
  // Only a name that the operator has configured can be too long to take the address.
  if (unique.size() > membership::name_bytes_max) return name;
  return (unique + options.name_suffix).substr(0, membership::name_bytes_max);
}

std::string name_suffix_of(const net::machine_addresses& machine,
                           const membership::address& outer) {
  std::string_view outer_interface;
  for (const auto& [name, address] : machine.interfaces) {
    if (address.ip == outer.ip) outer_interface = name;
  }
  std::set<std::string> addresses;
  for (const auto& [name, address] : machine.interfaces) {
    if (name != outer_interface && net::kind_of(address) == net::address_kind::host)
      addresses.insert(address.text());
  }
  if (addresses.empty()) return {};
  const auto hash = std::hash<std::string>()(fmt::format("{}", fmt::join(addresses, ",")));
  return fmt::format("-{:08x}", static_cast<std::uint32_t>(hash));
}

std::string state_dir_of(const launch_options& options, std::size_t node) {
  if (options.state_dir.empty() || node == 0) return options.state_dir;
  return fmt::format("{}/{}", options.state_dir, node + 1);
}

std::vector<variable> environment_of(const launch_options& options, const node_ports& ports,
                                     std::size_t node, const std::string& control_folder) {
  // Every node has all other nodes as seeds, so that the nodes may start in any order.
  auto seeds = options.join;
  const auto own_host = options.is_on_all_addresses() ? "127.0.0.1" : options.cluster_host;
  for (std::size_t i = 0; i < ports.cluster.size(); ++i) {
    if (i != node) seeds.push_back(address_text(own_host, ports.cluster[i]));
  }
  std::vector<variable> variables{
      {"GOSSAMER_CLUSTER_NAME", cluster_name_of(options, ports, node)},
      {"GOSSAMER_CLUSTER_LISTEN", address_text(options.cluster_host, ports.cluster[node])},
      {"GOSSAMER_CLUSTER_JOIN", fmt::format("{}", fmt::join(seeds, ","))},
      {"GOSSAMER_CLUSTER_CONTROL_DIR", control_folder},
      {"GOSSAMER_OPS_LISTEN",
       options.serves_ops ? address_text(options.ops_host, ports.ops[node]) : ""},
      {"GOSSAMER_INTERNAL_MEMORY_SHARES", std::to_string(ports.cluster.size())},
      {"GOSSAMER_DRAIN_TIME", std::to_string(options.drain_time)}};
  if (!options.secret_file.empty())
    variables.push_back({"GOSSAMER_CLUSTER_SECRET_FILE", options.secret_file});
  if (!options.state_dir.empty()) {
    variables.push_back({"GOSSAMER_CLUSTER_STATE_DIR", state_dir_of(options, node)});
    variables.push_back({"GOSSAMER_INTERNAL_HOST_DIR", options.state_dir});
  }
  if (!options.label.empty()) variables.push_back({"GOSSAMER_CLUSTER_LABEL", options.label});
  if (options.node_ports != 0) {
    const auto port = static_cast<std::uint16_t>(options.node_ports + node);
    variables.push_back({"GOSSAMER_LISTEN", address_text(options.host, port)});
  }
  return variables;
}

variable spare_address_of(const launch_options& options, std::size_t process) {
  const auto port =
      static_cast<std::uint16_t>(options.spare_port == 0 ? 0 : options.spare_port + process);
  return {"GOSSAMER_CLUSTER_SPARE_LISTEN", address_text(options.cluster_host, port)};
}

reservations::reservations(const std::string& folder) {
  std::error_code ignored;
  folder_ = std::filesystem::weakly_canonical(std::filesystem::path(folder) / "", ignored) / "";
}

// A reservation is an abstract socket. No cleaner can remove it, and it ends with the process.
bool reservations::take(std::uint16_t number, const std::string& host) {
  const auto name = socket_address::abstract(fmt::format(
      "gossamer-{}/{:x}/{}", ::geteuid(), std::hash<std::string>()(folder_ + host), number));
  unique_fd holder(::socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0));
  if (::bind(holder.get(), name.get(), name.size) != 0) return errno != EADDRINUSE;
  sockets_.push_back(std::move(holder));
  return true;
}

bool reservations::take_notice(const std::string& text) {
  std::error_code ignored;
  return take(0, std::filesystem::current_path(ignored).string() + "\n" + text);
}

config::checked<std::vector<std::uint16_t>> free_ports(const std::string& host, std::uint16_t first,
                                                       std::size_t count, bool is_exact,
                                                       reservations* reserved_ports) {
  std::vector<std::uint16_t> ports;
  for (int port = first; port <= UINT16_MAX && ports.size() < count; ++port) {
    const auto candidate = static_cast<std::uint16_t>(port);
    int error = bind_error(host, candidate, SOCK_STREAM);
    if (error == 0) error = bind_error(host, candidate, SOCK_DGRAM);
    if (error == 0 && reserved_ports != nullptr && !reserved_ports->take(candidate, host))
      error = EADDRINUSE;
    if (error == 0) {
      ports.push_back(candidate);
    } else if (is_exact || error != EADDRINUSE) {
      return problem{fmt::format("{} cannot be used: {}", address_text(host, candidate),
                                 std::strerror(error))};
    }
  }
  if (ports.size() == count) return ports;
  return problem{fmt::format("{}: no {} free ports from {} on", host, count, first)};
}

std::optional<problem> check_secret_file(const std::string& path) {
  struct stat status{};
  if (::stat(path.c_str(), &status) != 0) {
    return problem{fmt::format("secret file {}: {}", path, std::strerror(errno))};
  }
  if ((status.st_mode & (S_IWGRP | S_IRWXO)) == 0) return std::nullopt;
  return problem{fmt::format("secret file {}: others may use it: chmod 600 {}", path, path)};
}

}  // namespace gossamer::supervisor
