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

  /// Returns the members of the foreign hosts. This node is the first of `members`.
  [[nodiscard]] static std::set<const node::member_view*> members_of(
      std::span<const node::member_view> members) {
    std::map<host_key, std::set<std::uint32_t>> server_names;
    for (const node::member_view& member : members) {
      if (const auto mark = node::server_mark_of(member.record))
        server_names[key_of(member)].insert(mark->name);
    }
    std::set<const node::member_view*> foreigners;
    if (members.empty() || !node::server_mark_of(members.front().record)) return foreigners;
    const auto& own_names = server_names[key_of(members.front())];
    for (const node::member_view& member : members) {
      if (!node::server_mark_of(member.record)) continue;
      const auto& names = server_names[key_of(member)];
      if (std::ranges::find_first_of(names, own_names) == names.end()) foreigners.insert(&member);
    }
    return foreigners;
  }

  /// Returns the name of one linked member of each foreign host that has not been returned before.
  [[nodiscard]] std::vector<std::string> check(std::span<const node::member_view> members) {
    auto earlier_counts = std::exchange(check_counts_, {});
    std::vector<std::string> names;
    for (const node::member_view* const member : members_of(members)) {
      if (!member->linked) continue;
      const host_key key = key_of(*member);
      const auto [entry, is_new] = check_counts_.try_emplace(key, earlier_counts[key] + 1);
      if (is_new && entry->second == 2) names.push_back(member->record.name);
    }
    return names;
  }

 private:
  using host_key = std::pair<std::uint32_t, std::uint32_t>;
  [[nodiscard]] static host_key key_of(const node::member_view& member) {
    return {node::domain_of(member.record).host,
            node::server_mark_of(member.record).value_or(node::server_mark()).group};
  }

  /// How many checks in a row have found each host foreign.
  std::map<host_key, std::size_t> check_counts_;
};

}  // namespace gossamer::npm_child
