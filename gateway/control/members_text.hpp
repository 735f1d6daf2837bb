// Formats the members of a cluster as a table for people, and as JSON for programs.
//
// Pure.
#pragma once

#include "gateway/control/inventory.hpp"
#include "gossamer/cluster.hpp"
#include "runtime/quorum/host_votes.hpp"

#include <chrono>
#include <cstdint>
#include <map>
#include <span>
#include <string>

namespace gossamer::node {
struct member_view;
}

namespace gossamer::control {

/// What a draining worker of a Node application still has.
struct drain_counts {
  std::uint64_t key_count = 0;
  std::uint64_t client_count = 0;
};
using drains_by_id = std::map<std::string, drain_counts>;

/// The votes, and the host of each member that votes, by the member's id.
struct member_hosts {
  quorum::vote_report report{};
  std::map<std::string, std::string> names_by_id{};
};

/// Converts the node's internal view of a member to the public type.
[[nodiscard]] member public_member(const node::member_view& view);

/// Returns
/// `{"self":{...},"members":[{"name":"a","state":"up",...}],"members_min":1,"hosts":{...}}`. The
/// first member must be this node. Without votes, `hosts` is missing.
[[nodiscard]] std::string members_json(std::span<const member> members,
                                       const drains_by_id& drains = {},
                                       const member_hosts& hosts = {}, std::size_t members_min = 1,
                                       const usages_by_id& usages = {});

/// Returns a line of headings, and then one line for each member. While a worker drains, the table
/// also has the columns KEYS and CLIENTS. With `votes_lines`, it has those and the column HOST.
/// Usages add MEMORY and RESTARTS.
[[nodiscard]] std::string members_table(std::span<const member> members,
                                        std::chrono::system_clock::time_point now,
                                        const drains_by_id& drains = {},
                                        const member_hosts& hosts = {},
                                        const usages_by_id& usages = {});

}  // namespace gossamer::control
