// Actors with names, and the actors of other nodes.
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
// Runs on: any thread, except where marked.
// Limits: `envelope_bytes_max`; the node's `backpressure`, and `outbox_bytes_max` with the answers
//   that it lets pass; `unread_bytes_max` for each actor here. Beyond them a request gets an error,
//   also in place of its answer. Another message is dropped, counted and logged, and its receiver's
//   node gets a gap.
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
#include <string>
#include <string_view>
#include <vector>

namespace caf {
class actor;
class actor_system;
}  // namespace caf

namespace gossamer::detail {

class remote_actors {
 public:
  static constexpr std::size_t envelope_bytes_max = 1U << 20U;
  static constexpr std::size_t outbox_bytes_max = 128U << 20U;
  static constexpr std::size_t unread_bytes_max = 8U << 20U;

  remote_actors() = default;
  remote_actors(const remote_actors&) = delete;
  remote_actors& operator=(const remote_actors&) = delete;
  virtual ~remote_actors() = default;

  /// Gives the name to an actor of this node, until that ends. The name keeps it alive.
  /// Errors: throws std::invalid_argument for an empty handle, an actor of another node, a name
  /// that is empty or too long, or one too many.
  virtual void add(const std::string& name, const caf::actor& actor) = 0;
  virtual void remove(const std::string& name) = 0;
  /// This node's actor first.
  [[nodiscard]] virtual std::vector<caf::actor> find_all(const std::string& name) = 0;
  /// This node's actor; or else one of another node, always the same while the holders of the name
  /// are the same. Empty if there is none.
  [[nodiscard]] virtual caf::actor find(const std::string& name) = 0;

  /// The number of this node's view of its members; see key_owner.hpp.
  [[nodiscard]] virtual std::uint64_t view() const = 0;
  struct counts {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t refused = 0;  // to or from other nodes
  };
  [[nodiscard]] virtual counts counted() const = 0;

  // -- for the node. Runs on: the service lane ----------------------------------------------------

  struct node_side {
    /// Sends a frame to a node. Only the loss of an envelope is a gap.
    std::function<error_code(const node_id& target, bytes frame, cluster::priority urgency,
                             bool is_envelope)>
        send;
    /// A message for an actor of that node, or from that node for an actor here, was dropped.
    std::function<void(const node_id& target)> dropped_for = [](const node_id&) {};
    std::function<void(const node_id& sender)> dropped_from = [](const node_id&) {};
    std::shared_ptr<node::backpressure> pressure =
        std::make_shared<node::backpressure>(cluster::link_settings{});
  };
  virtual void open(const node_id& self, node_side node) = 0;
  /// A member has come.
  virtual void met(const node_id& member_id) = 0;
  /// It has gone, or is taken for dead.
  virtual void gone(const node_id& member_id) = 0;
  /// Frames of this member are missing.
  virtual void missed(const node_id& member_id) = 0;
  /// This node has another id now.
  virtual void renewed(const node_id& self) = 0;
  /// A member will leave soon, or has changed in another way.
  virtual void changed() = 0;
  virtual void receive(const node_id& sender, std::string_view frame) = 0;
  /// True if no envelope waits for the service lane.
  [[nodiscard]] virtual bool is_idle() = 0;
  /// All proxies end, and from now on no name is found. Runs on: the service lane, or any thread
  /// if `open` was not called.
  virtual void close() = 0;
  /// Names keep their actors alive until here, so that these get the exit message of a stop. Call
  /// it after `close`, before the actor system ends. Any thread.
  virtual void release_named() = 0;
};

/// Call `close` and `release_named` before their end.
[[nodiscard]] std::shared_ptr<remote_actors> make_remote_actors(caf::actor_system& system,
                                                                lane_group& lanes);

}  // namespace gossamer::detail
