// Remembers the nodes that were told to let sockets join rooms, and may not yet have published
// their *interest*: that they have members there.
//
// After sending such a message, this node may broadcast to the room at once. The link keeps the
// order, so the sockets have joined when the broadcast arrives, and the broadcast must go there,
// whatever the other node has published so far. An expectation ends after a while. By then the
// other node has published its interest, or its link has broken, and a node without a link counts
// as interested in everything.
//
// Limits: `expectations_max`. Beyond it, the node counts as interested in everything for the same
// time.
#pragma once

#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/directory/key.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <span>
#include <unordered_map>
#include <vector>

namespace gossamer::directory {

class expected_interest {
 public:
  expected_interest(duration lasts, std::size_t expectations_max)
      : lasts_(lasts), max_(expectations_max) {}

  void expect(time_point now, const node_id& peer_id, std::uint64_t room);
  void expire(time_point now);
  /// Drops all expectations for a node that has gone for good.
  void forget(const node_id& peer_id);

  /// Calls `visit` for each node that is expected in any of `rooms`, perhaps more than once.
  void for_each_node(std::span<const room_key> rooms,
                     const std::function<void(const node_id&)>& visit) const;
  [[nodiscard]] bool empty() const { return order_.empty() && everything_.empty(); }
  [[nodiscard]] std::size_t size() const { return order_.size(); }
  [[nodiscard]] time_point next_expiry() const;

 private:
  struct expectation {
    node_id peer_id;
    time_point until;
  };
  struct end {
    time_point until;
    std::uint64_t room;
    node_id peer_id;
  };

  duration lasts_;
  std::size_t max_;
  std::unordered_map<std::uint64_t, std::vector<expectation>> rooms_;
  std::deque<end> order_;  // One entry for each call of `expect`, the oldest first.
  std::map<node_id, time_point> everything_;
};

}  // namespace gossamer::directory
