// Lets the actors of different nodes find each other by name, and exchange messages. An *envelope*
// is one encoded message with its sender and receiver.
//
//     an actor here -> proxy ── envelope ══> the other node: decodes it -> the actor
//     an actor here <─ decodes it <══ envelope ── proxy <- its answer
//
// A proxy is an actor of this node that sends on what it gets. There is one for each actor of
// another node that has a name, has written to this node, or whose handle was in a message. It ends
// when that actor ends, or when its node does.
//
// Envelopes travel on the link that the nodes have, in order, and cost its credit. CAF's own
// proxies would bypass that, and one busy actor could stop all messages between two nodes. See
// docs/internals/decisions/actors-across-nodes.md and docs/internals/wire/cluster.md.
//
// Events and commands for a socket's proxy go through a server's port instead; see
// socket_messages_caf.hpp.
//
// Runs on: any thread, except where marked.
// Limits: `envelope_bytes_max` for one message; the node's `backpressure`; `outbox_bytes_max`,
// which also bounds the small answers that backpressure lets pass; `unread_bytes_max` for each
// actor here. If a request or its answer exceeds a limit, the requester gets an error. Any other
// message is dropped, counted and logged, and its receiver's node gets a gap.
#pragma once

#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/result.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/node/backpressure.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace caf {
class actor;
class actor_system;
}  // namespace caf

namespace gossamer::node {
class node_port;
}

namespace gossamer::detail {

class room_actors;

class remote_actors {
 public:
  static constexpr std::size_t envelope_bytes_max = 1U << 20U;
  static constexpr std::size_t outbox_bytes_max = 128U << 20U;
  static constexpr std::size_t unread_bytes_max = 8U << 20U;

  remote_actors() = default;
  remote_actors(const remote_actors&) = delete;
  remote_actors& operator=(const remote_actors&) = delete;
  virtual ~remote_actors() = default;

  /// Gives the name to an actor of this node, until the actor ends. The name keeps the actor alive.
  /// Errors: throws std::invalid_argument for an empty handle, an actor of another node, a name
  /// that is empty or too long, or too many names.
  virtual void add(const std::string& name, const caf::actor& actor) = 0;
  virtual void remove(const std::string& name) = 0;
  /// Returns CAF's texts for the signatures of a typed handle.
  using signature_source = std::set<std::string> (*)(const caf::actor_system&);
  /// Returns at most `count_max` actors with this name, beginning with the actor of this node.
  /// Their order stays the same as long as the same actors have the name. With `wanted`, an actor
  /// that lacks some of these signatures comes last, and one that lacks all is logged and left out.
  [[nodiscard]] virtual std::vector<caf::actor> find(const std::string& name, std::size_t count_max,
                                                     signature_source wanted) = 0;
  /// Returns those of the `wanted` signatures that an actor with this name lacks.
  [[nodiscard]] virtual std::vector<std::string> missing_signatures(const std::string& name,
                                                                    const caf::actor& actor,
                                                                    signature_source wanted) = 0;

  /// Calls `listener`, on any thread, whenever a name may have changed on any node. An empty name
  /// stands for all names. The listener must not call this object.
  virtual void on_names_change(std::function<void(const std::string& name)> listener) = 0;

  /// Connects the actors in the rooms of a server with those of the other nodes.
  virtual void add_rooms(const std::shared_ptr<room_actors>& rooms) = 0;

  /// Sends the messages for other nodes' sockets of the port's scope through this port, until
  /// `remove_port`. Without a port, they travel as envelopes.
  virtual void add_port(std::shared_ptr<node::node_port> port) = 0;
  virtual void remove_port(const std::shared_ptr<node::node_port>& port) = 0;

  /// Returns a number that rises whenever this node's view of the members changes; see
  /// key_owner.hpp.
  [[nodiscard]] virtual std::uint64_t view() const = 0;
  struct counts {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t refused = 0;  // Undelivered messages, both to and from other nodes.
  };
  [[nodiscard]] virtual counts counted() const = 0;

  // -- the node calls these functions, on the service lane ----------------------------------------

  /// The functions of the node that this class needs.
  struct node_side {
    /// Sends a frame to a node. A lost frame is reported as a gap only if it `is_envelope`.
    std::function<error_code(const node_id& target, bytes frame, cluster::priority urgency,
                             bool is_envelope)>
        send;
    /// These report a dropped message: for an actor or a client of `target`, or from `sender` for
    /// an actor here.
    std::function<void(const node_id& target, bool affects_clients)> dropped_for =
        [](const node_id&, bool) {};
    std::function<void(const node_id& sender)> dropped_from = [](const node_id&) {};
    /// Returns the members that are down, but may return.
    std::function<std::vector<node_id>()> held = [] { return std::vector<node_id>(); };
    std::shared_ptr<node::backpressure> pressure =
        std::make_shared<node::backpressure>(cluster::link_settings{});
  };
  virtual void open(const node_id& self, node_side node) = 0;
  /// Reports a new member.
  virtual void met(const node_id& member_id) = 0;
  /// Reports that a member has left or is down.
  virtual void gone(const node_id& member_id) = 0;
  /// Reports that frames from this member were lost.
  virtual void missed(const node_id& member_id) = 0;
  /// Reports that this node has a new id.
  virtual void renewed(const node_id& self) = 0;
  /// Reports that a member will leave soon, or has changed in another way.
  virtual void changed() = 0;
  virtual void receive(const node_id& sender, std::string_view frame) = 0;
  /// Returns true if no envelope waits for the service lane.
  [[nodiscard]] virtual bool is_idle() = 0;
  /// Gives the links all frames that wait for the service lane.
  virtual void flush_outbox() = 0;
  /// Returns the size of the messages from other nodes that named actors have not handled yet.
  [[nodiscard]] virtual std::size_t unread_bytes_for_names() const = 0;
  /// Ends all proxies. From now on, no name is found.
  /// Runs on: the service lane, or any thread if `open` was not called.
  virtual void close() = 0;
  /// Releases the named actors. Their names keep them alive until this call, so that they get the
  /// exit message of a stop. Call it after `close`, before the actor system ends. Any thread.
  virtual void release_named() = 0;
};

/// Makes the implementation. Call its `close` and `release_named` before `system` and `lanes` end.
[[nodiscard]] std::shared_ptr<remote_actors> make_remote_actors(caf::actor_system& system,
                                                                lane_group& lanes);

}  // namespace gossamer::detail
