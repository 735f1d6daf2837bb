// Services: protocols between the servers of several nodes, such as the handover of sessions.
//
// A service has a name, and its *roster* lists the other nodes. Each node tells the others which
// services it has, and carries their messages in order, at any size up to `service_bytes_max`.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"
#include "runtime/quorum/verdict.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

/// On the links, a name begins with the scope of its server and this character. A scope has no
/// blanks.
inline constexpr char after_scope = ' ';
inline constexpr std::size_t service_bytes_max = std::size_t{256} << 20U;

/// Whether another node has a service.
enum class service_state : std::uint8_t {
  unknown,  // The node has not listed its services yet.
  absent,
  present,
  leaving,  // The node has the service, but its server is stopping.
};

/// Hashes of a node's zone and host. Nodes that share one of them may fail together.
struct failure_domain {
  std::uint32_t zone = 0;
  std::uint32_t host = 0;
  bool operator==(const failure_domain&) const = default;
};

/// The other nodes, as one service sees them. Members whose process is known to have ended are not
/// among them.
struct roster {
  struct peer {
    node_id id;
    service_state state = service_state::unknown;
    /// How many broadcasts and removals the peer had sent when it met this node; see message.hpp.
    std::uint64_t first_serial = 0;
    /// The serial of the peer's last removal that may never arrive here. A service learns of it
    /// before any later message of that peer is delivered.
    std::uint64_t missed_removal = 0;
    std::optional<node_tag> tag{};  // The tag in the ids that the peer makes.
    failure_domain domain{};
    /// True if the peer has the original service; see `service::variant_suffix`.
    bool has_original = false;
    std::string host{};  // The name under which the peer's host votes, if the service has `votes`.
    [[nodiscard]] bool serves() const {
      return state == service_state::present || state == service_state::leaving;
    }
    bool operator==(const peer&) const = default;
  };
  node_id self;
  /// False while this node may not have found the cluster, or another node keeps it out.
  bool has_joined = false;
  std::vector<peer> peers{};  // The peers are sorted by id.
  /// Grows whenever a partition or a pause may have ended, so that the nodes' states may have
  /// diverged.
  std::uint64_t merges = 0;
  /// The members that are down or seem to have ended, but may return, sorted by id.
  std::vector<node_id> absent{};
  /// The latest members that had unsent messages for some node when they ended, or when this node
  /// stopped waiting for them.
  std::vector<node_id> ended_holding{};
  /// How many of the `merges` were pauses of this node.
  std::uint64_t pauses = 0;
  failure_domain domain{};
  /// False while this node hears from fewer than `members_min` members, including itself.
  bool has_quorum = true;
  /// True if messages still wait for a member in `absent`.
  bool has_held = false;
  /// True if messages wait for an absent member that may be alive, and was not leaving.
  bool has_silent = false;
  /// The members in `absent` whose hold is over, sorted by id.
  std::vector<node_id> given_up{};
  /// False if this node only calls the service; see `service::is_listed`.
  bool is_provider = true;
  /// What a service that `follows_votes` may do. Its `peers` also lack the members that have been
  /// silent for a whole lease.
  quorum::verdict votes{};
  std::string host{};

  /// Returns the peer with this id, or null if the roster does not have it.
  [[nodiscard]] const peer* find(const node_id& id) const {
    const auto entry = std::ranges::lower_bound(peers, id, {}, &peer::id);
    return entry != peers.end() && entry->id == id ? &*entry : nullptr;
  }
  [[nodiscard]] bool any(service_state state) const {
    return std::ranges::find(peers, state, &peer::state) != peers.end();
  }
  /// Returns true if a member stays that has the service, or may have it. Without a quorum, that
  /// includes held members that seem to have ended, because a firewall may refuse for them.
  [[nodiscard]] bool others_stay() const {
    return has_silent || (has_held && (!has_quorum || !votes.may_take())) ||
           any(service_state::present) || any(service_state::unknown);
  }
  bool operator==(const roster&) const = default;
};

/// One node's end of a service.
/// Runs on: the service lane, so it may not wait and may not call the application.
class service {
 public:
  virtual ~service() = default;
  /// Called once at the start, and after each change of the roster.
  virtual void on_roster(const roster& members) = 0;
  virtual void on_message(const node_id& sender, bytes message) = 0;
  /// Called when messages to or from node `peer_id` are lost.
  virtual void on_lost(const node_id& peer_id) = 0;
  /// Called when this process was paused, for example by SIGSTOP, so that other nodes may have
  /// taken over its work. The call comes before any message that has waited.
  virtual void on_pause() {}
  /// Called when a part of a large message has arrived here, or at a peer while this service
  /// leaves.
  virtual void on_progress() {}
  /// Returns true if the service's messages may go through a third node while a link is broken.
  /// They then have no order with the sender's events.
  [[nodiscard]] virtual bool is_relayed() const { return false; }
  /// Returns true if the service's messages may wait to share a write, which suits a service that
  /// talks to all nodes. See round_pacer.hpp.
  [[nodiscard]] virtual bool is_paced() const { return false; }
  /// Returns false if this node only calls the service. It then gets rosters and messages, but the
  /// other nodes see it as lacking the service. Each `service_channel::serve` asks again.
  [[nodiscard]] virtual bool is_listed() const { return true; }
  /// Returns true if the service has things with one owner, so that it needs `roster::votes`.
  [[nodiscard]] virtual bool follows_votes() const { return false; }
  /// Returns true if the cluster must hold votes for this service. Until any service says so, the
  /// verdict is `searching`. Each `service_channel::serve` asks again.
  [[nodiscard]] virtual bool needs_votes() const { return follows_votes(); }
  /// If not empty, this service replaces the one whose name lacks this suffix. The roster then
  /// shows which peers have that original.
  [[nodiscard]] virtual std::string_view variant_suffix() const { return {}; }
};

/// Connects the services of one server with those of the same name on other nodes. Calls take
/// effect in order with those that the same thread makes to the server's `adapter`.
/// Runs on: any thread.
class service_channel {
 public:
  virtual ~service_channel() = default;
  /// Offers a service until the server ends.
  virtual void serve(std::string_view name, const std::shared_ptr<service>& provider) = 0;
  /// Tells the other nodes that the server of this service stops.
  virtual void set_leaving(std::string_view name) = 0;
  /// Sends at most `service_bytes_max` bytes to the service `name` on another node. Does nothing if
  /// `target` is not another member.
  virtual void send(std::string_view name, const node_id& target, bytes message) = 0;
  /// Returns the members that may have sockets in the room. Runs on: the service lane.
  [[nodiscard]] virtual std::vector<node_id> nodes_with(std::string_view nsp,
                                                        std::string_view room) = 0;
  /// Converts a time of that member's steady clock to this node's. The result is empty if the time
  /// or the clock is unknown. Runs on: the service lane.
  [[nodiscard]] virtual time_point to_local(const node_id& peer_id, time_point remote) const = 0;
  /// Calls `on_pause` of all services if the process was paused, and `on_roster` if its lease has
  /// ended. Runs on: the service lane.
  virtual void notice_pause() = 0;
  /// Returns the time by which the service lane must run again. If it does not, the process counts
  /// as paused, or has lost its lease.
  [[nodiscard]] virtual std::shared_ptr<const std::atomic<time_point>> pause_deadline() const = 0;
};

}  // namespace gossamer::cluster
