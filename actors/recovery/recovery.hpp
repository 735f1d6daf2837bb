// Connection state recovery of a server: drives one recovery_log for each lane.
//
//     socket ends ──> away session on its lane: stays interested in its rooms, events are stored
//     client back ──> claim(pid): at most one ──┬ away on this lane ────────────────────┐
//                                               └ else: its lane is asked, see below ───┤
//     socket is admitted ──> resume: rooms, data, what was missed, then CONNECT <───────┘
//
// session_router.hpp knows the lane of each session, and stamps events so that a session can move
// without gaps or duplicates. lane_mover.hpp brings a session to the lane of its returning client.
//
// Events that are sent to one socket by its handle take the same path: they are stamped, and go to
// the lane where the session is at that stamp. So they keep their order with the broadcasts of the
// same sender.
//
// A session that is on no lane is fetched from another node: runtime/recovery/session_handover.hpp.
// Its barriers are stamps too. A broadcast goes to the other nodes under the shared lock, and this
// node sends its own barrier under the exclusive one, so the two nodes agree on what came before.
//
// Runs on: the lane that is named, unless said otherwise.
// Owns: the sessions that are away.
// Limits: connection_state_recovery_options, and the waits below. After these a client begins anew.
#pragma once

#include "actors/recovery/away_sessions.hpp"
#include "actors/recovery/session_router.hpp"
#include "actors/sending/selection_job.hpp"
#include "gossamer/session.hpp"
#include "runtime/node/service_driver.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <span>
#include <vector>

namespace gossamer::detail {

/// What recovery has counted since the server started. Any thread may read the counters.
struct recovery_counts {
  std::atomic<std::uint64_t> recovered{0};
  std::atomic<std::uint64_t> unknown{0};           // no such session, or its lane did not answer
  std::atomic<std::uint64_t> gaps{0};              // the session was there, some event was not
  std::atomic<std::uint64_t> sessions_dropped{0};  // to make room
  std::atomic<std::uint64_t> given{0};             // sessions, to other nodes
  std::atomic<std::uint64_t> taken{0};
};

/// A snapshot of `recovery_counts`, and the amounts that are stored now.
struct recovery_totals {
  std::uint64_t recovered = 0, unknown = 0, gaps = 0, sessions_dropped = 0, events_dropped = 0;
  std::uint64_t given = 0, taken = 0;
  std::size_t sessions = 0;  // that are away
  std::size_t events = 0;
  std::size_t bytes = 0;
};

class recovery {
  struct lane_part;

 public:
  recovery(server_core& server, const connection_state_recovery_options& options,
           std::size_t lanes);
  recovery(const recovery&) = delete;
  recovery& operator=(const recovery&) = delete;
  ~recovery();

  [[nodiscard]] bool skips_middlewares() const { return options_.skip_middlewares; }
  [[nodiscard]] bool revokes() const { return options_.revoke_when_away; }
  [[nodiscard]] const recovery_counts& counts() const { return counts_; }
  /// Any thread.
  [[nodiscard]] recovery_totals totals() const;
  /// Forgets what `lane` stores.
  /// Runs on: `lane`, or any thread once the lane has ended.
  void clear_lane(lane_index lane);
  /// Forgets everything. Call when no lane runs any more.
  void close();

  /// Decides whether a session may leave this node, or arrive from another one. A session that may
  /// not ends. Set it before clients come. Runs on: the session's lane.
  std::function<bool(const nsp_core&, const socket_id&, std::span<const rooms::room_ptr>,
                     const boost::json::object& data)>
      may_change_node;
  /// True if the parser cannot write an offset into every event. A client does not recover if it
  /// may have received such an event last. Set it before clients come.
  bool has_events_without_offsets = false;

  // -- other nodes. Any thread ------------------------------------------------------------------

  /// Lets sessions move between nodes, if the server has a service channel. Call it before clients
  /// come.
  void enter_cluster();
  /// The service that moves them, or null.
  [[nodiscard]] std::shared_ptr<node::service_driver> service() const;
  /// Nothing reaches the lanes from other nodes when this has returned.
  void leave_cluster();
  /// Notes the serial of another node's message. It takes `lock` unless an earlier call has. Keep
  /// that until the lanes have the message, so that this node's barriers know exactly what has come
  /// before them. Runs on: the service lane.
  void hear(const node_id& origin, cluster::message& message, std::unique_lock<std::mutex>& lock);
  /// Runs on: the service lane, with the lock of `hear`.
  void receive(const node_id& origin, const cluster::barrier& message);
  void receive(const node_id& origin, const cluster::cursor_answer& message);

  // -- sending; events without ack that are not volatile ----------------------------------------

  /// Stamps an event and sends it: calls `post(stamp)` with the lock held. Any thread.
  template <class Post>
  void stamped(Post&& post) {
    router_.stamped(post);
  }
  /// The lane that gets the events for a socket, whatever lane its handle names. Call within
  /// `stamped`.
  [[nodiscard]] lane_index home_of(const socket_ref& socket_handle) const {
    return router_.home_of(socket_handle.id, socket_handle.home);
  }
  /// True if the socket's session may be on another node. Call within `stamped`.
  [[nodiscard]] bool may_be_elsewhere(const socket_id& id) const { return router_.was_offered(id); }
  /// A lane has missed an event. Its sessions recover only if their clients are connected after
  /// that. Any thread.
  void missed(lane_index lane);

