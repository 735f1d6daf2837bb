// One boot of a node, without its sockets: membership, the room directory, the messages between
// nodes, and the services. `cluster_node` runs it in a server and in the test kit, and the
// simulator runs it in virtual time.
//
//     packets --> swim -+-> room_directory, service_hub --> exchange --> batches
//     batches ----------+---------------------------------> exchange --> messages, gaps, outcomes
//
// Pure: the driver reports what happens and the time, and gets the results through `transport` and
// `listener`. It calls `settle` at the end of each turn, and `tick` at `wake`.
//
// A member is *held* while it is down or lacks a link, and messages wait for it.
//
// The rules between the parts:
// - the exchange learns of a new member before the directory, and of a lost one after it;
// - the directory's frames are messages like any other, and each message names the change of the
//   directory that it depends on;
// - while a link is broken, the peer's interest may change unseen, so the directory distrusts it;
// - a link is watched while the directory filters for that peer, because a silent peer's joins may
//   be missing. All links are watched after a sign of trouble, and if services need a quorum.
#pragma once

#include "runtime/cluster/adapter.hpp"
#include "runtime/cluster/exchange.hpp"
#include "runtime/directory/room_directory.hpp"
#include "runtime/membership/swim.hpp"
#include "runtime/node/ended_members.hpp"
#include "runtime/node/final_messages.hpp"
#include "runtime/node/gap_detector.hpp"
#include "runtime/node/interest_confirmations.hpp"
#include "runtime/node/join_rule.hpp"
#include "runtime/node/metadata_publisher.hpp"
#include "runtime/node/node_votes.hpp"
#include "runtime/node/removal_ledger.hpp"
#include "runtime/node/service_hub.hpp"
#include "runtime/node/target_selector.hpp"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::node {

struct core_settings {
  membership::settings membership;
  directory::settings rooms;
  cluster::exchange_settings messages;
  /// True if seeds will come with `set_seeds`, even if `membership` has none.
  bool expects_seeds = false;
  room_routing routing = room_routing::filtered;
  /// The longest search for the cluster; see join_rule.hpp.
  duration join_time = seconds(5);
  /// The longest wait for `address_named`, before `join_time` begins.
  duration lookup_time{};
  /// The services have a quorum while the node hears from this many members, including itself.
  std::size_t members_min = 1;
  /// The core takes the times in it from the settings above, and announces its host.
  quorum::vote_settings votes{};
};

class node_core {
 public:
  /// Sends bytes to other nodes.
  class transport {
   public:
    /// Sends the datagrams, and the packets for links.
    virtual void transmit(const membership::actions& orders) = 0;
    /// Sends a batch of messages. The batch may be lost if there is no link.
    virtual void transmit(const membership::member_record& target,
                          const cluster::batch_parts& batch) = 0;
    /// Closes the connection to this member, and reports that with `link_broken`. `error` is empty
    /// if the reason is that the connection was silent.
    virtual void close_link(const membership::member_record& target, error_code error) = 0;
    /// Saves the list, and then calls `host_votes::saved`. Only `vote_settings::has_folder` needs
    /// it.
    virtual void save(const quorum::saved_votes& /*content*/) {}

   protected:
    ~transport() = default;
  };

  /// Gets the results of the core. Its functions may call the core, except `settle` and the
  /// functions that change membership.
  class listener {
   public:
    /// Reports a change of membership, which the directory and the exchange already know.
    virtual void on_member(const membership::notice& notice) = 0;
    /// Reports the actions of the directory, whose frames the core has already sent.
    virtual void on_directory(const directory::actions& done) = 0;
    virtual void on_link(const cluster::link_notice& notice) = 0;
    /// Reports that a member has gone, or that messages to or from it are lost. The client requests
    /// and WebSockets that are forwarded between the two nodes must then end.
    virtual void on_lost(const node_id& peer_id) = 0;
    /// Reports that removals of that node will never arrive; see removal_ledger.hpp.
    virtual void on_missed_removals(const node_id& /*source*/) {}
    /// Reports, once for each member, that none of its servers has the scope of a server here.
    virtual void on_other_scope(const node_id& /*peer_id*/, std::string_view /*peer_scope*/) {}
    /// Gets the messages that are neither for the directory nor for a service. Report each one to
    /// the exchange when it is consumed.
    virtual void on_message(cluster::exchange_effects::delivery delivery) = 0;
    /// Works like `on_message`, for consecutive broadcasts of one node to one namespace.
    virtual void on_events(std::span<cluster::arrived_message> events) {
      for (auto& event : events) on_message(std::move(event));
    }

