// Carries the messages and requests between this node and all other nodes, over connections that
// may break. It has a `peer_channel` for each of them.
//
// Pure. The owner reports members, connections, bytes and time, and executes what `take`
// returns. Two nodes that meet exchange a hello first: their versions and windows. A held message
// (`retention_of`) that `send` accepts arrives once and in order, or the peer gets a `gap` notice,
// or one of the two nodes never returns.
//
// A member that is down, or whose link is missing, is *held* for `hold_time`: held messages wait
// for it, and requests name it without waiting. *Removals*, the commands that make sockets leave
// rooms or disconnect, reach it after that time too.
//
//     send, request -> outgoing_link -> batches -> connection      (to each peer)
//
//     connection -> receive -> incoming_link -+-> messages: deliveries
//                                             +-> answers: outcomes of requests
//
// Limits: those of the links and of the tables of requests. Bytes from a node that is not a member
// are ignored.
// Errors: errc::unknown_peer, errc::dropped, errc::too_many_requests, and those of the codec. After
//   an error of `receive` close the connection; `reason` says why.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/errc.hpp"
#include "runtime/cluster/exchange_effects.hpp"
#include "runtime/cluster/member.hpp"
#include "runtime/cluster/peer_channel.hpp"
#include "runtime/cluster/peer_schedule.hpp"

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::cluster {

struct exchange_counters {
  std::uint64_t from_strangers = 0;  // Batches from nodes that are not members.
  /// Batches that were malformed, of a wrong version, over the window or out of order.
  std::uint64_t refused_batches = 0;
};

class exchange {
 public:
  explicit exchange(const exchange_settings& settings)
      : context_(std::make_unique<exchange_context>(settings)) {}

  // Members.
  /// Adds a member, or notes its return. `was_apart` says that this node may have served clients
  /// without it. The member then sends the removals from before their meeting.
  void member_up(const member& identity, time_point now, bool was_apart = false);
  /// Notes that the member has been down from `since` on. It may return.
  void member_down(const node_id& peer_id, time_point since);
  /// Forgets a member that has left, or that a later boot has replaced.
  void member_gone(const node_id& peer_id);
  /// While a member's process seems to have ended, requests name it as gone.
  void set_ended(const node_id& peer_id, bool has_ended);
  /// Call it when this node continues with another id. Its peers see a new member, so all links
  /// have a gap. Answers to earlier requests go to the old id, so those requests end by timeout.
  /// Renew the directory too, before the next `take`.
  void renewed(time_point now);
  [[nodiscard]] bool is_up(const node_id& peer_id) const;
  /// Returns true if requests do not wait for this member.
  [[nodiscard]] bool is_held(const node_id& peer_id) const;
  /// Returns the members that are down and must be given each held message: to keep it, or to note
  /// that they have a gap.
  [[nodiscard]] const std::set<node_id>& absent() const { return absent_; }
  [[nodiscard]] bool has_issued_removals() const { return context_->last_removal != 0; }
  /// Returns the peers that cannot be reached, and would have a gap if this node ended now. Peers
  /// whose hold is over are added, the latest first, only while the list is shorter than
  /// `count_wanted`. O(peers).
  [[nodiscard]] std::vector<node_id> unreached(std::size_t count_wanted) const;

  // Connections.
  void connection_opened(const node_id& peer, time_point now);
  void connection_lost(const node_id& peer, time_point now);
  /// Reports progress on a connection, so that a large message on a slow one does not look like
  /// silence. `incoming` says that bytes have arrived, or that congestion explains why none have.
  /// `outgoing` says that the peer's machine has taken bytes.
  void transferred(const node_id& peer, bool incoming, bool outgoing, time_point now);
  /// Says whether this node must learn soon of a failure of this link, even if it awaits no credit;
  /// see `link_settings::heartbeat_interval`. That is so for a new member.
  void set_watched(const node_id& peer_id, bool is_watched);
  /// Watches all links for this time. If they were not all watched, they get a heartbeat at once.
  void watch_all(duration time, time_point now);

  // Sending.
  /// Makes all later messages depend on this change of the node's room directory. Call it with
  /// `room_directory::head` after each action of the directory.
  void set_directory_head(std::uint64_t change) { context_->head = change; }
  [[nodiscard]] error_code send(const node_id& target, const message& content, priority urgency,
                                time_point now);
  /// Sends a message to several peers, and encodes it only once. Returns the peers to which it
  /// could not be sent, with the reason.
  std::vector<std::pair<node_id, error_code>> send(std::span<const node_id> targets,
                                                   const message& content, priority urgency,
                                                   time_point now);
  /// Sends a message with the next batch to that peer, and causes no write for it before
  /// `deadline`. The next heartbeat takes the message along at the latest.
  [[nodiscard]] error_code send_by(const node_id& target, const message& content,
                                   time_point deadline, time_point now);
  /// Sends all that is deferred, and makes the peers confirm at once what they have.
  void ask_for_credit();
  /// Sends a request to each node in `targets`, and sets the request's id. The message is
  /// fetch_sockets, fetch_rooms, count_sockets or server_emit_ack. The outcome also names the held
  /// members that are down.
  [[nodiscard]] result<request_id> request(std::span<const node_id> targets, message query,
                                           duration timeout, time_point now,
                                           requester<request_outcome> caller = {});
  /// Emits to the sockets of each of `targets`, and gathers their acks. The `unlikely` members have
  /// no known receivers. They get the event too, and their acks count, but their silence is no
  /// failure; see ack_gatherer.hpp.
  [[nodiscard]] result<request_id> request_acks(std::span<const node_id> targets,
                                                broadcast_ack event, time_point now,
                                                requester<ack_outcome> caller = {},
                                                std::span<const node_id> unlikely = {});
  /// Ends the requests of this owner without an outcome.
  void abandon(const void* owner) { context_->tracker.abandon(owner); }
  /// Returns the longest queue of a peer that makes progress, in bytes, at the last `take`. The
  /// owner must slow its sources while this is over `link_settings::queue_bytes_max`.
  [[nodiscard]] std::size_t pressure() const {
    return schedule_.highest_pressure(/*is_lagging=*/false);
  }
  /// Returns the same for the lagging peers, which `pressure` leaves out. They may slow only the
  /// sources that can wait alone.
  [[nodiscard]] std::size_t lagging_pressure() const {
    return schedule_.highest_pressure(/*is_lagging=*/true);
  }
  /// Marks the peers whose queues stay full for `period` as lagging (see `outgoing_link`), and
  /// returns the new ones.
  std::vector<node_id> mark_lagging(time_point now, duration period = {});

  // Receiving.
  [[nodiscard]] error_code receive(const node_id& sender, std::string_view batch_bytes,
                                   time_point now);
  /// Returns the text for the log, and for the peer, when the connection is closed because of this
  /// error.
  [[nodiscard]] std::string reason(const node_id& peer, error_code error) const;
  /// Notes that a delivered message is for `lanes`, and returns the lanes that may get it. The
  /// other lanes hold too much of the link's window, so they miss the message, and the owner must
  /// report that gap. See `incoming_link::assign` for `count`.
  [[nodiscard]] lane_set assign(const node_id& sender, const message_place& place, lane_set lanes,
                                priority urgency, time_point now, std::size_t count = 1);
  /// Reports that these lanes have handled the message.
  void consumed(const node_id& sender, const message_place& place, time_point now,
                lane_set lanes = ~lane_set{0});
  /// Reports that the lane has handled this message, and all earlier ones that it got from
  /// `sender`.
  void consumed_through(const node_id& sender, const message_place& place, lane_index lane,
                        time_point now);

  /// Returns what must be done now. Call it at the end of each turn.
  [[nodiscard]] exchange_effects take(time_point now);
  /// Returns when to call `take` next.
  [[nodiscard]] time_point wake() const;
  /// Returns the time from which `take` also sends the messages with `priority::paced`.
  [[nodiscard]] time_point next_round() const { return context_->pacer.opens_at(); }
  /// Reports how many operations wait for confirmations of the peers. Many make the rounds longer.
  void set_waiting(std::size_t count, time_point now) { context_->pacer.set_waiting(count, now); }
  /// Reports a join that waits for no peer. Many make the rounds longer too.
  void note_join(time_point now) { context_->pacer.note_operation(now); }

  /// Returns the sending end of the link to a peer, and the link's state, or null or nothing if
  /// that node is no member.
  [[nodiscard]] const outgoing_link* outgoing(const node_id& peer) const;
  [[nodiscard]] std::optional<link_state> state_of(const node_id& peer) const;
  /// Returns the receiving end of the link from a peer. It also exists for a member that is dead
  /// and may return.
  [[nodiscard]] const incoming_link* incoming(const node_id& peer) const;
  /// Returns the peer's hello, or null if it has sent none.
  [[nodiscard]] const hello* hello_of(const node_id& peer) const;
  /// Converts a time of the peer's steady clock to this node's clock. The result is the clock's
  /// epoch for an unknown peer. See peer_clock.hpp.
  [[nodiscard]] time_point to_local(const node_id& peer, time_point remote, time_point now) const;
  /// Returns the members from which no batch has arrived since that time. O(peers).
  [[nodiscard]] std::vector<node_id> silent_since(time_point since) const;
  /// Returns true if `silent_since` would return this member.
  [[nodiscard]] bool is_silent_since(const node_id& peer_id, time_point since) const;
  /// Returns the bytes that wait for a peer, also if it is down.
  [[nodiscard]] std::size_t queued_bytes(const node_id& peer) const;
  [[nodiscard]] const outgoing_counters* sent_to(const node_id& peer) const;
  /// Returns the serial of the last removal of this peer that may never arrive, or 0.
  [[nodiscard]] std::uint64_t missed_removal(const node_id& id) const;
  [[nodiscard]] const pending_requests& requests() const { return context_->tracker.requests(); }
  [[nodiscard]] const ack_gatherer& acks() const { return context_->tracker.acks(); }
  [[nodiscard]] const exchange_counters& counters() const { return counters_; }

 private:
  /// How many dead nodes are remembered, so that their links can continue from the same state.
  static constexpr std::size_t remembered_max = 1024;

  /// Returns the channel to this node, or null unless the node is a member that is up.
  [[nodiscard]] peer_channel* living(const node_id& id);
  [[nodiscard]] const peer_channel* living(const node_id& id) const;
  /// Returns the members with these ids, and the held members that are down.
  [[nodiscard]] std::vector<member> members_to_ask(std::span<const node_id> ids) const;
  template <class Table>
  void send_request(Table& waiting, request_id id, std::span<const member> members,
                    const message& content, priority urgency, time_point now);
  /// Forgets the member with the oldest hold if more than `remembered_max` members are down.
  void forget_surplus();
  /// Makes the next `take` serve the peer. Every function that changes a channel calls this.
  void touch(peer_channel& peer) { schedule_.touch(peer.schedule_entry()); }
  void serve(peer_channel& peer, time_point now);

  /// The channels refer to the context, so it must stay in place when the exchange is moved.
  std::unique_ptr<exchange_context> context_;
  std::map<node_id, peer_channel> peers_;
  peer_schedule schedule_;
  std::set<node_id> absent_;
  std::size_t living_count_ = 0;
  std::uint64_t last_session_ = 0;
  exchange_counters counters_;
};

}  // namespace gossamer::cluster
