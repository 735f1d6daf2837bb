// Carries messages between the actors of this node and those of other nodes. It implements
// `remote_actors`, whose header has the contract. An *envelope* is a frame with an actor's message;
// the other frames announce names, addresses, links and the ends of actors.
//
// Runs on: any thread for names and `send`; the service lane for everything else.
#pragma once

#include "actors/remote/actor_interfaces.hpp"
#include "actors/remote/answer_wait.hpp"
#include "actors/remote/burst_rule.hpp"
#include "actors/remote/known_actors_caf.hpp"
#include "actors/remote/lost_sockets_caf.hpp"
#include "actors/remote/named_actors_caf.hpp"
#include "actors/remote/remote_actors.hpp"
#include "actors/remote/remote_proxy_caf.hpp"
#include "actors/sending/room_actors_caf.hpp"
#include "runtime/directory/key_owner.hpp"
#include "runtime/lanes/handoff_queue.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <caf/proxy_registry.hpp>
#include <caf/scoped_execution_unit.hpp>

#include <atomic>
#include <map>
#include <memory>
#include <mutex>
#include <set>
#include <shared_mutex>
#include <unordered_map>
#include <vector>

namespace gossamer::detail {

class actor_router final : public remote_actors,
                           public remote_proxy::envelope_sink,
                           public room_actors::other_nodes,
                           private caf::proxy_registry::backend,
                           public std::enable_shared_from_this<actor_router> {
 public:
  actor_router(caf::actor_system& system, lane_group& lanes);

  void add(const std::string& name, const caf::actor& actor) override;
  void remove(const std::string& name) override { names_.remove(name); }
  [[nodiscard]] std::vector<caf::actor> find(const std::string& name, std::size_t count_max,
                                             signature_source wanted) override;
  [[nodiscard]] std::vector<std::string> missing_signatures(const std::string& name,
                                                            const caf::actor& actor,
                                                            signature_source wanted) override;
  void on_names_change(std::function<void(const std::string& name)> listener) override {
    names_.add_listener(std::move(listener));
  }
  void add_rooms(const std::shared_ptr<room_actors>& rooms) override;
  void add_port(std::shared_ptr<node::node_port> port) override;
  void remove_port(const std::shared_ptr<node::node_port>& port) override;
  [[nodiscard]] std::uint64_t view() const override { return view_now_; }
  [[nodiscard]] counts counted() const override {
    return {sent_count_, received_count_, refused_count_};
  }

  void open(const node_id& self, node_side node) override;
  void met(const node_id& member_id) override;
  void gone(const node_id& member_id) override;
  void missed(const node_id& member_id) override { send_hello(member_id, /*wants_reply=*/true); }
  void renewed(const node_id& self) override;
  void changed() override;
  void receive(const node_id& sender, std::string_view frame) override;
  [[nodiscard]] bool is_idle() override { return outbox_.is_idle(); }
  void flush_outbox() override;
  [[nodiscard]] std::size_t unread_bytes_for_names() const override;
  void close() override;
  void release_named() override { names_.release_all(); }

  void send(remote_proxy& target, caf::mailbox_element_ptr message) override;
  void send_link(actor_frame kind, const remote_proxy& target, caf::actor_id local_actor) override;
  void remember(const caf::strong_actor_ptr& local_actor) override {
    known_actors_.add(local_actor);
  }
  void send_to_room(const room_address& room, const caf::strong_actor_ptr& sender,
                    const caf::message& content) override;

 private:
  struct outgoing_frame {
    node_id target{};  // The empty id means all members.
    bytes frame{};     // An empty frame marks that a message for `target` was dropped.
    cluster::priority urgency = cluster::priority::control;
    caf::strong_actor_ptr requester{};  // The actor that gets an error if the frame is refused.
    caf::message_id id{};
    caf::actor_id ended_actor = 0;   // The actor whose end the frame reports, or 0.
    std::size_t admitted_bytes = 0;  // The bytes that count towards the node's backpressure.
    [[nodiscard]] actor_frame kind() const {
      return static_cast<actor_frame>(frame.view().front());
    }
    [[nodiscard]] bool is_envelope() const {
      return !frame.empty() && kind() == actor_frame::measured;
    }
    [[nodiscard]] bool changes_link() const {
      return kind() == actor_frame::link || kind() == actor_frame::unlink;
    }
  };
  /// The state for one other node.
  struct peer {
    /// The actors of this node whose end the peer wants to hear of.
    std::set<caf::actor_id> watched;
    /// The numbers of the views in which this node has met the peer, and the peer this node.
    std::uint64_t own_meeting = 0;
    std::uint64_t peer_meeting = 0;
    bool takes_sizes = false;  // Its hello has said that it knows `measured` frames.
  };

  caf::strong_actor_ptr make_proxy(caf::node_id node, caf::actor_id actor) override;
  void set_last_hop(caf::node_id*) override {}
  [[nodiscard]] caf::strong_actor_ptr new_proxy(caf::node_id node, caf::actor_id actor,
                                                const node_id& home);

  /// The signatures of a typed handle, each with its hash.
  using hashed_signatures = std::map<std::string, std::uint64_t>;
  [[nodiscard]] hashed_signatures signatures_of(signature_source wanted) const;
  [[nodiscard]] std::vector<std::string> missing_of(const hashed_signatures& wanted,
                                                    const std::string& name,
                                                    const caf::actor& actor);
  /// Returns the `interface` frame for a name of this node, or an empty text if its actor is not
  /// typed.
  [[nodiscard]] static std::string interface_frame(const named_actor& holder,
                                                   const caf::strong_actor_ptr& actor);
  /// Counts and logs a message that is not delivered, and sends the error to `requester`, if any.
  void refuse(const caf::error& error, const caf::strong_actor_ptr& requester, caf::message_id id);
  /// Refuses a message for another node. If no requester gets the error, that node gets a gap.
  void refuse_outgoing(const outgoing_frame& outgoing, const caf::error& error);
  /// Sends a gap to the node, unless one waits for it already.
  void report_drop(const node_id& target, bool affects_clients);
  /// Puts a frame into the outbox, or behind the earlier calls of `port`. Returns false if too many
  /// bytes wait.
  bool push(outgoing_frame&& outgoing, node::node_port* port = nullptr);
  void push(const node_id& target, const std::string& frame) { (void)push({target, bytes(frame)}); }
  void push_to_all(const std::string& frame) { push(node_id{}, frame); }
  void announce(const named_actor& entry);

  /// Returns the port through which this proxy's socket is reached, or null.
  [[nodiscard]] std::shared_ptr<node::node_port> port_for(const remote_proxy& target);
  [[nodiscard]] std::shared_ptr<node::node_port> port_for(std::string_view scope);
  void send_by_id(node::node_port& port, remote_proxy& target, caf::mailbox_element& message);
  /// Appends the addresses of the sender and of the sockets in an envelope.
  void append_addresses(const caf::node_id& target_system, const caf::strong_actor_ptr& sender,
                        std::vector<char>& frame);
  /// Gives the proxies their addresses. Call it after each decoding, because it also forgets the
  /// proxies that were made for unknown nodes.
  void learn_addresses(const node_id& sender, wire::reader addresses);

  /// Ends the proxies of a node that has gone.
  void lose_proxies(const caf::node_id& node);

  void drain_outbox();
  void send_frame(const outgoing_frame& outgoing);
  void send_room_frame(node::node_port& port, const room_address& room, outgoing_frame outgoing,
                       const caf::error& error);
  void report_missing_receiver(std::string_view name, caf::actor_id receiver, caf::message_id id,
                               const caf::type_erased_tuple& content);
  void send_control(const node_id& target, const bytes& frame);
  /// Sends a member all names of this node, and asks it again to report the end of each actor that
  /// has a proxy here. With `wants_reply`, the member answers with its own hello.
  void send_hello(const node_id& target, bool wants_reply);

  void on_hello(const node_id& sender, wire::reader frame);
  void on_watch(const node_id& sender, caf::actor_id actor);
  void on_ended(const node_id& sender, wire::reader frame);
  void on_link(const node_id& sender, actor_frame kind, wire::reader frame);
  void on_names(const node_id& sender, wire::reader frame);
  void on_envelope(const node_id& sender, const encoded_envelope& input);
  /// Keeps the service lane awake until `answer_count` rises, if `wait` begins.
  void await_answer(answer_wait& wait, const std::atomic<std::uint64_t>& answer_count);
  void stay_awake(answer_wait& wait, const std::atomic<std::uint64_t>& answer_count);
  void on_room_envelope(const node_id& sender, wire::reader frame, std::string_view sizes);
  /// Works like `decode_envelope`, but no handle of an actor arrives empty.
  [[nodiscard]] caf::error decode(const node_id& sender, const encoded_envelope& input,
                                  envelope& output);
  /// Returns the counter of the bytes from other nodes that wait in the actor's mailbox.
  [[nodiscard]] arrived_envelope::counter unread_of(caf::actor_id actor);
  [[nodiscard]] bool is_local(const caf::strong_actor_ptr& actor) const {
    return actor != nullptr && actor->node() == system_.node();
  }
  /// Returns the actor of this node with this number, or null if it has gone.
  [[nodiscard]] caf::strong_actor_ptr own_actor(caf::actor_id actor);

  caf::actor_system& system_;
  lane_group& lanes_;                                       // It may be used only while `is_open_`.
  const std::shared_ptr<const manual_clock> virtual_time_;  // Null unless a test controls the time.
  const bool
      is_driven_;  // True if a test controls the lanes or the time, so that no wait would end.
  const std::shared_ptr<lane> service_;
  log_limiter log_limiter_;
  std::atomic<std::uint64_t> sent_count_{0};
  std::atomic<std::uint64_t> received_count_{0};
  std::atomic<std::uint64_t> refused_count_{0};

  std::shared_mutex gate_;  // It is shared while `system_` is used, and exclusive in `close`.
  bool ended_ = false;
  std::vector<std::shared_ptr<node::node_port>> ports_;  // `gate_` guards the ports too.
  known_actors known_actors_;
  lost_sockets lost_sockets_;
  named_actors names_{[this](const named_actor& outgoing) { announce(outgoing); }};

  node_side node_;  // It is set before `is_open_`. Other threads may use only its `pressure`.
  std::atomic<bool> is_open_{false};
  handoff_queue<outgoing_frame> outbox_;
  std::string own_node_;  // CAF's id of this node, as CAF writes it. It is set before `is_open_`.
  std::mutex mutex_;      // It guards the next three members.
  /// The nodes for which an empty frame waits in the outbox, and whether it affects clients.
  std::map<node_id, bool> gaps_;
  actor_interfaces interfaces_;
  std::vector<std::weak_ptr<room_actors>> rooms_;

  // Only the service lane uses the members below.
  answer_wait local_answer_;
  answer_wait remote_answer_;
  burst_rule bursts_;
  std::vector<caf::node_id> unknown_nodes_;  // Nodes that are no members, but have ended proxies.
  directory::view_number view_;
  std::atomic<std::uint64_t> view_now_;
  std::map<node_id, peer> peers_;
  std::vector<outgoing_frame> sending_;
  std::size_t next_ = 0;
  std::unordered_map<caf::actor_id, arrived_envelope::counter> unread_;
  std::size_t forget_unread_at_ = 1024;
  caf::scoped_execution_unit unit_;
  caf::proxy_registry proxies_;  // It is the last member, because destroying it ends the proxies.
};

}  // namespace gossamer::detail
