// A server's way to the servers with the same scope on other nodes.
//
//     lanes ── interest, messages, answers ──> port ──> other nodes
//     other nodes ── messages ──> port::receiver ──> lanes
//
// What one thread gives to the port takes effect in that order, whatever it is. So a node that gets
// a message also knows the interest that this node had before it.
//
// Runs on: any thread, except where marked.
// Limits: while too much waits for a node, a lane that sends data stops reading from its clients,
// and other threads get `errc::link_full`. A message that is refused is sent to no node.
#pragma once

#include "runtime/cluster/ack_gatherer.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/incoming_link.hpp"
#include "runtime/cluster/link_settings.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/pending_requests.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/directory/room_directory.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <unordered_map>
#include <unordered_set>
#include <vector>

namespace gossamer::cluster {

/// Names a message of another node until this node's lanes have handled it. The sender may send as
/// much as they handle.
struct receipt {
  node_id from;
  message_place place;
  std::size_t size_bytes = 0;
};

class port {
 public:
  class receiver {
   public:
    /// A message of another node. Report it to `port::handled` when all is done.
    /// Runs on: the service lane, so it may not wait and may not call the application.
    virtual void receive(const receipt& of, message&& what) = 0;
    /// Messages for this server are lost. Runs on: the service lane.
    virtual void missed(const gap& what) = 0;
    /// The sockets in a room of this node. Runs on: the service lane.
    [[nodiscard]] virtual std::size_t room_size(std::string_view nsp, std::string_view room) = 0;

   protected:
    ~receiver() = default;
  };
  virtual ~port() = default;

  /// Messages of other nodes go to `to` from now on. With null, the server ends: this returns when
  /// `receive` has, and all open requests end, without the answers that are missing.
  virtual void set_receiver(receiver* to) = 0;

  // -- interest -----------------------------------------------------------------------------------

  /// A socket has joined the namespace or left it.
  virtual void socket_changed(std::string_view nsp, bool joined) = 0;
  /// The room, or without one the namespace, is occupied on one more lane, or on one less.
  virtual void room_changed(std::string_view nsp, std::optional<std::string_view> room,
                            directory::joiner who, bool joined) = 0;

  /// Calls `done` on the first lane when all living members know this node's interest up to now,
  /// at the latest after a second: with the names of those that have not confirmed it.
  using published_handler = std::function<void(std::vector<std::string> missing)>;
  virtual void when_published(published_handler done) = 0;

  // -- counts of the other nodes, at most 300 ms old ----------------------------------------------

  using count = std::shared_ptr<const std::atomic<std::uint64_t>>;
  /// The sockets of the namespace.
  [[nodiscard]] virtual count sockets_elsewhere(std::string_view nsp) = 0;
  /// The sockets in the room, as long as somebody keeps the result. Null if this server watches
  /// `watches_max` rooms.
  [[nodiscard]] virtual count watch(std::string_view nsp, std::string_view room) = 0;
  static constexpr std::size_t watches_max = 4096;

  // -- to other nodes -----------------------------------------------------------------------------

  /// True if there are no other members, so that nobody needs to be told or asked.
  [[nodiscard]] virtual bool is_alone() const noexcept = 0;

  /// Sends to each node that may have sockets or actors for the message; a `server_emit` to all.
  /// Errors: link_full; unknown_peer after the node has ended.
  [[nodiscard]] virtual error_code send(message what, priority how) = 0;
  /// Asks the same nodes, and calls `done` once, on the first lane. Errors: those of `send`.
  using outcome_handler = std::function<void(request_outcome)>;
  [[nodiscard]] virtual error_code ask(message request, duration timeout, outcome_handler done) = 0;
  using acks_handler = std::function<void(ack_outcome)>;
  [[nodiscard]] virtual error_code ask(broadcast_ack request, acks_handler done) = 0;

  // -- sessions of clients ------------------------------------------------------------------------

  /// Which nodes make ids with which tags.
  struct tag_owners {
    node_id self;
    std::unordered_set<std::uint32_t> own;
    std::unordered_map<std::uint32_t, std::vector<node_id>> others;
    time_point met_at{};  // when this node last met another one; its own start at first
  };
  /// Null before the node has started.
  [[nodiscard]] virtual std::shared_ptr<const tag_owners> tags() const = 0;

  class session_receiver {
   public:
    /// A message whose name begins with `forward`.
    /// Runs on: the service lane, as `receiver::receive`.
    virtual void receive(const node_id& from, message what) = 0;
    /// The node has gone, or messages from and to it may be lost. `tags` shows it already.
    virtual void lost(const node_id& who) = 0;
    /// The answer to `seek`: the other nodes that may have joined.
    virtual void found(std::uint64_t number, std::vector<node_id> nodes) = 0;

   protected:
    ~session_receiver() = default;
  };
  /// With null, returns when no call runs any more.
  virtual void set_sessions(session_receiver* to) = 0;
  /// The bytes of such messages that wait for the link to this node. They are parts of streams, so
  /// the port drops none of them: their senders must look at this number, and wait.
  [[nodiscard]] virtual std::size_t backlog_for(const node_id&) const { return 0; }
  /// Asks which nodes have reported this room with `room_changed`.
  virtual void seek(std::string_view nsp, std::string_view room, std::uint64_t number) = 0;

  // -- services -----------------------------------------------------------------------------------

  /// False if there is no cluster behind this port. The functions below then do nothing.
  [[nodiscard]] virtual bool has_services() const { return false; }
  /// Offers a service until the server ends. `send_to` sends its messages, each as one
  /// `service_data` with only the name and the payload.
  virtual void serve(std::string_view /*name*/, const std::shared_ptr<service>&) {}
  /// Tells the others that the server of this service stops.
  virtual void set_leaving(std::string_view /*name*/) {}
  /// A source of broadcasts that is no member, and answers a `barrier_request` like one.
  [[nodiscard]] virtual std::optional<node_id> other_origin() const { return std::nullopt; }

  // -- from other nodes ---------------------------------------------------------------------------

  /// Sends to this node, after all that this thread has sent before. A node may send to itself.
  virtual void send_to(const node_id& to, message what) = 0;
  /// The name of another node. Runs on: the service lane, within `receive`.
  [[nodiscard]] virtual std::string name_of(const node_id& who) const { return who.text(); }
  /// True while messages of other servers may be lost, and the gap is not reported yet.
  [[nodiscard]] virtual bool may_miss_messages() const { return false; }
  /// Says for which lanes the message is, and returns those that may get it: a lane that stands
  /// still gets only a part of the link's window. Runs on: the service lane, within `receive`.
  [[nodiscard]] virtual lane_set assign(const receipt& of, lane_set to, priority how) = 0;
  /// With one lane: it has handled this message, and all earlier ones of that node. Otherwise: all
  /// is done, which must be reported once for each message.
  virtual void handled(const receipt& of, lane_set by = ~lane_set{0}) = 0;
};

/// The name in a message that a scope belongs to: of a namespace, an Engine.IO server or a
/// service. Null if it has none.
[[nodiscard]] std::string* scoped_name_of(message& m);
/// True for the messages that `session_receiver` gets.
[[nodiscard]] bool is_for_sessions(const message& m);
/// Says no to a request, or takes the place of an answer that cannot be sent. None for others.
[[nodiscard]] std::optional<refused> refusal_of(const message& m, std::string_view reason);
/// What a node answers if it has no server for the message, or none any more. None for others.
[[nodiscard]] std::optional<message> denial_of(const message& m);
/// Which sockets the message is for, or null if it is for the whole node.
[[nodiscard]] const selection* selection_of(const message& m);

}  // namespace gossamer::cluster
