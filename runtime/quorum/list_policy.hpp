// Decides who should vote. host_votes.hpp makes the cluster agree on the result.
//
// Pure.
#pragma once

#include "runtime/quorum/verdict.hpp"

#include <map>
#include <set>
#include <string>
#include <vector>

namespace gossamer::quorum {

/// A host that this node reaches. Each flag is true if it is true for any node of the host.
struct present_host {
  bool stays = false;
  bool is_seasoned = false;
  bool is_trusted = false;
  bool is_seed = false;
};
using present_hosts = std::map<std::string, present_host>;

/// Returns the next voters, or `voters` if the result would lack a reachable majority. `overdue`
/// has the voters that have been missing for the hold time.
[[nodiscard]] inline std::vector<std::string> wanted_voters(const std::vector<std::string>& voters,
                                                            const present_hosts& hosts,
                                                            const std::set<std::string>& overdue) {
  constexpr std::size_t silent_count_min = 3;
  // New hosts could crash together, and take the majority from the proven ones, if there are any.
  const bool is_young = std::ranges::none_of(voters, [&hosts](const std::string& name) {
    return hosts.contains(name) && hosts.at(name).is_seasoned;
  });
  for (const bool needs_successors : {false, true}) {
    std::set<std::string> wanted(voters.begin(), voters.end());
    for (const auto& [name, host] : hosts) {
      if (!host.stays) wanted.erase(name);
      if (host.stays && (host.is_seasoned || is_young || needs_successors)) wanted.insert(name);
    }
    for (const std::string& name : overdue) {
      if (wanted.size() > silent_count_min) wanted.erase(name);
    }
    voter_list next{{wanted.begin(), wanted.end()}};
    const auto is_present = [&hosts](const std::string& name) { return hosts.contains(name); };
    if (next.share_of(is_present) == share::majority) return std::move(next.voters);
  }
  return voters;
}

}  // namespace gossamer::quorum