   protected:
    ~listener() = default;
  };

  /// `network`, `owner` and `random` must outlive the core.
  node_core(transport& network, listener& owner, const core_settings& settings,
            random_source& random, time_point now);

  // Membership.
  void start(time_point now);
  void set_seeds(time_point now, std::vector<membership::address> seeds);
  void address_named(time_point now) { join_rule_.address_named(now); }
  void contact(time_point now, const membership::address& endpoint);
  /// See `swim::met_outdated`.
  void met_outdated(time_point now, const membership::member_record& peer);
  void move_to(time_point now, const membership::address& endpoint);
  void set_unwell(time_point now, bool is_unwell);
  void drain(time_point now);
  /// See `clientless_metadata`.
  void set_clientless(bool is_clientless) { metadata_.set_clientless(is_clientless); }
  /// Call it repeatedly before `leave`. Returns true when the messages from before the first call
  /// are confirmed, or their receivers cannot be reached, and the host has given up its vote.
  [[nodiscard]] bool has_flushed();
  /// Says goodbye to the cluster. Members that have not confirmed the last messages get a gap.
  /// Telling them delays the goodbye by three rounds of gossip.
  void leave(time_point now);

  // What arrives.
  void receive_packet(time_point now, const membership::address& source, std::string_view packet,
                      membership::channel channel);
  /// Takes a batch from a link. `sender` and `target` are the ids that the link frame names.
  void receive_batch(time_point now, const node_id& sender, const node_id& target,
                     std::string_view batch);

  // Events of the link to the node at `endpoint`.
  void link_opened(time_point now, const membership::address& endpoint);
  /// Reports a sign of life: bytes have arrived, and no lane of that node was stalled.
  void link_alive(time_point now, const membership::address& endpoint);
  /// Reports that bytes move on the connection; see `cluster::exchange::transferred`.
  void link_transferred(time_point now, const membership::address& endpoint, bool incoming,
                        bool outgoing);
  void link_broken(time_point now, const membership::address& endpoint);
  /// Reports that the node's machine refuses connections, so its process has ended.
  void link_refused(time_point now, const membership::address& endpoint);

  // This node's rooms.
  void change_interest(time_point now, const directory::room_key& room, directory::joiner kind,
                       bool joined);
  /// Sends the changes of this node's rooms at once. After many calls in 10 ms, or while a busy
  /// node paces its writes, the changes wait and are sent together.
  void publish_interest(time_point now);
  /// Sends all changes of this node's rooms ahead of the next message.
  void flush_interest(time_point now);
  /// Calls the requester when all living members have confirmed this node's rooms, or after a
  /// second, with the names of those that have not. Held members are named without a wait.
  void when_published(time_point now, cluster::requester<std::vector<std::string>> caller);
  /// Works like `when_published` for one socket: it waits only for these rooms, and names a late
  /// member without a wait (interest_confirmations.hpp). It may call the requester at once.
  void when_joined(time_point now, std::span<const directory::room_key> rooms,
                   cluster::requester<std::vector<std::string>> caller);

