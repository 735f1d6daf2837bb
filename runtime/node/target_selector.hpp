// Chooses the members that get a broadcast, a command or a request.
//
// The directory knows which members have published an interest in a room. That is not always
// enough: a join may still be on its way, and a member that is silent or down may have joined
// unheard. A member whose link is idle may count as silent too.
//
// Pure.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/directory/room_directory.hpp"
#include "runtime/membership/swim.hpp"

#include <span>
#include <vector>

namespace gossamer::node {

/// What happens to a message for rooms at the members that have no known receivers there.
enum class room_routing : std::uint8_t {
  filtered,    // They do not get it, unless that costs less; see directory/filter_choice.hpp.
  unfiltered,  // They get it, but their silence fails no emit with acks.
  blind,       // All members count as known receivers. This is for the test kit.
};

class target_selector {
 public:
  /// The three parts of the node must outlive the object. A member is silent when no batch has
  /// come from it for `silent_after`.
  target_selector(const membership::swim& members, const directory::room_directory& rooms,
                  const cluster::exchange& links, room_routing routing, duration silent_after)
      : swim_(members),
        directory_(rooms),
        exchange_(links),
        routing_(routing),
        silent_after_(silent_after) {}

  [[nodiscard]] room_routing routing() const { return routing_; }
  /// Returns all living members except this node.
  [[nodiscard]] std::vector<node_id> others() const;
  /// Returns the members that may have any of these rooms, or all members if `rooms` is empty.
  [[nodiscard]] std::vector<node_id> interested(std::span<const directory::room_key> rooms) const;
  /// Returns the members that the directory expects to have any of these rooms. It may lack joins.
  [[nodiscard]] std::vector<node_id> likely(std::span<const directory::room_key> rooms) const;
  /// With `room_routing::unfiltered`, adds the other living members that may have clients.
  void add_unlikely(std::vector<node_id>& targets) const;
  /// Returns the targets of a request: the `interested` members, and those that may not know of
  /// this node's recent join of these rooms, or with `follows_join` of any room. So if two nodes
  /// each join and then ask, at least one finds the other. Nodes that only emit are never asked.
  [[nodiscard]] std::vector<node_id> to_ask(time_point now,
                                            std::span<const directory::room_key> rooms,
                                            bool follows_join) const;
  /// Adds the members that are silent or down to the targets of a message that must not be lost.
  /// Returns true if a living member is still left out.
  [[nodiscard]] bool add_unheard(time_point now, std::vector<node_id>& targets);

 private:
  const membership::swim& swim_;
  const directory::room_directory& directory_;
  const cluster::exchange& exchange_;
  const room_routing routing_;
  const duration silent_after_;
  std::vector<node_id> silent_;  // The list is cached, because making it visits all peers.
  time_point silent_check_at_ = time_point::min();
};

}  // namespace gossamer::node
