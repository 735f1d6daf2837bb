// Remembers how far each link had come when this node began to leave. The node waits only for the
// confirmation of those messages, because later ones may never stop.
//
// Pure.
#pragma once

#include "runtime/cluster/exchange.hpp"

#include <cstdint>
#include <map>
#include <span>
#include <vector>

namespace gossamer::node {

class final_messages {
 public:
  /// All `members` must be up. `links` must outlive the object.
  final_messages(const cluster::exchange& links, std::span<const node_id> members);

  /// Returns the members that are up, and for which some of the messages are still kept.
  [[nodiscard]] std::vector<node_id> awaited() const;
  /// Returns the members that are up, and have not acknowledged a message whose loss is a gap.
  [[nodiscard]] std::vector<node_id> owed() const;

 private:
  struct link_end {
    std::uint64_t pushed = 0;  // See `outgoing_link::end`.
    std::uint64_t owed = 0;    // See `outgoing_link::owed_end`.
    std::uint64_t inserted_count = 0;

    /// Returns by how much the numbers of these messages have grown since.
    [[nodiscard]] std::uint64_t shift_in(const cluster::outgoing_link& link) const {
      return link.inserted_count() - inserted_count;
    }
  };

  const cluster::exchange& links_;
  std::map<node_id, link_end> ends_;
};

}  // namespace gossamer::node
