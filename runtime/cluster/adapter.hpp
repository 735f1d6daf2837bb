// A server's adapter, as Socket.IO calls it: it connects the server's rooms with those of the
// servers on other nodes. Sessions use session_channel.hpp, and services use service.hpp.
//
//     lanes ── interest, messages, responses ──> adapter ──> other nodes
//     other nodes ── messages ──> adapter::receiver ──> lanes
//
// The calls of one thread take effect in their order. So a node that gets a message also knows this
// node's earlier *interest*: the rooms in which it has members.
//
// Runs on: any thread, except where marked.
// Limits: while too much waits for a node, the clients or lanes that send data are paused, and
// other threads get `errc::link_full`. A message that is refused is sent to no node.
#pragma once

#include "runtime/cluster/ack_gatherer.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/incoming_link.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/message_routing.hpp"
#include "runtime/cluster/pending_requests.hpp"
#include "runtime/directory/room_directory.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::cluster {

/// Identifies a message of another node until this node's lanes have handled it. The sender may
/// then send as many further bytes.
struct receipt {
  node_id from;
  message_place place;
  std::size_t size_bytes = 0;
  /// The number of consecutive events for which the receipt stands, once it is passed to `assign`.
  std::size_t count = 1;
};

[[nodiscard]] inline receipt receipt_of(const arrived_message& arrival) {
  return {arrival.from, arrival.place, arrival.size_bytes};
}

class adapter {
 public:
  class receiver {
   public:
    /// Takes a message of another node. Call `adapter::handled` when it has been handled
    /// completely.
    /// Runs on: the service lane, so it may not wait and may not call the application.
    virtual void receive(const receipt& delivery, message&& content) = 0;
    /// Works like `receive`, for consecutive broadcasts of one node to one namespace.
    virtual void receive_events(std::span<arrived_message> events) {
      for (arrived_message& event : events) receive(receipt_of(event), std::move(event.content));
    }
    /// Reports that messages for this server are lost. Runs on: the service lane.
    virtual void missed(const gap& loss) = 0;
    /// Reports that a leave or disconnect will never arrive, so that any session may have access
    /// which it should have lost. Runs on: the service lane.
    virtual void missed_removals() {}
    /// Returns the number of this node's sockets in a room. Runs on: the service lane.
    [[nodiscard]] virtual std::size_t room_size(std::string_view nsp, std::string_view room) = 0;

   protected:
    ~receiver() = default;
  };
  virtual ~adapter() = default;

  /// Sets the receiver for the messages of other nodes. Null means that the server ends: the call
  /// waits for a running `receive`, and all open requests end without their missing answers.
  virtual void set_receiver(receiver* handler) = 0;

  // -- interest -----------------------------------------------------------------------------------

  /// Reports that a socket has joined or left the namespace.
  virtual void socket_changed(std::string_view nsp, bool joined) = 0;
  /// Reports that a room is occupied on one more lane, or on one less. Without `room`, this is
  /// about the namespace.
  virtual void room_changed(std::string_view nsp, std::optional<std::string_view> room,
                            directory::joiner joiner, bool joined) = 0;

  /// `when_published` calls `done` on the first lane when all living members know this node's
  /// interest up to now. It waits at most a second once the node has joined. `missing` names the
  /// members that have not confirmed.
  using published_handler = std::function<void(std::vector<std::string> missing)>;
  virtual void when_published(published_handler done) = 0;
  /// Works like `when_published` for one socket. It waits only for the namespace and these rooms,
  /// and not for a member that is late with an earlier confirmation, which `missing` then names. So
  /// a later call may finish first.
  virtual void when_joined(std::string_view nsp, const std::vector<std::string>& rooms,
                           published_handler done) = 0;

  // -- counts of the other nodes, at most 300 ms old ----------------------------------------------

  using count = std::shared_ptr<const std::atomic<std::uint64_t>>;
  /// Returns the number of the namespace's sockets on other nodes.
  [[nodiscard]] virtual count sockets_elsewhere(std::string_view nsp) = 0;
  /// Returns the number of the room's sockets on other nodes, which is updated as long as somebody
  /// keeps the result, or null if this server already watches `watches_max` rooms.
  [[nodiscard]] virtual count watch(std::string_view nsp, std::string_view room) = 0;
  static constexpr std::size_t watches_max = 4096;

  // -- to other nodes -----------------------------------------------------------------------------

  /// Returns true if there are no other members, so that nobody needs to be told or asked.
  [[nodiscard]] virtual bool is_alone() const noexcept = 0;
  /// Works like `is_alone`, for a caller that will skip a message of `retention::held` if the
  /// result is true. The adapter notes the time, because nodes that it meets later have missed the
  /// message.
  [[nodiscard]] virtual bool publishes_alone() noexcept = 0;

  /// Sends to each node that may have sockets or actors for the message; a `server_emit` to all.
  /// Errors: link_full; unknown_peer after the node has ended.
  [[nodiscard]] virtual error_code send(message content, priority urgency) = 0;
  /// `ask` sends a request to the same nodes as `send`, with the same errors, and calls `done`
  /// once, on the first lane.
  using outcome_handler = std::function<void(request_outcome)>;
  [[nodiscard]] virtual error_code ask(message request, duration timeout, outcome_handler done) = 0;
  using acks_handler = std::function<void(ack_outcome)>;
  [[nodiscard]] virtual error_code ask(broadcast_ack request, acks_handler done) = 0;

  // -- from other nodes ---------------------------------------------------------------------------

  /// Sends a message to node `target`, after all that this thread has sent before. A node may send
  /// to itself.
  virtual void send_to(const node_id& target, message content) = 0;
  /// Returns the name of another node. Runs on: the service lane, within `receive`.
  [[nodiscard]] virtual std::string name_of(const node_id& peer_id) const = 0;
  /// Returns true while messages of the `other_origin` may be lost, and the gap is not reported
  /// yet.
  [[nodiscard]] virtual bool may_miss_messages() const = 0;
  /// Returns the id of a source of broadcasts that is not a member, such as Redis, if there is one.
  /// It answers a `barrier_request` as a member does.
  [[nodiscard]] virtual std::optional<node_id> other_origin() const = 0;
  /// Says for which lanes the message is, and returns those that may get it: a stalled lane gets
  /// only a part of the link's window. Runs on: the service lane, within `receive`.
  [[nodiscard]] virtual lane_set assign(const receipt& delivery, lane_set lanes,
                                        priority urgency) = 0;
  /// With exactly one lane in `lanes`, reports that the lane has handled this message and all
  /// earlier messages of the same node. With any other set, reports that the message is finished,
  /// which must happen once for each message.
  virtual void handled(const receipt& delivery, lane_set lanes = ~lane_set{0}) = 0;
};

}  // namespace gossamer::cluster
