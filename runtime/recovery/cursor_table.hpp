// Continues the events of a silent origin for sessions that have moved without its barrier.
//
// Such a session gets a *cursor*: the origin's last serial that its old node had. It skips the
// origin's events up to there, so it gets none twice. When the origin can be reached again, this
// node asks it whether any later message has not come here, or has come before the session. A lost
// event is a gap. A lost removal ends the sessions that it may have selected.
//
// A session that moves again before the answer takes its cursor along.
//
// Pure: one for each server. Any thread may read a cursor.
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

/// A `retired` cursor was closed before its session was offered, so it does not move with it.
enum class cursor_state : std::uint8_t { open, retired, complete, lacks_events, lacks_removals };

struct origin_cursor {
  cursor_place place;
  std::atomic<cursor_state> state{cursor_state::open};
};
using cursor_list = std::vector<std::shared_ptr<const origin_cursor>>;

/// True if the session with these cursors must not get this event.
[[nodiscard]] bool skips(const cursor_list& cursors, const node_id& origin, std::uint64_t serial);
/// Retires the cursors that are not open. Call it when their session is offered. They still skip
/// events, because those that came before the origin's answer may yet be in the lane's queue.
void retire_closed(cursor_list& cursors);
/// The places that move with the session.
[[nodiscard]] std::vector<cursor_place> places_of(const cursor_list& cursors);

/// How the events of a transfer are divided, as the target knows it.
struct transfer_cuts {
  std::vector<origin_cut> source_cuts;  // `has_barrier` is true only if both nodes have it
  origin_serials target_serials;        // when the target began to record
};

class cursor_table {
 public:
  static constexpr std::size_t rooms_max = 2048;
  /// A session takes along at most so many cursors for origins that neither node knows.
  static constexpr std::size_t unknown_origins_max = 64;

  struct effects {
    std::vector<std::pair<node_id, cluster::cursor_query>> queries;
    std::set<node_id> gaps;  // the origins of cursors that now lack events
    bool lacks_removals = false;
  };

  /// A message with a serial has arrived.
  void hear(const node_id& origin, std::uint64_t serial);
  /// That message was a removal of the sockets in these rooms, or without rooms of all.
  void hear_removal(const node_id& origin, std::uint64_t serial, std::string_view nsp,
                    const std::vector<std::string>& rooms);
  /// A broadcast or removal of release 0.3 has arrived. No cursor can place it.
  void hear_uncounted(const node_id& origin);
  [[nodiscard]] const origin_serials& heard() const { return last_serials_; }

  void set_roster(const cluster::roster& members, time_point now);
  /// Messages to or from this node are lost.
  void lost(const node_id& peer_id);
  void receive(const node_id& sender, const cluster::cursor_answer& answer);

  /// The cursors of a session that arrives, and had the open cursors `carried` on its old node.
  [[nodiscard]] cursor_list open(const std::string& nsp, const offered_session& session,
                                 const std::vector<cursor_place>& carried,
                                 const transfer_cuts& cuts);

  /// What must be done after the calls so far.
  [[nodiscard]] effects take();

  /// Checks the invariants of the whole state, and aborts if one is broken. Tests call it.
  void audit() const;

 private:
  /// Other nodes may name an origin that has gone, until gossip has told them.
  static constexpr duration remember_gone_for = seconds(60);

  struct shared_cursor : origin_cursor {
    cluster::cursor_query query;
    std::set<std::string> rooms;
  };
  struct open_cursors {
    std::map<std::uint64_t, std::weak_ptr<shared_cursor>> by_number;
    std::uint64_t asked_through = 0;
    std::size_t prune_at = 0;
  };

  [[nodiscard]] std::shared_ptr<shared_cursor> cursor_at(const std::string& nsp,
                                                         const cursor_place& place);
  void close(shared_cursor& cursor, cursor_state state);
  /// Gives each open cursor of this origin the state `state_of(place)`, which may be `open`.
  template <class StateOf>
  void review(const node_id& origin, StateOf state_of);
  [[nodiscard]] bool lacks_removal(const cursor_place& place, std::string_view nsp,
                                   const offered_session& session) const;
  void origin_ended(const node_id& origin);

  cluster::roster roster_;
  origin_serials last_serials_;
  std::map<node_id, cluster::removal_index> removals_;
  std::map<node_id, time_point> gone_since_;
  std::map<node_id, open_cursors> open_;
  std::uint64_t last_number_ = 0;
  effects effects_;
};

}  // namespace gossamer::session_recovery
