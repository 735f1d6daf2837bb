// Services: protocols between the servers of several nodes, such as the handover of sessions.
//
// A service has a name. Each node tells the others which services it has, and carries their
// messages in order, at any size up to `service_bytes_max`.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <vector>

namespace gossamer::cluster {

/// On the links, a name begins with the scope of its server. A scope has no blanks, so the first
/// one ends it.
inline constexpr char after_scope = ' ';
inline constexpr std::size_t service_bytes_max = std::size_t{256} << 20U;

/// Whether another node has a service.
enum class service_state : std::uint8_t {
  unknown,      // it has not said yet
  unsupported,  // its release knows no services and no barriers
  absent,
  present,
  leaving,  // present, but its server stops
};

/// Hashes of a node's zone and host. Nodes that share one of them may fail together.
struct failure_domain {
  std::uint32_t zone = 0;
  std::uint32_t host = 0;
  bool is_announced = false;  // Releases up to 0.4 announce none, so their host is their address.
  bool operator==(const failure_domain&) const = default;
};

/// The other nodes, as one service sees them. Members whose process is known to have ended are not
/// among them.
struct roster {
  struct peer {
    node_id id;
    service_state state = service_state::unknown;
    std::uint64_t first_serial = 0;  // its serial when it met this node; see message.hpp
    /// The serial of its last removal that may never come here. A service learns of it before any
    /// later message of that peer is delivered.
    std::uint64_t missed_removal = 0;
    std::optional<node_tag> tag{};  // in the ids that it makes
    failure_domain domain{};
    bool has_original = false;  // See `service::variant_suffix`.
    [[nodiscard]] bool serves() const {
      return state == service_state::present || state == service_state::leaving;
    }
    bool operator==(const peer&) const = default;
  };
  node_id self;
  bool has_joined = false;    // false while it may not have found the cluster, or lacks its name
  std::vector<peer> peers{};  // by id
  /// Grows whenever other nodes may have served without this one, or this one without them.
  std::uint64_t merges = 0;
  /// The other members, which are down or seem to have ended, but may return. Ascending.
  std::vector<node_id> absent{};
  /// The last members that have ended, or outlasted their hold, with messages for any node unsent.
  std::vector<node_id> ended_holding{};
  /// How many of the `merges` were pauses of this node.
  std::uint64_t pauses = 0;
  failure_domain domain{};
  /// False while this node hears from fewer than `members_min` members, including itself.
  bool has_quorum = true;
  /// True if an absent member is still held.
  bool has_held = false;
  /// True if such a member may be alive, and was not leaving.
  bool has_silent = false;

  /// The peer with this id, or null if the roster does not have it.
  [[nodiscard]] const peer* find(const node_id& id) const {
    const auto entry = std::ranges::lower_bound(peers, id, {}, &peer::id);
    return entry != peers.end() && entry->id == id ? &*entry : nullptr;
  }
  [[nodiscard]] bool any(service_state state) const {
    return std::ranges::find(peers, state, &peer::state) != peers.end();
  }
  /// True if a member stays that has the service, or may have it.
  [[nodiscard]] bool others_stay() const {
    return has_silent || any(service_state::present) || any(service_state::unknown);
  }
  bool operator==(const roster&) const = default;
};

/// Runs on: the service lane, so it may not wait and may not call the application.
class service {
 public:
  virtual ~service() = default;
  /// Called once at the start, and after each change of the roster.
  virtual void on_roster(const roster& members) = 0;
  virtual void on_message(const node_id& sender, bytes message) = 0;
  /// Called when messages to or from node `peer_id` are lost.
  virtual void on_lost(const node_id& peer_id) = 0;
  /// This process has stood still, so other nodes may have served without it. The call comes before
  /// any message that has waited.
  virtual void on_pause() {}
  /// A part of a large message has arrived here, or at a peer while this service leaves.
  virtual void on_progress() {}
  /// True if its messages may go through a third node while a link is broken. They then have no
  /// order with the sender's events.
  [[nodiscard]] virtual bool is_relayed() const { return false; }
  /// True if its messages may wait for a round, which suits a service that talks to all nodes. See
  /// round_pacer.hpp.
  [[nodiscard]] virtual bool is_paced() const { return false; }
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
  /// Does nothing if `target` is no other member. `message` has at most `service_bytes_max` bytes.
  virtual void send(std::string_view name, const node_id& target, bytes message) = 0;
  /// The members that may have sockets in the room. Runs on: the service lane.
  [[nodiscard]] virtual std::vector<node_id> nodes_with(std::string_view nsp,
                                                        std::string_view room) = 0;
  /// Converts a time of that member's steady clock to this node's. The result is empty if the time
  /// or the clock is unknown. Runs on: the service lane.
  [[nodiscard]] virtual time_point to_local(const node_id& peer_id, time_point remote) const = 0;
  /// Calls `on_pause` of all services if that is due. Runs on: the service lane.
  virtual void notice_pause() = 0;
  /// The time after which this process has stood still, unless the service lane runs before.
  [[nodiscard]] virtual std::shared_ptr<const std::atomic<time_point>> pause_deadline() const = 0;
};

}  // namespace gossamer::cluster
