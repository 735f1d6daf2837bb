// One node of a cluster: connects membership, the room directory and the messages between nodes
// with sockets and time.
//
//     gossip_socket --> swim -+-> room_directory --> exchange --> node_links
//     discovery ------> swim -+                                    |
//     node_links -> packets -> swim;  batches -> exchange <----------+
//
// `tests/simulation/wired_node` connects the same objects in the same way, and tests the rules for
// that. This file decides nothing.
//
// Runs on: the service lane, except where marked.
// Owns: all sockets and links of the node.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/cluster/port.hpp"
#include "runtime/directory/room_directory.hpp"
#include "runtime/discovery/discovery.hpp"
#include "runtime/discovery/peer_store.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/log_brake.hpp"
#include "runtime/links/crypto/aead_openssl.hpp"
#include "runtime/links/node_links.hpp"
#include "runtime/membership/envelope.hpp"
#include "runtime/membership/swim.hpp"
#include "runtime/net/gossip_socket.hpp"
#include "runtime/net/node_address.hpp"
#include "runtime/node/cluster_settings.hpp"
#include "runtime/node/lane_pulse.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::links {

/// A member for people and programs. `state` of this node itself is always alive.
// clang-tidy: see membership::member_record.
// NOLINTNEXTLINE(bugprone-exception-escape)
struct member_view {
  membership::member_record record;
  membership::status state = membership::status::alive;
  time_point since;       // of this state
  duration round_trip{};  // of the last ping; 0 if there was none
  bool linked = false;
  std::size_t queued_bytes = 0;  // wait for the peer
  std::size_t credit_bytes = 0;  // may still be sent before the peer must confirm some
  std::uint64_t dropped = 0;     // messages that did not reach the peer
};

/// All that a node knows about its cluster, at one moment.
struct cluster_view {
  time_point at;
  std::vector<member_view> members;  // this node first, and then the others by name
  std::size_t health = 0;            // 0: good; see membership::local_health
  membership::counters membership;
  link_counters links;
  std::string key_names;  // the key in use first
  // The node's owner adds these.
  bool is_member = true;     // false once this node has said goodbye, or lost its name
  std::uint64_t number = 0;  // see directory::view_number
  struct {
    std::uint64_t sent = 0;
    std::uint64_t received = 0;
    std::uint64_t refused = 0;
  } letters{};  // between actors of two nodes
};

