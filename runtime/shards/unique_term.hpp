// Chooses a term, or a fence, that no other member chooses.
//
// A store accepts the saves of both sides of a partition if their terms are equal. They would be if
// the sides' timers coincide, or if both count on from a term that is ahead of their clocks. So the
// last bits of a term come from the node's random id. Both sides know the same members, and in the
// order of their ids each member takes the next value that is still free.
//
// Pure.
#pragma once

#include "runtime/cluster/service.hpp"

#include <bitset>
#include <cstdint>
#include <set>

namespace gossamer::shards {

/// Returns this node's first term from `earliest` on.
[[nodiscard]] inline std::uint64_t unique_term(const cluster::roster& roster,
                                               std::uint64_t earliest) {
  constexpr std::uint64_t spacing_us = 1024;
  std::set<node_id> members(roster.absent.begin(), roster.absent.end());
  for (const auto& peer : roster.peers) members.insert(peer.id);
  members.insert(roster.self);
  std::bitset<spacing_us> taken;
  std::uint64_t last_bits = 0;
  for (const node_id& id : members) {
    last_bits = id.low % spacing_us;
    while (taken[last_bits] && !taken.all()) last_bits = (last_bits + 1) % spacing_us;
    if (id == roster.self) break;
    taken.set(last_bits);
  }
  return earliest + (last_bits - earliest) % spacing_us;
}

}  // namespace gossamer::shards
