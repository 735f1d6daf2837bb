// Decides whether a node has joined its cluster. Until then the node is not ready, publishes
// nothing, owns no keys, and serves no entities.
//
// Each node sends a `member_list` to each new peer, so a list also shows that the link works. A
// node with seeds has joined when each of its members has sent one, one of them has joined, and no
// list names an unknown node. Of two nodes that join at the same time, a member names the first to
// the second, so the two are linked before both serve. New nodes that only find each other have not
// joined, because the cluster may be elsewhere.
//
// After `search_time` a node serves with the members that it has. If its seeds must be looked up,
// that time begins when a source names an address, or after `lookup_time`. At least half of it
// remains when the node meets its first member, which may be a restarted seed that the cluster has
// not found yet. A node without seeds has joined at once. A node that another node keeps out (see
// `swim::blocker`) has not joined, and begins anew when that one has gone.
//
// Pure.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/exchange.hpp"
#include "runtime/membership/swim.hpp"

#include <map>
#include <optional>
#include <set>

namespace gossamer::node {

class join_rule {
 public:
  /// The search begins after `lookup_time` at the latest.
  join_rule(bool has_seeds, duration search_time, time_point now, duration lookup_time = {})
      : search_time_(search_time),
        search_until_(has_seeds ? now + lookup_time + search_time : now) {}

  /// Begins the search, because a source of seeds has named an address.
  void address_named(time_point now);

  void hear(const node_id& sender, cluster::member_list list);
  /// Decides again whether the node has joined. Members in `refusing` refuse connections, and are
  /// not awaited.
  void update(const membership::swim& members, const cluster::exchange& links,
              const std::set<node_id>& refusing, time_point now);

  [[nodiscard]] bool has_joined() const { return joined_at_ != time_point::max(); }
  /// Returns when the node has joined, or the maximum if it has not.
  [[nodiscard]] time_point joined_at() const { return joined_at_; }
  /// Returns true while the node searches for its cluster, at most until the time that `wake`
  /// returns.
  [[nodiscard]] bool is_joining() const { return search_until_.has_value(); }
  [[nodiscard]] time_point wake() const { return search_until_.value_or(time_point::max()); }
  /// Returns what this node tells each new peer: whether it has joined and, if so, the members to
  /// await.
  [[nodiscard]] cluster::member_list own_list(const membership::swim& members) const;

 private:
  [[nodiscard]] bool is_linked_to_all(const membership::swim& members,
                                      const cluster::exchange& links,
                                      const std::set<node_id>& refusing) const;

  const duration search_time_;
  std::optional<time_point> search_until_;
  time_point joined_at_ = time_point::max();
  bool has_met_member_ = false;
  /// The peers' lists, kept until this node has joined.
  std::map<node_id, cluster::member_list> lists_;
};

}  // namespace gossamer::node
