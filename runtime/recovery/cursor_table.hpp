// Keeps a session that moves between nodes from getting a third node's events twice, or losing them
// unnoticed, while that third node cannot be reached.
//
// An *origin* is a node that sends broadcasts and *removals* (leaves and disconnects), and numbers
// them with *serials*. Normally its barrier divides these messages between the session's old and
// new node; see session_handover.hpp. Without that barrier, the session gets a *cursor*: the
// origin's last serial that the old node had. The session skips the origin's events up to there.
//
// When the origin can be reached again, this node asks it whether any later message has not come
// here, or has come before the session. A lost event is reported as a gap. A lost removal ends the
// sessions that it may have selected. If the origin has ended, or its hold is over, this node
// decides by the serials that it has heard.
//
// A session that moves again before the answer takes its cursor along.
//
// A barrier is a marker among an origin's broadcasts.
//
// Pure. Each server has one table. Any thread may read a cursor.
// Limits: sessions with equal places share a cursor and its query, for about `rooms_max` rooms. A
// cursor ends with its last session.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/cluster/message.hpp"
#include "runtime/cluster/removal_index.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/recovery/session_codec.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace gossamer::session_recovery {

/// For each origin, the last serial that a node has had from it.
using origin_serials = std::map<node_id, std::uint64_t>;

/// A cursor is `open` until it is known whether its sessions are `complete` or lack messages. A
/// `retired` cursor was closed before its session was offered to another node, and stays behind.
enum class cursor_state : std::uint8_t { open, retired, complete, lacks_events, lacks_removals };

struct origin_cursor {
  cursor_place place;
  std::atomic<cursor_state> state{cursor_state::open};
};
using cursor_list = std::vector<std::shared_ptr<const origin_cursor>>;

/// Returns true if the session with these cursors must not get this event.
[[nodiscard]] bool skips(const cursor_list& cursors, const node_id& origin, std::uint64_t serial);
/// Retires the cursors that are not open. Call it when their session is offered. Retired cursors
/// still skip events, because events from before the origin's answer may yet be in the queue of the
/// session's thread.
void retire_closed(cursor_list& cursors);
/// Returns the places of the cursors that move with the session: all that are not retired.
[[nodiscard]] std::vector<cursor_place> places_of(const cursor_list& cursors);

/// Says where each origin's events are divided between the source and the target of a transfer.
struct transfer_cuts {
  // How far the source had each origin's events. Here `has_barrier` is true only if both nodes have
  /// the barrier.
  std::vector<origin_cut> source_cuts;
  /// How far the target had heard each origin when it began to record events for the sessions.
  origin_serials target_serials;
};

class cursor_table {
 public:
  static constexpr std::size_t rooms_max = 2048;
  /// The most cursors that a session takes along for origins that neither of its nodes knows.
  static constexpr std::size_t unknown_origins_max = 64;

  struct effects {
    std::vector<std::pair<node_id, cluster::cursor_query>> queries;
    std::set<node_id> gaps;       // The origins of the cursors that now lack events.
    bool lacks_removals = false;  // Some cursor now lacks a removal, so its sessions must end.
  };

  /// Notes that the origin's message with this serial has arrived.
  void hear(const node_id& origin, std::uint64_t serial);
  /// Notes that the message with this serial was a removal. It selected the sockets in `rooms`, or
  /// all sockets of `nsp` if `rooms` is empty.
  void hear_removal(const node_id& origin, std::uint64_t serial, std::string_view nsp,
                    const std::vector<std::string>& rooms);
  /// Notes a removal without a serial, which the origin has issued before it met this node. No
  /// cursor can tell whether its sessions had that removal, so all open cursors of the origin
  /// become `lacks_removals`.
  void hear_uncounted(const node_id& origin);
  [[nodiscard]] const origin_serials& heard() const { return last_serials_; }

  void set_roster(const cluster::roster& members, time_point now);
  /// Notes that messages to or from the peer were lost, so that its queries are sent again.
  void lost(const node_id& peer_id);
  void receive(const node_id& sender, const cluster::cursor_answer& answer);

  /// Makes the cursors of a session that arrives. `carried` are its open cursors from its old node.
  [[nodiscard]] cursor_list open(const std::string& nsp, const offered_session& session,
                                 const std::vector<cursor_place>& carried,
                                 const transfer_cuts& cuts);

  /// Returns the queries to send, and the losses that were found since the last `take`.
  [[nodiscard]] effects take();

  /// Checks the invariants of the whole state, and aborts if one is broken. Tests call it.
  void audit() const;

 private:
  /// How long the serials of an origin that has gone are kept. Other nodes may name that origin
  /// until gossip has told them.
  static constexpr duration remember_gone_for = seconds(60);

  struct shared_cursor : origin_cursor {
    cluster::cursor_query query;
    std::set<std::string> rooms;
  };
  struct open_cursors {
    std::map<std::uint64_t, std::weak_ptr<shared_cursor>> by_number;
    std::uint64_t asked_through = 0;  // The queries up to this number have been sent.
    std::size_t prune_at = 0;         // At this size, cursors without sessions are removed.
  };

  /// Returns a recent cursor with this place whose query has not been sent, or else a new cursor.
  [[nodiscard]] std::shared_ptr<shared_cursor> cursor_at(const std::string& nsp,
                                                         const cursor_place& place);
  void close(shared_cursor& cursor, cursor_state state);
  /// Gives each open cursor of this origin the state `state_of(place)`, which may be `open`.
  template <class StateOf>
  void review(const node_id& origin, StateOf state_of);
  [[nodiscard]] bool lacks_removal(const cursor_place& place, std::string_view nsp,
                                   const offered_session& session) const;
  void close_unanswered(const node_id& origin);

  cluster::roster roster_;
  origin_serials last_serials_;
  std::map<node_id, cluster::removal_index> removals_;
  std::map<node_id, time_point> gone_since_;
  std::map<node_id, open_cursors> open_;
  std::uint64_t last_number_ = 0;
  effects effects_;
};

}  // namespace gossamer::session_recovery
