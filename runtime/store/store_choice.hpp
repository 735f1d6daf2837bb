// Decides which database is the cluster's store if its nodes were given different databases.
//
// Pure.
#pragma once

#include <algorithm>
#include <cstdint>
#include <map>
#include <span>
#include <tuple>

namespace gossamer::storage {

/// What a node tells its peers about its store.
struct store_claim {
  std::uint64_t id = 0;     // The store's id, or 0 until the node has reached its database.
  std::uint64_t since = 0;  // When the node reached it, in microseconds since 1970.
  bool is_in_use = false;   // The node has compared stores with its peers, and may have written.
};

template <class Io>
void fields(Io& io, store_claim& claim) {
  io(claim.id, claim.since, claim.is_in_use);
}

/// Returns the id of the store that most nodes use, or in a tie the store that was reached first.
/// So starting nodes never displace a running node. Returns 0 if no node has an id.
[[nodiscard]] inline std::uint64_t chosen_store(std::span<const store_claim> claims) {
  std::map<std::uint64_t, int> user_counts;
  for (const store_claim& claim : claims) user_counts[claim.id] += claim.is_in_use ? 1 : 0;
  const auto best = std::ranges::min_element(claims, {}, [&user_counts](const store_claim& claim) {
    return std::tuple(claim.id == 0, -user_counts[claim.id], claim.since, claim.id);
  });
  return best == claims.end() ? 0 : best->id;
}

}  // namespace gossamer::storage