  // Messages to members.
  [[nodiscard]] std::vector<node_id> others() const { return selector_.others(); }
  /// Returns the members that may have any of these rooms, or all if there are no rooms. Publishes
  /// this node's own rooms first. `content` describes the message that they will get.
  [[nodiscard]] std::vector<node_id> interested(time_point now,
                                                std::span<const directory::room_key> rooms,
                                                const directory::room_message& content);
  /// Returns the targets of a request for these rooms; see `target_selector::to_ask`. Publishes
  /// this node's own rooms first.
  [[nodiscard]] std::vector<node_id> to_ask(time_point now,
                                            std::span<const directory::room_key> rooms,
                                            bool follows_join);
  /// Adds the members that get a request although they have no known receivers; see `room_routing`.
  void add_unlikely(std::vector<node_id>& targets) const { selector_.add_unlikely(targets); }
  [[nodiscard]] room_routing routing() const { return selector_.routing(); }
  /// Sends after everything that was sent to these members before.
  /// Errors: too_large, malformed. The members then get a gap, unless the message is optional or
  /// belongs to a request.
  error_code send(time_point now, std::span<const node_id> targets, const cluster::message& message,
                  cluster::priority urgency);
  /// Sends an event or a command as `room_routing` says. A held message also goes to the members
  /// that are silent or down, and gets its serial. Do not call it while the node `is_joining`.
  /// Returns the receivers, without those that have got it only because the routing is
  /// `unfiltered`. Errors: those of `send`. `removed` has the keys of the rooms that a removal
  /// selects.
  result<std::vector<node_id>> publish(time_point now, std::span<const directory::room_key> rooms,
                                       cluster::message& message, cluster::priority urgency,
                                       std::span<const std::uint64_t> removed = {});
  /// Consumes a message for which this node has no server. A request is refused.
  void decline(time_point now, const cluster::receipt& receipt, const cluster::message& message);
  /// Destroys the requesters of this owner, without calling them.
  void abandon(const void* owner);

  /// Runs the timers. Membership only acts if `datagrams_read`: after a pause, the answers that
  /// have waited must count before any member is suspected.
  void tick(time_point now, std::uint64_t wall_microseconds, bool datagrams_read = true);
  /// Tells the services once if this node was paused, or has lost its lease. `tick` and `settle` do
  /// that too.
  void notice_pause(time_point now);
  /// Returns the time after which `notice_pause` may have something to tell.
  [[nodiscard]] time_point pause_deadline() const {
    return std::min(swim_.pause_deadline(), votes_.kept_until());
  }
  /// Delivers what has arrived, and sends what waits.
  void settle(time_point now);
  [[nodiscard]] time_point wake() const;

  /// See `listener::on_other_scope`.
  void report_other_scope(const node_id& peer_id, std::string_view peer_scope) {
    listener_.on_other_scope(peer_id, peer_scope);
  }
  /// Executes what a call of `directory()` has returned.
  void execute(time_point now, const directory::actions& orders);
  [[nodiscard]] directory::room_directory& directory() { return directory_; }
  [[nodiscard]] const directory::room_directory& directory() const { return directory_; }
  [[nodiscard]] cluster::exchange& exchange() { return exchange_; }
  [[nodiscard]] const cluster::exchange& exchange() const { return exchange_; }
  [[nodiscard]] const join_waits& waits() const { return confirmations_.waits(); }
  [[nodiscard]] gap_detector& gaps() { return gaps_; }
  [[nodiscard]] service_hub& services() { return services_; }
  [[nodiscard]] const service_hub& services() const { return services_; }
  [[nodiscard]] node_votes& votes() { return votes_; }
  [[nodiscard]] const node_votes& votes() const { return votes_; }
  [[nodiscard]] const membership::swim& swim() const { return swim_; }
  [[nodiscard]] const membership::member_record& self() const { return swim_.self(); }
  /// Returns the living member with this address, or null.
  [[nodiscard]] const membership::member* living_at(const membership::address& endpoint) const;

  /// Returns the name of a node, which may be this node, or its id as text if it is unknown.
  [[nodiscard]] std::string name_of(const node_id& peer_id) const;

