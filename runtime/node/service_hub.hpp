// Connects the *services* of one node, such as presence and entities, with those of the other
// nodes.
//
// It exchanges the lists of services with each member, tells each service its roster, cuts large
// messages into parts and joins them, and answers requests for barriers. It takes the messages of
// relayed services around a broken link; see service_tunnel.hpp.
//
// Pure. `node_core` owns it, and reports the changes of members and links to it.
// Limits: messages take only a share of a link (stream_backlog.hpp). The rest waits here without a
// bound of its own: each service bounds what it has under way.
#pragma once

#include "runtime/cluster/message.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/node/service_tunnel.hpp"
#include "runtime/node/stream_backlog.hpp"

#include <cstddef>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::node {

class node_core;

class service_hub {
 public:
  static constexpr std::size_t part_bytes_max = std::size_t{256} << 10U;

  /// `core` must outlive the hub. A member does not count for the quorum after `silence_max`.
  service_hub(node_core& core, std::size_t members_min, duration silence_max)
      : core_(core), members_min_(members_min), silence_max_(silence_max) {}

  void add(const std::string& name, std::shared_ptr<cluster::service> service);
  void set_leaving(const std::string& name);
  void remove(const std::string& name);
  /// Queues at most `service_bytes_max` bytes for a service on `target`. Does nothing if `target`
  /// is no member.
  void send(const std::string& name, const node_id& target, const bytes& message);

  /// Call it for a new member, before anything is published to that member.
  void met(const node_id& peer_id, time_point now);
  /// Notes that a member or its link has changed, so that the rosters are made again.
  void members_changed() { is_stale_ = true; }
  /// Sets whether this node has joined its cluster, which the rosters show.
  void set_joined(bool has_joined);
  /// Notes that a partition or a pause may have ended, so that the nodes' states may have diverged.
  void merged() {
    ++merges_;
    is_stale_ = true;
  }
  /// Tells the services that this process was paused.
  void paused();
  /// Updates the rosters at once, because a peer's `roster::peer::missed_removal` has grown.
  void missed_removals() {
    is_stale_ = true;
    refresh(now_);
  }
  /// Notes that a member has ended, or was given up, while it had unsent messages.
  void ended_holding(const node_id& peer_id);
  /// Reports that this member's machine has taken bytes, which is progress for a large transfer.
  void delivered_to(const node_id& peer_id) const;
  /// Tells the services that messages to or from this member are lost, and drops what waits for it.
  void lost(const node_id& peer_id);
  /// Handles a message of a peer. Returns false if the message is not for the hub.
  bool receive(const node_id& sender, const cluster::message& message, time_point now);

  /// Tells the services what has changed.
  void refresh(time_point now);
  /// Tells the services what has changed, and gives the links what they take.
  void settle(time_point now);
  /// Returns true if no message waits for a link.
  [[nodiscard]] bool is_idle() const { return !has_backlog_ && !has_tunnel_backlog_; }
  /// Returns when to call `settle` at the latest.
  [[nodiscard]] time_point wake() const { return wake_; }

 private:
  struct own_service {
    std::shared_ptr<cluster::service> service;
    bool is_listed = true;
    bool leaving = false;
    std::optional<cluster::roster> last_roster{};
  };
  /// What has arrived from a peer on one path: its link or its tunnel.
  struct inbox {
    /// The peer's services, each with whether it is leaving.
    std::optional<std::map<std::string, bool>> services;
    std::string unfinished;  // The parts of a message so far.
  };
  struct peer : inbox {
    /// True once it was reported that the peer shares no scope with this node.
    bool has_other_scope = false;
    std::uint64_t first_serial = 0;
    stream_backlog backlog;
    cluster::failure_domain domain;
  };
  struct tunnel : inbox {
    service_tunnel stream;
  };

  /// The name under which the packets of tunnels travel. It has no scope, so no server can use it.
  static constexpr std::string_view tunnel_service = "~";
  static constexpr std::size_t early_barriers_max = 4096;
  static constexpr std::size_t large_bytes = std::size_t{32} << 10U;

  void follow_members();
  void check_scope(const node_id& id, peer& peer_state);
  [[nodiscard]] cluster::roster roster_for(const std::string& name) const;
  void announce(peer& peer_state, bool wants_answer);
  void announce_to_all();
  [[nodiscard]] cluster::priority priority_of(const cluster::message& message) const;
  void update_quorum();
  void follow_votes();
  [[nodiscard]] cluster::service_list own_list(bool wants_answer) const;
  [[nodiscard]] cluster::service* find(const std::string& name) const;
  /// Calls `on_progress` of the services that are leaving.
  void note_handover() const;
  void follow_transfers();
  void hear(inbox& path, const cluster::service_list& list);
  void hear(const node_id& id, inbox& path, const cluster::service_data& part);

  // The following functions are in service_hub_tunnels.cpp.
  [[nodiscard]] bool is_linked(const node_id& peer_id) const;
  [[nodiscard]] bool uses_tunnel(const cluster::service* service, const node_id& peer_id) const;
  tunnel& tunnel_to(const node_id& peer_id);
  void push(tunnel& route, const cluster::service_data& part);
  void announce(tunnel& route);
  void send_packet(const node_id& hop, const bytes& packet);
  void hear_packet(const node_id& hop, const bytes& packet, time_point now);
  [[nodiscard]] std::vector<node_id> hops_to(const node_id& peer_id) const;
  void settle_tunnels(time_point now);
  void update_unreachable(time_point now);

  node_core& core_;
  const std::size_t members_min_;
  const duration silence_max_;
  // The latest barriers for sources that this node, which may be new, has not met yet.
  std::deque<std::pair<node_id, cluster::barrier>> early_barriers_;
  node_id self_;
  std::map<std::string, own_service> own_services_;
  std::map<node_id, peer> peers_;
  std::map<node_id, tunnel> tunnels_;
  /// The numbers on their links of the large parts that the peers have not acknowledged.
  std::map<node_id, std::deque<std::uint64_t>> transfers_;
  std::uint64_t last_epoch_ = 0;
  /// The members that neither link nor tunnel reaches. Relayed services treat them as down.
  std::set<node_id> unreachable_;
  /// The members that have been silent for a lease. Services that follow the votes do the same.
  std::set<node_id> silent_;
  time_point now_{};
  time_point wake_ = time_point::max();
  time_point quorum_check_at_ = time_point::min();
  bool has_quorum_ = members_min_ <= 1;
  bool has_tunnel_backlog_ = false;
  std::vector<node_id> absent_;
  std::vector<node_id> ended_holding_;
  std::uint64_t merges_ = 0;
  std::uint64_t pauses_ = 0;
  bool has_joined_ = false;
  bool is_stale_ = true;
  /// True while a peer's list is missing. Its release may turn out to know no services.
  bool awaits_lists_ = false;
  bool has_backlog_ = false;
};

}  // namespace gossamer::node
