// The members of a cluster as a table for people, and as JSON for programs.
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

/// The member as programs see it.
[[nodiscard]] member public_member(const node::member_view& view);

/// `{"self":{...},"members":[{"name":"a","state":"up",...}]}`. The first member is this node.
[[nodiscard]] std::string members_json(std::span<const member> members);

/// One line for each member, with a head.
[[nodiscard]] std::string members_table(std::span<const member> members,
                                        std::chrono::system_clock::time_point now);

}  // namespace gossamer::control