class cluster_node final : private link_events,
                           private gossip_socket::receiver,
                           private flushable,
                           private timer {
 public:
  /// Reports every notice of membership. It may not change the node.
  using listener = std::function<void(const membership::notice&)>;

  /// Binds the sockets. `lanes` must outlive the node.
  /// Errors: a sentence for the operator.
  [[nodiscard]] static checked<std::unique_ptr<cluster_node>> open(
      lane_group& lanes, cluster_settings settings, const carrier_factory& make_carrier,
      listener tell);
  ~cluster_node() override;

  // -- messages, for node_port --------------------------------------------------------------------

  /// The other members.
  [[nodiscard]] std::vector<node_id> others() const;
  /// Those that are interested in any of these rooms. Publishes this node's own interest first.
  [[nodiscard]] std::vector<node_id> interested(std::span<const directory::room_key> rooms);
  /// Why a message to these rooms reaches that member, or does not.
  [[nodiscard]] directory::room_directory::cause why(
      const node_id& id, std::span<const directory::room_key> rooms) const {
    return directory_->why(id, rooms);
  }
  /// Sends after everything that was sent to these members before. Messages leave at the end of the
  /// turn. What a member cannot get is counted; then this returns false.
  bool send(std::span<const node_id> to, const cluster::message& m, cluster::priority how);
  /// To one node. Errors: link_full and others of cluster::errc.
  [[nodiscard]] error_code send(const node_id& to, const cluster::message& m,
                                cluster::priority how);
  /// Null if that node is no member.
  [[nodiscard]] const cluster::outgoing_link* link_to(const node_id& id) const {
    return exchange_->outgoing(id);
  }
  /// True if all members with a link have confirmed all messages of this node.
  [[nodiscard]] bool is_idle() const;
  /// These members are told to let sockets join rooms.
  void expect(std::span<const node_id> who, std::span<const directory::room_key> rooms);
  /// `done` is called once, in a later turn. False if the question cannot be sent: then never.
  [[nodiscard]] bool ask(std::span<const node_id> of, cluster::message question, duration timeout,
                         cluster::port::outcome_handler done);
  [[nodiscard]] bool ask(std::span<const node_id> of, cluster::broadcast_ack question,
                         cluster::port::acks_handler done);
  /// Gets the messages of other members, and reports each to `handled`. Call it before the first
  /// one arrives.
  using receiver = std::function<void(const cluster::receipt& of, cluster::message&& what)>;
  void set_receiver(receiver to) { receiver_ = std::move(to); }
  [[nodiscard]] cluster::lane_set assign(const cluster::receipt& of, cluster::lane_set to,
                                         cluster::priority how);
  void handled(const cluster::receipt& of, cluster::lane_set by = ~cluster::lane_set{0});

  /// There is no server for this message. A question gets `refused`.
  void decline(const cluster::receipt& of, const cluster::message& what);

  void change_interest(const directory::room_key& room, directory::joiner who, bool joined);
  /// Tells the others at once. After many changes in 10 ms, the rest is told together.
  void publish_interest();
  /// Calls `done` when all living members have confirmed the interest of this node, or after a
  /// second, with the names of the others.
  void when_published(cluster::port::published_handler done);
  void change_count(std::uint64_t key, std::int32_t by);
  /// The sum over the other nodes.
  [[nodiscard]] std::uint64_t count_elsewhere(std::uint64_t key) const {
    return directory_->count_elsewhere(key);
  }
  /// Gets each sum over the other nodes that has changed.
  using count_listener = std::function<void(std::uint64_t key, std::uint64_t sum)>;
  void set_count_listener(count_listener to) { count_listener_ = std::move(to); }

  /// Told of each member whose link has broken, and of each that has gone.
  using loss_listener = std::function<void(const node_id& who)>;
  void set_loss_listener(loss_listener to) { loss_listener_ = std::move(to); }
  /// Told of each member from which messages are missing.
  void set_gap_listener(loss_listener to) { gap_listener_ = std::move(to); }

  /// Tells the others that this node will leave soon. It stays a member.
  void drain();
  /// Announces that this node leaves, and calls `done` when the others have had time to hear it.
  void leave(std::function<void()> done);

  [[nodiscard]] const membership::member_record& self() const { return swim_->self(); }
  /// With nodes that have left or died lately and have not returned.
  [[nodiscard]] cluster_view view() const;
  /// Of the cluster. Without a key, the node speaks without encryption until it ends.
  [[nodiscard]] membership::key_ring& keys() { return envelope_->keys(); }
  /// The names of the keys, the primary key first.
  [[nodiscard]] std::string key_names() const;
  [[nodiscard]] const membership::swim& membership() const { return *swim_; }
  [[nodiscard]] const node_links& links() const { return *links_; }
  [[nodiscard]] const gossip_socket& datagrams() const { return *gossip_; }

 private:
  cluster_node(lane_group& lanes, cluster_settings settings, listener tell);
  [[nodiscard]] std::optional<complaint> bind(const carrier_factory& make_carrier);
  void start_cores(const membership::address& own);
  void join();

  void on_datagram(const membership::address& from, std::string_view bytes) override;
  void on_packet(const membership::address& from, std::string_view packet) override;
  void on_batch(const node_id& from, const node_id& to, std::string_view batch) override;
  void on_alive(const membership::address& from) override;
  void on_broken(const membership::address& at) override;
  void on_lanes(const lane_pulse::state& found);
  void flush() override;
  void on_timer(time_point now) override;

  void carry_out(const membership::actions& todo);
  void carry_out(const directory::actions& todo);
  void on_notice(const membership::notice& n);
  void report(const membership::notice& n) const;
  void tell_cores(const membership::notice& n);
  void renewed(const membership::member_record& r);
  [[nodiscard]] const membership::member* living_at(const membership::address& at) const;
  void settle();
  void deliver(cluster::exchange_effects::delivery d);
  void report(const cluster::link_notice& n);
  void finish_publications();
  void remember_dropped(const std::string& name, std::uint64_t more);
  /// By its current link alone.
  [[nodiscard]] std::uint64_t dropped_now(const node_id& peer) const;
  [[nodiscard]] std::uint64_t dropped(const membership::member_record& peer) const;
  void transmit(const cluster::exchange_effects::outgoing_batch& b);
  void remember_members();
  [[nodiscard]] link_attempt::identity identity() const;
  [[nodiscard]] cluster::exchange& touch_exchange();

  lane_group& lanes_;
  lane& home_;
  const cluster_settings settings_;
  const listener tell_;
  receiver receiver_;
  count_listener count_listener_;
  loss_listener loss_listener_;
  loss_listener gap_listener_;
  aead_openssl cipher_;
  std::optional<membership::envelope> envelope_;
  std::unique_ptr<peer_store> store_;
  std::unique_ptr<gossip_socket> gossip_;
  std::optional<membership::swim> swim_;
  std::optional<directory::room_directory> directory_;
  std::optional<cluster::exchange> exchange_;
  std::unique_ptr<node_links> links_;
  std::unique_ptr<discovery> discovery_;
  std::optional<lane_pulse> pulse_;
  std::function<void()> left_;
  std::map<std::string, std::uint64_t> dropped_before_;  // by name: what earlier links have lost
  std::map<cluster::request_id, cluster::port::outcome_handler> questions_;
  std::map<cluster::request_id, cluster::port::acks_handler> ack_questions_;
  log_brake brake_;
  struct publication {
    std::uint64_t head = 0;  // of the directory
    time_point until;
    cluster::port::published_handler done;
  };
  std::deque<publication> publications_;
  time_point publishing_since_ = time_point::min();
  int publications_since_ = 0;
  bool interest_changed_ = false;  // since it was last published

  time_point started_at_;
  bool touched_ = true;
  bool has_left_ = false;
  time_point swim_wake_ = time_point::max();
  time_point directory_wake_ = time_point::max();
  time_point exchange_wake_ = time_point::max();
  time_point reconcile_at_ = time_point::max();
};

}  // namespace gossamer::links