  /// Returns the verdict of join_rule.hpp at the last `settle`. Readiness, key owners and services
  /// follow it.
  [[nodiscard]] bool has_joined() const { return join_rule_.has_joined(); }
  [[nodiscard]] bool is_joining() const { return join_rule_.is_joining(); }
  /// Returns true if there is no node to which a message could go, now or later.
  [[nodiscard]] bool is_alone() const {
    return swim_.live().empty() && exchange_.absent().empty() && !is_joining();
  }
  /// Returns true if the link to this living member works, or has worked until moments ago.
  [[nodiscard]] bool reaches(const node_id& peer_id) const {
    return !never_linked_.contains(peer_id) && !exchange_.is_held(peer_id);
  }
  /// Returns how many living members are only known from gossip.
  [[nodiscard]] std::size_t never_linked_count() const { return never_linked_.size(); }
  /// Returns the names of the held members whose process may be alive.
  [[nodiscard]] std::vector<std::string> missing() const;
  /// Returns the held members whose work the services have taken over, because they are down or
  /// seem to have ended.
  [[nodiscard]] const std::set<node_id>& taken_over() const { return taken_over_; }
  /// Returns the living members whose link is missing.
  [[nodiscard]] const std::set<node_id>& unlinked() const { return metadata_.unlinked(); }
  /// Returns the unreachable member because of which this node must be unready, or null. See
  /// partial_partition.hpp.
  [[nodiscard]] const membership::member* yields() const;
  /// Returns true for a member that answers no probes, and whose machine refuses connections.
  [[nodiscard]] bool has_ended(const membership::member& peer) const {
    return peer.state != membership::status::alive && refusing_.contains(peer.record.id);
  }
  /// Returns a count that grows when other nodes may have taken this node for dead.
  [[nodiscard]] std::uint64_t refutations() const {
    return self().incarnation - metadata_.own_updates();
  }

 private:
  void say_goodbye_if_due(time_point now);
  void restart_protocols(time_point now, const cluster::link_notice& notice);
  void report_gaps();
  void execute(time_point now, const membership::actions& orders);
  void on_member(time_point now, const membership::notice& notice);
  [[nodiscard]] bool gives_way_to(const membership::member_record& outdated) const;
  void on_down(time_point now, const node_id& peer_id);
  void on_gone(time_point now, const membership::notice& notice);
  void abandoned_by(time_point now, const membership::member_record& source,
                    removal_ledger::source_state state);
  void hear_removals(time_point now, const node_id& sender, const cluster::removal_report& report);
  void note_removal(const node_id& source, cluster::message& message);
  [[nodiscard]] bool predates_start(cluster::message& message) const;
  void update_ended(time_point now, const node_id& peer_id);
  void send_member_list(time_point now, std::span<const node_id> targets);
  void on_link(time_point now, const cluster::link_notice& notice);
  void deliver_all(time_point now, std::span<cluster::arrived_message> arrivals);
  void deliver(time_point now, cluster::exchange_effects::delivery delivery);
  void lose_connection(time_point now, const node_id& peer_id);
  void lose(const node_id& peer_id);
  void settle_exchange(time_point now);
  bool prepare_message(time_point now, std::span<const directory::room_key> rooms,
                       const directory::room_message& content);
  void check_joined(time_point now);
  void ask_for_confirmations(time_point now);
  [[nodiscard]] std::vector<std::string> go_on_without(time_point now,
                                                       std::span<const node_id> unconfirmed);
  [[nodiscard]] time_point issue_time(time_point now, const directory::send& order) const;

  transport& transport_;
  listener& listener_;
  join_rule join_rule_;
  metadata_publisher metadata_;
  const time_point started_at_;
  const bool needs_quorum_;
  membership::swim swim_;
  directory::room_directory directory_;
  cluster::exchange exchange_;
  target_selector selector_;
  node_votes votes_;
  service_hub services_;
  gap_detector gaps_{*this};
  removal_ledger removals_;

  interest_confirmations confirmations_;
  time_point publishing_since_ = time_point::min();
  int publications_since_ = 0;
  bool interest_changed_ = false;  // True if the rooms have changed since the last flush.

  std::set<node_id> refusing_;  // The members whose machines refuse this node or another.
  ended_members proofs_;
  std::set<node_id> never_linked_;  // The members whose link has not worked since they came up.
  std::set<node_id> taken_over_;
  std::optional<final_messages> final_messages_;  // Empty until this node begins to leave.
  time_point swim_wake_ = time_point::max();
  time_point directory_wake_ = time_point::max();
  time_point leave_at_ = time_point::max();
  time_point reconcile_at_ = time_point::max();
  time_point noticed_pause_ = time_point::max();  // The last pause deadline that has passed.
};

}  // namespace gossamer::node
