// Finds the *gaps*, the losses of messages, that the numbers of a link cannot show, because the
// messages never entered the link or their source has ended. A *serial* numbers this node's
// broadcasts and removals; see runtime/cluster/message.hpp.
//
// - Two nodes meet late. Each says when it last published (`earlier_events`), which is a gap for a
//   node that had clients by then, or may have taken over the sessions of such clients.
// - A source filters by rooms while a peer's join is delayed. It reports what it has skipped
//   (`rooms_skipped`), which is a gap if the peer had joined such a room.
// - A source ends while it holds messages. Its gossip names their targets, and each member passes
//   that on to them (`source_ended`), since they may have been cut off from gossip too.
// - Sessions move while a source is silent. Their new node asks it later whether they have missed
//   a message (`cursor_query`).
//
// Pure. `node_core` owns it.
// Limits: the last `filtered_max` rooms of filtered events. Earlier events count for all rooms.
#pragma once

#include "runtime/cluster/exchange.hpp"
#include "runtime/cluster/removal_index.hpp"
#include "runtime/directory/key.hpp"
#include "runtime/membership/record.hpp"
#include "runtime/node/serial_set.hpp"

#include <boost/container/small_vector.hpp>

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <map>
#include <span>
#include <string>
#include <utility>
#include <vector>

namespace gossamer::node {

class node_core;

class gap_detector {
 public:
  static constexpr std::size_t filtered_max = 32'768;

  /// `core` must outlive the detector.
  explicit gap_detector(node_core& core) : core_(core) {}

  // What happens on this node.
  void client_arrived(time_point now) { first_client_at_ = std::min(first_client_at_, now); }
  /// Returns the earliest time at which a session of this node may have begun.
  [[nodiscard]] time_point sessions_since() const {
    return has_moved_sessions_ ? time_point::min() : first_client_at_;
  }
  void published(time_point time) { published_at_ = std::max(published_at_, time); }
  /// Gives a message the next serial, if its type has one. `is_filtered` says that `filtered`
  /// follows. `removed` has the keys of the rooms that a removal selects.
  void count(cluster::message& message, bool is_filtered, std::span<const std::uint64_t> removed);
  [[nodiscard]] std::uint64_t serial() const { return serial_; }
  /// Records that the last counted message, which is for these rooms, has gone only to `targets`.
  void filtered(time_point now, std::span<const directory::room_key> rooms,
                std::span<const node_id> targets);

  // What happens to peers.
  /// Call it when a peer is new, or was down. A new peer is told when this node last published.
  /// Sockets have not waited for a peer that was down, so they rely on all their joins so far.
  void met(time_point now, const node_id& peer_id);
  /// Records that messages for the peer were given up.
  void discarded(const node_id& target);
  /// Call it when a frame of the peer's room directory has arrived, before the directory answers.
  void heard_interest(time_point now, const node_id& sender, time_point issued_at);
  /// Tells the peer which rooms' events it did not get, because its joins may still be on their
  /// way. Call it before the directory asks for those joins.
  void report_skipped(time_point now, const node_id& target);
  /// Records that sockets rely on their joins so far, although the peer has not confirmed them.
  void skipped_confirmation(time_point now, const node_id& peer_id) {
    relied_until_[peer_id] = now;
  }
  /// Reports the gaps that a peer leaves which will not send its waiting messages, because it has
  /// ended or was unreachable for the whole hold time.
  void abandoned_by(time_point now, const membership::member_record& source);
  /// Records that a peer was replaced while it could not tell this node of its unsent messages.
  void ended_silently(const membership::member_record& record);
  /// Call it when the link to the peer has begun to work.
  void linked(const node_id& id);
  /// Handles a message of a peer. Returns false if the message is not for the detector.
  bool receive(time_point now, const node_id& sender, const cluster::message& message);
  /// Returns whether the sessions of a query may have missed messages of this node. `sender` may be
  /// this node, whose sessions then count as lacking all messages so far.
  [[nodiscard]] cluster::cursor_answer answer(const node_id& sender,
                                              const cluster::cursor_query& query) const;

  /// Returns the gaps that were found since the last call.
  [[nodiscard]] std::vector<cluster::link_notice> take() { return std::exchange(gaps_, {}); }

 private:
  static constexpr std::size_t ended_max = 1024;

  struct filtered_event {
    std::uint64_t room = 0;
    time_point issued_at;
    boost::container::small_vector<std::uint32_t, 2> targets;  // The low bits of the nodes' ids.
    std::uint64_t first_serial = 0;
    std::uint64_t last_serial = 0;
  };

  void report(const node_id& source, gap_cause cause);
  void report_ended(const node_id& source);
  [[nodiscard]] bool had_joined(time_point now, const node_id& sender,
                                const cluster::rooms_skipped& skipped) const;

  node_core& core_;
  time_point first_client_at_ = time_point::max();
  bool has_moved_sessions_ = false;  // A session may be older than this node's first client.
  time_point published_at_ = time_point::min();
  std::deque<filtered_event> filtered_;
  time_point forgotten_until_ = time_point::min();
  // A peer's joins up to this time have arrived, or the skipped rooms are reported.
  std::map<node_id, time_point> known_until_;
  std::map<node_id, time_point> relied_until_;  // See `skipped_confirmation`.
  std::uint64_t serial_ = 0;
  std::uint64_t forgotten_serial_ = 0;  // The last serial that has left `filtered_`.
  serial_set unfiltered_;               // The serials of the broadcasts that went to all peers.
  cluster::removal_index removals_;
  // A peer gets all that was sent to it after this serial.
  std::map<node_id, std::uint64_t> complete_after_;
  std::deque<node_id> ended_;  // The ended sources whose gap has been reported.
  /// The names given to `ended_silently`, until their next boot is linked.
  std::deque<std::string> silently_ended_;
  std::vector<cluster::link_notice> gaps_;
};

}  // namespace gossamer::node
