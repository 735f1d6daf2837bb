// The state that recovery keeps for each lane, and for each session whose client is away. Only the
// sources of recovery include this.
//
// A returning client claims (reserves) it with a ticket: its private id and an offset.
#pragma once

#include "actors/recovery/moved_data.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/table/server_core.hpp"
#include "runtime/base/check.hpp"

#include <boost/unordered/unordered_flat_map.hpp>

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <utility>
#include <vector>

namespace gossamer::detail {

/// The largest error of a time that comes from another lane or node.
inline constexpr milliseconds clock_error{250};

/// Returns true if the session's client has connected since it presented the ticket. It has given
/// that attempt up, so the claim must neither close its connection nor end its session.
[[nodiscard]] inline bool is_outdated(const return_ticket& ticket,
                                      const recovery_session& session) {
  return ticket.presented_at != time_point{} &&
         ticket.presented_at + clock_error < session.connected_at;
}

// The rooms and data of a session that is away. During its lifetime, the broadcasts of all nodes to
// these rooms keep coming to the session's lane.
struct recovery::away_state {
  nsp_core& nsp;
  const lane_index home;
  std::vector<rooms::room_ptr> rooms;
  session_data data;
  bool is_claimed = false;     // The session is reserved for a returning client, or for a move.
  bool is_moving = false;      // The session moves between two nodes, so other claims wait.
  bool is_offered = false;     // Another lane or node has a copy of the session's rooms.
  bool is_inherited = false;   // A node that stops has handed the session to this node.
  bool awaits_notice = false;  // The session was offered before the application heard of a gap.
  time_point claimed_at{};     // The start of the client's attempt that has claimed the session.

  away_state(nsp_core& session_nsp, lane_index lane, const socket_id& id,
             std::vector<rooms::room_ptr> session_rooms)
      : nsp(session_nsp), home(lane), rooms(std::move(session_rooms)), id_(id) {
    nsp.server().hold(nsp);
    nsp.shard(home).count.fetch_add(1, std::memory_order_release);
    for (const auto& room : rooms) room->promise(home);
    announce_rooms(/*joined=*/true);
  }
  void join(const rooms::room_ptr& room) {
    rooms.push_back(room);
    room->promise(home);
    if (const auto& nodes = nsp.server().nodes)
      nodes->room_changed(nsp.name(), room->name(), directory::joiner::members, /*joined=*/true);
  }
  /// Returns true if the claim with this ticket must be tried again later. A client's later attempt
  /// waits for the admission of its earlier attempt, whose connection may be dead, and then
  /// replaces it.
  [[nodiscard]] bool delays(const return_ticket& ticket) const {
    return is_moving || (is_claimed && ticket.presented_at > claimed_at + clock_error);
  }
  [[nodiscard]] static away_state& of(const recovery_session& session) {
    GOSSAMER_CHECK(session.resources != nullptr);
    return *static_cast<away_state*>(session.resources.get());
  }
  away_state(const away_state&) = delete;
  away_state& operator=(const away_state&) = delete;
  ~away_state() {
    announce_rooms(/*joined=*/false);
    for (const auto& room : rooms) room->withdraw(home);
    rooms.clear();
    nsp.shard(home).count.fetch_sub(1, std::memory_order_release);
    nsp.server().leave(nsp);
  }

 private:
  /// Tells the other nodes that this node has gained or lost a member of the session's rooms.
  void announce_rooms(bool joined) const {
    const auto& nodes = nsp.server().nodes;
    if (nodes == nullptr) return;
    using directory::joiner;
    nodes->room_changed(nsp.name(), std::nullopt, joiner::members, joined);
    nodes->room_changed(nsp.name(), id_.text(), joiner::own_id, joined);
    for (const auto& room : rooms) {
      nodes->room_changed(nsp.name(), room->name(), joiner::members, joined);
    }
  }
  const socket_id id_;
};

/// The sessions and stored events of one lane. Its timer lets both expire.
struct recovery::lane_part final : timer {
  /// The approximate number of sessions' events that are dropped or moved in one turn of the lane.
  static constexpr std::size_t steps_per_turn = 100'000;

  struct socket_slot {
    session_id pid;       // It is set already while middleware decides about a returning client.
    session_ptr session;  // Null unless the socket is connected.
    bool has_marker = false;
  };

  lane_part(recovery& parent, const recovery_limits& limits, lane_index lane,
            std::uint64_t first_offset)
      : owner(parent), index(lane), events(limits, owner.stored_, lane, first_offset) {}
  void on_timer(time_point now) override;
  /// Discards some of the sessions that are revoked or have expired.
  void discard_due();
  /// Drops some of the events that must go, and sets the timer for the rest.
  void sweep();
  /// Sets the timer for the next session or event that must go.
  void arm();
  /// Returns `events`, after telling it of all losses that `recovery::missed` has counted.
  [[nodiscard]] recovery_log& log() {
    events.set_gaps(gap_count.load(), owner.server_.gaps_end_sessions());
    return events;
  }
  [[nodiscard]] socket_slot& slot_of(const socket_core& socket) {
    if (socket.slot >= sockets.size()) sockets.resize(socket.slot + 1);
    return sockets[socket.slot];
  }
  [[nodiscard]] lane& home() const { return owner.server_.lanes().at(index); }
  [[nodiscard]] time_point now() const { return home().now(); }
  /// Returns true if the session's socket is about to end, so that the session may soon be away.
  [[nodiscard]] bool is_ending(const session_id& pid) const {
    const auto found = connected.find(pid);
    return found != connected.end() && found->second->ending != socket_ending::none;
  }
  /// Adds the session to `away`, under the rooms of its `away_state`.
  void index_away(session_ptr session);
  /// Removes the session from `away` and returns it. Returns null if it is not away on this lane.
  [[nodiscard]] session_ptr take(const session_id& pid) {
    auto session = away.take(pid);
    away_count.store(away.size(), std::memory_order_relaxed);
    return session;
  }

  recovery& owner;
  const lane_index index;
  recovery_log events;
  away_sessions away;
  std::vector<session_id> revoked;   // The sessions that `discard_due` must still destroy.
  std::vector<socket_slot> sockets;  // The index is the socket's slot.
  boost::unordered_flat_map<session_id, socket_core*, short_id_hash> connected;
  std::size_t with_cursors_count = 0;  // The connected sessions that have cursors.
  std::atomic<std::uint64_t> gap_count{0};
  std::atomic<std::size_t> away_count{0};     // The size of `away`, for other threads.
  std::atomic<bool> will_close_ended{false};  // A call of `close_ended` is in the queue.
  bool is_shrinking = false;  // This lane counts among the owner's `shrinking_lanes_`.
  time_point armed_for = time_point::max();
};

}  // namespace gossamer::detail
