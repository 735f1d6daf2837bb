// Applies the messages of other nodes to this server: events, requests and commands for its
// sockets, and events for its program.
//
// Each message comes with a *receipt*, which goes back to the adapter when the message is handled.
// That frees the message's share of the link's window.
//
// The adapter carries messages between nodes.
//
// While a `room_writer` is ahead of the lane, the service lane cannot tell who receives a message.
// The message is then *unresolved*: it goes to the lane, which catches up and selects the sockets.
//
// Runs on: the service lane, which only finds the lanes with receivers and posts the work to them.
// Messages of one node reach each lane in their order.
// Errors: a message for a namespace that this server does not have selects no socket. An event that
// does not decode is dropped.
#pragma once

#include "actors/table/server_core.hpp"
#include "runtime/cluster/adapter.hpp"

#include <atomic>
#include <memory>
#include <optional>
#include <span>
#include <string_view>

namespace gossamer::detail {

class node_messages final : public cluster::adapter::receiver {
 public:
  /// Receives from `adapter` until `close`.
  node_messages(server_core& server, std::shared_ptr<cluster::adapter> adapter);
  node_messages(const node_messages&) = delete;
  node_messages& operator=(const node_messages&) = delete;
  ~node_messages() { close(); }
  /// Stops receiving: no message arrives after this has returned. Any thread that is not a lane.
  void close() { adapter_->set_receiver(nullptr); }

 private:
  void receive(const cluster::receipt& receipt, cluster::message&& message) override;
  void receive_events(std::span<cluster::arrived_message> events) override;
  void missed(const gap& loss) override;
  void missed_removals() override;
  [[nodiscard]] std::size_t room_size(std::string_view nsp, std::string_view room) override;

  // Returns a message's receipt to the adapter when all lanes are done with the message.
  struct receipt_guard;
  using held_ptr = std::shared_ptr<const receipt_guard>;
  /// The namespace and the receipt of the message that is being executed.
  struct request {
    nsp_ref nsp;
    const cluster::receipt& receipt;
    held_ptr guard;
    bool is_assigned = false;  // The link has already let the message go to the only lane.
  };
  struct event_group;
  /// Returns true if messages that arrive now are unresolved. The lane then catches up before them.
  [[nodiscard]] bool must_catch_up();
  /// Runs `action()` on the only lane. Later messages are unresolved too until it has run.
  template <class Action>
  post_result post_unresolved(std::size_t cost_bytes, Action action);
  void post_unresolved(const held_ptr& guard, cluster::message message);
  void dispatch(const request& incoming, cluster::message& message);
  /// Groups consecutive broadcasts for the same lanes, and posts each group. Without `nsp`, they
  /// are unresolved.
  void post_events(nsp_core* nsp, std::span<cluster::arrived_message> events);
  void post(const std::shared_ptr<event_group>& group);
  void execute(const request& incoming, cluster::barrier& message);
  void execute(const request& incoming, cluster::cursor_answer& message);
  void execute(const request& incoming, cluster::broadcast_ack& message);
  void execute(const request& incoming, cluster::sockets_join& message);
  void execute(const request& incoming, cluster::sockets_leave& message);
  void execute(const request& incoming, cluster::sockets_disconnect& message);
  void execute(const request& incoming, cluster::sockets_close& message);
  void execute(const request& incoming, cluster::fetch_sockets& message);
  void execute(const request& incoming, cluster::count_sockets& message);
  void execute(const request& incoming, cluster::fetch_rooms& message);
  void execute(const request& incoming, cluster::server_emit& message);
  void execute(const request& incoming, cluster::server_emit_ack& message);
  /// Calls the application's handlers for a server-side event. With a `request_id`, their first
  /// answer goes back to the sender.
  void call_handlers(const request& incoming, cluster::event_image image,
                     std::optional<cluster::request_id> request_id);

  /// Returns the part of `wanted_lanes` that may get the message now. Reports a gap for the
  /// remaining lanes, unless the message is optional.
  [[nodiscard]] cluster::lane_set assign_lanes(const cluster::receipt& receipt,
                                               cluster::lane_set wanted_lanes,
                                               cluster::priority urgency,
                                               bool is_for_clients = true);
  /// Tells recovery and the server that the clients of `lanes` may have missed messages.
  void report_gap(const gap& loss, cluster::lane_set lanes);

  server_core& server_;
  const std::shared_ptr<cluster::adapter> adapter_;
  std::atomic<std::size_t> unresolved_count_{0};
  std::atomic<bool> will_catch_up_{false};  // A call of `room_writer::catch_up` is in the queue.
};

}  // namespace gossamer::detail
