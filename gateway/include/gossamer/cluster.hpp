// The cluster of a server's node: its members, and notifications about them. For programs that call
// `server::cluster`.
//
//     gossamer::options how;
//     how.cluster = {.listen = "0.0.0.0:7946", .join = {"10.0.0.1"}, .secret_file = "/etc/secret"};
//     gossamer::server io(how);
//     io.cluster().on_member([](const gossamer::member& m) { log(m.name, text(m.state)); });
//
// docs/cluster.md describes how nodes find and watch each other.
#pragma once

#include "gossamer/gap.hpp"
#include "gossamer/plain_function.hpp"
#include "gossamer/result.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace caf {
class actor;
}

namespace gossamer {

enum class member_state : std::uint8_t {
  up,
  suspect,  // does not answer; is still a member
  down,     // may return
  left,     // has said goodbye, or was restarted
};
/// `up`, `suspect`, `down` or `left`.
[[nodiscard]] std::string_view text(member_state state);

/// A node of the cluster.
struct member {
  std::string name;
  std::string id;       // of this start of its process: 32 hexadecimal digits
  std::string address;  // for other nodes
  member_state state = member_state::up;
  std::chrono::system_clock::time_point since;  // of this state
  std::string version;                          // of gossamer
  // How this node reaches it. on_member does not set them.
  bool linked = false;
  std::size_t queued_bytes = 0;  // wait for it
  std::chrono::microseconds round_trip{};

  bool leaving = false;  // it is up, but it closes its clients and will leave
};

/// The node that looks after a key.
struct key_owner {
  std::string node;         // its name; empty without a cluster
  bool here = false;        // it is this node
  std::uint64_t fence = 0;  // higher for each later owner; 0: not known yet
};

/// How much of its cluster a node reaches.
struct cluster_status {
  /// The node still looks for its cluster, for at most `cluster_options::join_time`. What it sends
  /// to other nodes waits until then.
  bool is_joining = false;
  /// The node reaches fewer than `cluster_options::members_min` members, or another node has its
  /// name.
  bool lacks_members = false;
  /// The names of the silent members for which this node holds messages.
  std::vector<std::string> missing{};
};

namespace detail {
class cluster_side;
}

/// The cluster as one node sees it. A cheap value, which may outlive the server. Any thread.
class cluster_handle {
 public:
  explicit cluster_handle(std::shared_ptr<detail::cluster_side> side) : side_(std::move(side)) {}

  /// Starts the node, if the server has not done so: its first `listen` does. Call it for a server
  /// that has no clients. Does nothing without a cluster. Do not call it on a lane.
  /// Errors: those of the system, e.g. address in use. The log has the reason as a sentence.
  [[nodiscard]] result<void> join();
  /// This node first, then the others by name, including those that are down or left lately. Empty
  /// before the node starts. Up to a second old.
  [[nodiscard]] std::vector<member> members() const;
  /// This node. Without a name before the node starts.
  [[nodiscard]] member self() const;
  /// Up to a second old. Without a cluster, and before the node starts, it has its default values.
  [[nodiscard]] cluster_status status() const;
  /// Calls `handler(member)` for each change of another node's state, in order. Runs on: the first
  /// lane.
  void on_member(const plain_function<void(const member&)>& handler);
  /// Calls `handler(gap)` after messages of a living node or of Redis were lost for this server.
  /// Equal gaps within a second are one call. Runs on: the first lane.
  void on_gap(const plain_function<void(const gap&)>& handler);

  // -- actors. Include <gossamer/actors.hpp> ------------------------------------------------------

  /// Lets all nodes find this actor, until it ends or its node does. The name keeps it alive. Each
  /// node may have one actor with the name; a later one takes its place. The others know the name a
  /// moment later. Errors: throws std::invalid_argument for an empty handle, an actor of another
  /// node, a name that has not 1 to 256 bytes, and the 65,537th name of a node.
  void register_actor(std::string_view name, const caf::actor& actor);
  void unregister_actor(std::string_view name);
  /// The actor with this name: that of this node, or else one of another node, always the same
  /// while the same nodes have the name. Empty if nobody has it.
  ///
  /// A handle to an actor of another node can be sent to, asked, monitored, and passed on in
  /// messages, as any other; it cannot be linked to. What one actor sends to another arrives in
  /// order. What does not arrive: requests get an error of category `gossamer`
  /// (`unknown_message_type`, `message_too_large`, `link_full`) or their timeout; other messages
  /// are counted in `/metrics`, and the log says why. Register the types of messages in both
  /// programs: `options::actor_system`.
  [[nodiscard]] caf::actor find(std::string_view name) const;
  /// Those of all nodes.
  [[nodiscard]] std::vector<caf::actor> find_all(std::string_view name) const;

  // -- who does what ------------------------------------------------------------------------------

  /// The node that looks after a key: the same on all nodes that know the same members. Use it to
  /// have one of something in the cluster. When nodes lose each other, each side has an owner. So a
  /// store must refuse a `fence` that is lower than the highest it has seen for the key, and a new
  /// owner must raise that when it reads. It grows while the owner stays, so ask for it before each
  /// write. Without a name until this node has joined, while it waits for the former owner to let
  /// go, and after it has left.
  [[nodiscard]] key_owner owner_of(std::string_view key) const;
  /// Calls `handler(key_owner)` with the owner as soon as it is known, and for each later one. If
  /// others have suspected the owner of being dead, it gets an empty owner and then itself again.
  /// Runs on: the first lane.
  void on_owner_change(std::string_view key, const plain_function<void(const key_owner&)>& handler);

 private:
  std::shared_ptr<detail::cluster_side> side_;
};

}  // namespace gossamer
