// Finds the hosts of a Node application that share no Socket.IO path with this host, so that no
// events pass between the two. A *host* is a group of workers; see worker_group.hpp. One host may
// have several servers, each with its own children.
//
// Pure.
#pragma once

#include "runtime/node/cluster_view.hpp"
#include "runtime/node/node_metadata.hpp"

#include <algorithm>
#include <map>
#include <set>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::npm_child {

class foreign_hosts {
 public:
  /// The servers of a host start one after the other, so a host must be foreign in two checks that
  /// are this far apart.
  static constexpr seconds interval{3};

  /// Returns the name of one member of each foreign host that has not been returned before. This
  /// node is the first of `members`.
  [[nodiscard]] std::vector<std::string> check(std::span<const node::member_view> members) {
    std::map<host_key, host> hosts;
    const host* own_host = nullptr;
    for (const node::member_view& member : members) {
      const auto mark = node::server_mark_of(member.record);
      if (!mark || !member.linked) continue;
      host& entry = hosts[{node::domain_of(member.record).host, mark->group}];
      entry.member_name = member.record.name;
      entry.server_names.insert(mark->name);
      if (&member == &members.front()) own_host = &entry;
    }
    const auto earlier_counts = std::exchange(check_counts_, {});
    std::vector<std::string> names;
    for (const auto& [key, peer] : hosts) {
      if (own_host == nullptr ||
          std::ranges::find_first_of(peer.server_names, own_host->server_names) !=
              peer.server_names.end())
        continue;
      const auto earlier = earlier_counts.find(key);
      check_counts_[key] = earlier == earlier_counts.end() ? 1 : earlier->second + 1;
      if (check_counts_[key] == 2) names.push_back(peer.member_name);
    }
    return names;
  }

 private:
  using host_key = std::pair<std::uint32_t, std::uint32_t>;
  struct host {
    std::string member_name;
    std::set<std::uint32_t> server_names;
  };

  /// How many checks in a row have found each host foreign.
  std::map<host_key, std::size_t> check_counts_;
};

}  // namespace gossamer::npm_child
