// Tells a node when no other node acts on an older *view*, the set of members from which the owner
// of each key follows.
//
// A node that changes its view first lets go of the keys that it loses, and then announces the
// view. It takes new keys only when each peer has answered that announcement, and has the same
// view. So no key has two owners while the nodes can talk.
//
// Pure. Peers without the service are not asked. After `timeout` a node waits no longer, because a
// member without a link would leave keys without an owner for ever.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/service.hpp"

#include <cstdint>
#include <functional>
#include <map>
#include <string_view>
#include <utility>

namespace gossamer::shards {

class view_agreement {
 public:
  static constexpr duration timeout = seconds(5);

  using sender = std::function<void(const node_id& target, bytes message)>;
  explicit view_agreement(sender send) : send_(std::move(send)) {}

  /// Records a new view of this node, and returns the view's number.
  std::uint64_t change(std::uint64_t digest, time_point now);
  /// Reports that this node has released all keys that it loses in the view with this number.
  void on_released(std::uint64_t number);

  void set_roster(const cluster::roster& members);
  void receive(const node_id& peer_id, std::string_view message);
  void lost(const node_id& peer_id);

  /// True if this node may take all keys of its view.
  [[nodiscard]] bool is_agreed(time_point now) const;

 private:
  struct view {
    std::uint64_t number = 0;
    std::uint64_t digest = 0;
  };
  struct peer {
    view last_view;
    std::uint64_t answered = 0;  // The number of this node's latest view that the peer has heard.
  };
  void announce(const node_id& target, bool wants_answer);

  const sender send_;
  cluster::roster roster_;
  view current_;
  view announced_;
  time_point changed_at_{};
  std::map<node_id, peer> peers_;
};

}  // namespace gossamer::shards
