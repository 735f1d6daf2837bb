// Formats the members of a cluster as a table for people, and as JSON for programs.
//
// Pure.
#pragma once

#include "gossamer/cluster.hpp"

#include <chrono>
#include <span>
#include <string>

namespace gossamer::node {
struct member_view;
}

namespace gossamer::control {

/// Converts the node's internal view of a member to the public type.
[[nodiscard]] member public_member(const node::member_view& view);

/// Returns `{"self":{...},"members":[{"name":"a","state":"up",...}]}`. The first member must be
/// this node.
[[nodiscard]] std::string members_json(std::span<const member> members);

/// Returns a line of headings, and then one line for each member.
[[nodiscard]] std::string members_table(std::span<const member> members,
                                        std::chrono::system_clock::time_point now);

}  // namespace gossamer::control