  /// Stores one event on one lane, as soon as it has a receiver. No other event may be stored on
  /// that lane between two of its receivers.
  class recorder {
   public:
    /// The arguments must outlive this.
    recorder(recovery& owner, const nsp_core& nsp, lane_index current_lane,
             const socketio::frame_set& frames, const event_stamp& stamp);
    recorder(const recorder&) = delete;
    recorder& operator=(const recorder&) = delete;
    ~recorder();

    /// Records the event for the selected sessions that are away. Call it first. The lanes of a job
    /// share one stored event.
    void record_away(const selection_job& job);
    /// False if the session of this socket is not away.
    [[nodiscard]] bool record_away(const socket_id& id);
    /// False if the socket's session has had the event on another node.
    [[nodiscard]] bool record(const socket_core& socket);
    /// With the offset, once there is a receiver.
    [[nodiscard]] const socketio::frame_set& frames() const {
      return stored_ != nullptr ? stored_->frames : frames_;
    }

   private:
    void store();
    bool record(recovery_session& session);

    lane_part& part_;
    const nsp_core& nsp_;
    const socketio::frame_set& frames_;
    const event_stamp stamp_;
    const selection_job* job_ = nullptr;
    const stored_event* stored_ = nullptr;
    recovery_log::added_event added_;
  };

  // -- sockets ----------------------------------------------------------------------------------

  /// Begins a session, with a private id. `start` is the offset that its CONNECT has presented.
  void begin(socket_core& socket, recovery_offset start);
  /// The same with a private id that names this node and lane.
  void begin(socket_core& socket, recovery_offset start, const session_id& pid);
  [[nodiscard]] const session_id& pid_of(const socket_core& socket) const;
  /// See heartbeat_listener.hpp.
  void pinged(const socket_core& socket);
  void ponged(const socket_core& socket);
  /// Ends a socket that is still in its rooms. True if its session is away from now on;
  /// `store_data` must follow.
  bool leave(const socket_core& socket, disconnect_reason reason);
  /// Stores the socket's data for its session. Call when the socket's last handler has run.
  void store_data(socket_core& socket, const session_id& pid);

  /// Ends a session that is away, even if it is claimed.
  void discard(lane_index current_lane, const session_id& pid);
  /// Ends all selected sessions that are away.
  void discard(lane_index current_lane, const selection_job& job);

  /// Puts the selected sessions that are away into these rooms. A session that lacks one ends
  /// instead if it is moving, or if the command `is_late`, because a later removal may concern it.
  void join(lane_index current_lane, const selection_job& job,
            std::span<const rooms::room_ptr> joined, bool is_late);

  // -- coming back ------------------------------------------------------------------------------

  /// Calls `done(true)` when the ticket's session is on lane `current_lane` and complete. At most
  /// one caller gets it, until `resume` or `give_up`. Calls `done` at once if the session is away
  /// on that lane already, and `done(false)` when its time is over at the latest. The search in a
  /// cluster is repeated only while `is_waiting()`.
  void claim(nsp_core& nsp, lane_index current_lane, const return_ticket& ticket,
             std::function<bool()> is_waiting, std::function<void(bool)> done);
  /// Ends a claim that was not used: another client may claim the session.
  void give_up(lane_index current_lane, const session_id& pid);
  /// Gives the socket the session's id and data.
  void prepare(socket_core& socket, const session_id& pid);
  /// The rooms of a session that is away.
  [[nodiscard]] std::vector<rooms::room_ptr> rooms_of(lane_index current_lane,
                                                      const session_id& pid) const;
  struct resumed_session {
    std::vector<event_ptr> missed;
    std::vector<rooms::room_ptr> rooms;
    std::shared_ptr<void> resources;  // destroy when the rooms are joined
  };
  /// Completes a claim, and returns what the socket needs to continue the session. Empty if the
  /// session is gone or incomplete.
  [[nodiscard]] std::optional<resumed_session> resume(socket_core& socket,
                                                      const return_ticket& ticket);

 private:
  struct away_state;
  class lane_mover;
  class node_side;
  class node_service;

  [[nodiscard]] lane_part& part(lane_index lane) const;
  /// The session has its `until` and its `away_state`.
  void put_away(lane_index current_lane, session_ptr session);
  /// Ends the sessions that are away beyond the lane's share of `sessions_max`, but not `arriving`.
  void evict_surplus(lane_part& lane_state, const session_id& arriving = {});
  /// Gives a connected session the account of its connection.
  void update_account(const socket_core& socket);
  void make_room(lane_part& lane_state);
  /// True if a cursor of the session has shown a loss that ends it.
  [[nodiscard]] bool has_ended(const recovery_session& session) const;
  void close_ended(lane_index current_lane);
  [[nodiscard]] bool can_resume(lane_index current_lane, const return_ticket& ticket);
  [[nodiscard]] bool finish_claim(lane_index current_lane, const return_ticket& ticket);

  server_core& server_;
  const connection_state_recovery_options options_;
  stored_totals stored_;
  std::atomic<std::size_t> shrinking_lanes_{0};
  std::vector<std::unique_ptr<lane_part>> parts_;
  session_router router_;
  const std::unique_ptr<lane_mover> mover_;
  // Empty without a cluster.
  std::shared_ptr<node_service> service_;
  std::vector<std::unique_ptr<node_side>> node_sides_;  // by lane
  recovery_counts counts_;
};

}  // namespace gossamer::detail
