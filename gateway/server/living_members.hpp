// Counts the members of a cluster that are alive or only suspected. Pure.
#pragma once

#include "gateway/cluster/cluster_side.hpp"

#include <algorithm>
#include <cstddef>

namespace gossamer::detail {

/// Counts the living members, including this node, whose record fulfils the condition.
template <class Condition>
[[nodiscard]] std::size_t living_members(const node::cluster_view& view, Condition counts) {
  return static_cast<std::size_t>(std::ranges::count_if(view.members, [&](const auto& member) {
    using membership::status;
    return (member.state == status::alive || member.state == status::suspect) &&
           counts(member.record);
  }));
}

}  // namespace gossamer::detail
