#include "runtime/net/address_choice.hpp"

#include "runtime/base/ip_range.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <set>

namespace gossamer::net {

using membership::address;

namespace {

constexpr std::size_t interface_name_bytes_max = 15;  // This is Linux's limit.

/// An address without a prefix length is no range here, because it is advertised as it is.
std::optional<ip_range> range_in(std::string_view text) {
  return !text.contains('/') ? std::nullopt : ip_range::parse(text);
}

/// Keeps the candidates at which other machines may reach a socket that is bound to `bound`, and
/// gives them its port. IPv4 comes first.
std::vector<address> reachable(const address& bound, std::vector<address> candidates) {
  std::erase_if(candidates, [&](const address& candidate) {
    if (kind_of(bound) != address_kind::unspecified) return candidate.ip != bound.ip;
    return kind_of(candidate) != address_kind::host || (bound.is_v4() && !candidate.is_v4());
  });
  for (address& candidate : candidates) candidate.port = bound.port;
  std::stable_partition(candidates.begin(), candidates.end(),
                        [](const address& candidate) { return candidate.is_v4(); });
  return candidates;
}

checked<address> on_interface(const address& bound, std::string_view option,
                              const machine_addresses& machine) {
  const auto range = range_in(option);
  std::vector<address> matches;
  std::set<std::string_view> names;
  for (const auto& [name, ip] : machine.interfaces) {
    names.insert(name);
    if (range ? range->has(ip.ip) : name == option) matches.push_back(ip);
  }
  matches = reachable(bound, std::move(matches));
  if (!matches.empty()) return matches.front();
  return setup_error{fmt::format(
      "cluster_advertise: \"{}\" must be an interface or a range with an address of this machine "
      "that cluster_listen covers; the interfaces are {}",
      option, fmt::join(names, ", "))};
}

}  // namespace

bool is_address_selector(std::string_view option) {
  if (range_in(option)) return true;
  const auto parsed = parse_host_and_port(option);
  return parsed && !parsed->endpoint && parsed->host == option &&
         option.size() <= interface_name_bytes_max;
}

std::vector<address> suggested_by_seeds(const address& bound, const machine_addresses& machine) {
  const auto is_default = [&](const address& candidate) {
    return std::ranges::contains(machine.on_default_routes, candidate.ip, &address::ip);
  };
  std::vector<address> sources = reachable(bound, machine.toward_seeds);
  std::stable_partition(sources.begin(), sources.end(), is_default);
  if (!sources.empty()) return sources;
  // An earlier worker of this machine is a seed too, so a default address says nothing. Kubernetes
  // puts the addresses of all its services on an interface that is down.
  sources = machine.among_seeds;
  std::erase_if(sources, [&](const address& seed) {
    return is_default(seed) ||
           !std::ranges::contains(machine.interfaces, seed, &machine_addresses::assignment::ip);
  });
  return reachable(bound, std::move(sources));
}

checked<address> advertised(const address& bound, std::string_view option,
                            const machine_addresses& machine) {
  if (!is_address_selector(option)) {
    const auto parsed = parse_host_and_port(option, bound.port);
    const auto kind =
        parsed && parsed->endpoint ? kind_of(*parsed->endpoint) : address_kind::unspecified;
    if (kind != address_kind::unspecified && kind != address_kind::group && parsed->port != 0) {
      return *parsed->endpoint;
    }
    return setup_error{fmt::format(
        "cluster_advertise: \"{}\" must be auto, an interface, a range, or the IP address at which "
        "other nodes reach this one, with or without a port, as 10.0.0.1 or [fd00::1]:7946",
        option)};
  }
  if (option != "auto") return on_interface(bound, option, machine);
  if (kind_of(bound) != address_kind::unspecified) return bound;
  std::vector<address> candidates = suggested_by_seeds(bound, machine);
  if (candidates.empty()) candidates = reachable(bound, machine.on_default_routes);
  if (!candidates.empty()) return candidates.front();
  return setup_error{
      "this machine has no route to other machines: set cluster_advertise to the interface or the "
      "IP address at which other nodes reach this one"};
}

}  // namespace gossamer::net
