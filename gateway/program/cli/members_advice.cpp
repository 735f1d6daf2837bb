// Counts the hosts among the seeds, and derives the minimum of members from them.
#include "gateway/program/cli/members_advice.hpp"

#include "runtime/discovery/seed_source.hpp"

#include <algorithm>
#include <map>
#include <set>

namespace gossamer::cli {
namespace {

using ports_by_host = std::map<std::string, std::set<std::uint16_t>>;

/// Groups the seeds' ports by host. The result is empty if a seed, such as a file, can name several
/// hosts.
ports_by_host hosts_in(std::span<const std::string> seeds) {
  ports_by_host hosts;
  for (const std::string& seed : seeds) {
    const auto source = discovery::parse_seed_source(seed);
    if (!source) return {};
    const auto* const name = std::get_if<discovery::dns_name>(&source->location);
    if (const auto* const endpoint = std::get_if<membership::address>(&source->location)) {
      hosts[membership::address{endpoint->ip}.text()].insert(endpoint->port);
    } else if (name != nullptr && !name->is_service) {
      hosts[name->text].insert(name->port);
    } else {
      return {};
    }
  }
  return hosts;
}

}  // namespace

members_advice advise_members(std::span<const std::string> seeds, std::size_t node_count) {
  members_advice advice{.host_count = node_count, .survivor_count = node_count - 1};
  if (const auto hosts = hosts_in(seeds); hosts.size() > 1 && hosts.size() < node_count) {
    std::size_t largest_count = (node_count + hosts.size() - 1) / hosts.size();
    for (const auto& [host, ports] : hosts) largest_count = std::max(largest_count, ports.size());
    advice.host_count = hosts.size();
    advice.survivor_count = node_count - std::min(largest_count, node_count - hosts.size() + 1);
  }
  if (advice.host_count > 2)
    advice.members_min = std::min(node_count / 2 + 1, advice.survivor_count);
  return advice;
}

}  // namespace gossamer::cli
