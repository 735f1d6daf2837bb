// Connection state recovery: a client that loses its connection and returns in time gets back its
// id, rooms and data, and the events that it has missed. Meanwhile its session is *away*. The
// client returns with a *ticket*: the session's private id (`pid`), and the offset of its last
// event. Each lane stores the events of its sessions in a recovery_log.
//
//     socket ends ──> away session on its lane: stays interested in its rooms, events are stored
//     client back ──> claim(pid): at most one ──┬ away on this lane ────────────────────┐
//                                               └ else: lane_mover asks its lane ───────┤
//     socket is admitted ──> resume: rooms, data, what was missed, then CONNECT <───────┘
//
// session_router.hpp knows the lane of each session, and stamps events so that a session can move
// without losing or repeating an event. lane_mover.hpp brings a session to the lane of its
// returning client.
//
// Events for a single socket are stamped like broadcasts, and go to the lane where the session is
// at that stamp. So they keep their order with the broadcasts of the same sender.
//
// A session that is on no lane is fetched from another node. The two nodes divide its events at
// *barriers*, which are markers among the broadcasts of each node
// (runtime/recovery/session_handover.hpp), and each barrier gets a stamp too. A broadcast goes to
// the other nodes under the router's shared lock, and this node sends its own barrier under the
// exclusive lock. So both nodes agree on which events came before the barrier.
//
// With `is_for_stops_only`, events have no offsets, and none is stored for a connected client. A
// session goes away only after a *marker*, an event with an offset that precedes the close at a
// stop. A client that presents this offset has read all earlier events.
//
// Runs on: the lane that is named, unless said otherwise.
// Owns: the sessions that are away.
// Limits: connection_state_recovery_options, and the timeouts of a claim. Beyond them, a client
// begins a new session.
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
  std::atomic<std::uint64_t> unknown{0};           // Claims that got no session, or no answer.
  std::atomic<std::uint64_t> gaps{0};              // Claims whose session could not be resumed.
  std::atomic<std::uint64_t> sessions_dropped{0};  // Sessions that were evicted to make room.
  std::atomic<std::uint64_t> given{0};             // Sessions that went to other nodes.
  std::atomic<std::uint64_t> taken{0};             // Sessions that came from other nodes.
};

/// A snapshot of `recovery_counts`, and the amounts that are stored now.
struct recovery_totals {
  std::uint64_t recovered = 0, unknown = 0, gaps = 0, sessions_dropped = 0, events_dropped = 0;
  std::uint64_t given = 0, taken = 0;
  std::size_t sessions = 0;  // Only the sessions that are away count.
  std::size_t events = 0;
  std::size_t bytes = 0;
};

class recovery {
  struct lane_part;

 public:
  /// If `sessions_max` is 0, a node keeps this many sessions beyond those that its clients justify.
  static constexpr std::size_t base_session_count = 10'000;

  recovery(server_core& server, const connection_state_recovery_options& options,
           std::size_t lanes);
  recovery(const recovery&) = delete;
  recovery& operator=(const recovery&) = delete;
  ~recovery();

  [[nodiscard]] bool skips_middlewares() const { return options_.skip_middlewares; }
  /// Returns true if joins, leaves and disconnects also apply to sessions that are away.
  [[nodiscard]] bool revokes() const { return options_.revoke_when_away; }
  [[nodiscard]] const recovery_counts& counts() const { return counts_; }
  /// Returns the sums over all lanes. Any thread.
  [[nodiscard]] recovery_totals totals() const;
  /// Forgets what `lane` stores.
  /// Runs on: `lane`, or any thread once the lane has ended.
  void clear_lane(lane_index lane);
  /// Forgets everything. Call when no lane runs any more.
  void close();

  /// Decides whether a session may leave this node, or arrive from another node. If it returns
  /// false, the session ends. Set it before clients come. Runs on: the session's lane.
  std::function<bool(const nsp_core&, const socket_id&, std::span<const rooms::room_ptr>,
                     const boost::json::object& data)>
      may_change_node;
  /// True if the parser cannot write an offset into every event. A client does not recover if it
  /// may have received such an event last. Set it before clients come.
  bool has_events_without_offsets = false;
  /// If true, only the clients that a stop closes recover. Set it before clients come.
  bool is_for_stops_only = false;
  /// Returns false if no session can have this offset, so that nobody needs to search for one.
  [[nodiscard]] bool may_know(recovery_offset offset) const;

  // -- other nodes. Any thread ------------------------------------------------------------------

  /// Lets sessions move between nodes, if the server has a service channel. Call it before clients
  /// come.
  void enter_cluster();
  /// Returns the service that moves sessions between nodes, or null without a cluster.
  [[nodiscard]] std::shared_ptr<node::service_driver> service() const;
  /// Closes `service()`: it posts nothing to the lanes after this has returned.
  void leave_cluster();
  /// Notes the serial, the sequence number, of another node's message. Locks `lock`, unless an
  /// earlier call has done so. Keep the lock until the lanes have the message, so that this node's
  /// barriers know exactly which messages came before them. Runs on: the service lane.
  void hear(const node_id& origin, cluster::message& message, std::unique_lock<std::mutex>& lock);
  /// Takes a message that belongs to the move of sessions between nodes.
  /// Runs on: the service lane, with the lock of `hear`.
  void receive(const node_id& origin, const cluster::barrier& message);
  void receive(const node_id& origin, const cluster::cursor_answer& message);

  // -- sending; only events that ask for no ack and are not volatile are stored -----------------

  /// Calls `post(stamp)`, which gives an event to the lanes, while no session can move. Any thread.
  template <class Post>
  void stamped(Post&& post) {
    router_.stamped(post);
  }
  /// Returns the lane that gets the events for a socket, whatever lane its handle names. Call
  /// within `stamped`.
  [[nodiscard]] lane_index home_of(const socket_ref& socket_handle) const {
    return router_.home_of(socket_handle.id, socket_handle.home);
  }
  /// Returns true if the socket's session may be on another node. Call within `stamped`.
  [[nodiscard]] bool may_be_elsewhere(const socket_id& id) const { return router_.was_offered(id); }
  /// Reports that `lane` has missed an event. A session of that lane then recovers only if its
  /// client was still connected after the loss. Any thread.
  void missed(lane_index lane);

  /// Stores one event in the log of one lane, when the event's first receiver is recorded. No other
  /// event may be stored on that lane between two receivers of this event.
  class recorder {
   public:
    /// `owner`, `nsp` and `frames` must outlive the recorder.
    recorder(recovery& owner, const nsp_core& nsp, lane_index current_lane,
             const socketio::frame_set& frames, const event_stamp& stamp);
    recorder(const recorder&) = delete;
    recorder& operator=(const recorder&) = delete;
    ~recorder();

    /// Returns false if `record` has nothing to do for the connected sockets of this lane.
    [[nodiscard]] bool concerns_connected() const;
    /// Records the event for the selected sessions that are away. Call it before `record`, so that
    /// all lanes of the job share one stored event.
    void record_away(const selection_job& job);
    /// Records the event for the session of this socket. Returns false if that session is not away.
    [[nodiscard]] bool record_away(const socket_id& id);
    /// Records the event for a connected socket. Returns false if the socket must not get the
    /// event, because its session had it on another node.
    [[nodiscard]] bool record(const socket_core& socket);
    /// Returns the frames to send. They have the event's offset once a receiver is recorded.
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

  /// Begins a session with a new private id. `start` is the offset in the client's CONNECT.
  void begin(socket_core& socket, recovery_offset start);
  /// Begins a session with the private id `pid`, which must name this node and the socket's lane.
  void begin(socket_core& socket, recovery_offset start, const session_id& pid);
  [[nodiscard]] const session_id& pid_of(const socket_core& socket) const;
  /// These report the socket's heartbeat. A pong confirms all events that were sent before its
  /// ping.
  void pinged(const socket_core& socket);
  void ponged(const socket_core& socket);
  /// Reports that a stop closes the socket's connection in this turn, and sends the marker.
  void stopping(const socket_core& socket);
  /// Reports the end of a socket that is still in its rooms. Returns true if its session is away
  /// from now on; `store_data` must then follow.
  bool leave(const socket_core& socket, disconnect_reason reason);
  /// Stores the socket's data for its session. Call when the socket's last handler has run.
  void store_data(socket_core& socket, const session_id& pid);

  /// Ends a session that is away, even if it is claimed.
  void discard(lane_index current_lane, const session_id& pid);
  /// Ends the selected sessions that are away. With `left_rooms`, it ends only those that are in
  /// one of these rooms.
  void discard(lane_index current_lane, const selection_job& job,
               const std::optional<std::vector<std::string>>& left_rooms);
  /// Ends all sessions that are away, and keeps those that are connected from recovering later.
  void revoke_all(lane_index current_lane);

  /// Puts the selected sessions that are away into the rooms `joined`. A session that is not in all
  /// of these rooms yet ends instead if it is moving. It also ends if the command `is_late`,
  /// because a later removal may have overtaken the command.
  void join(lane_index current_lane, const selection_job& job,
            std::span<const rooms::room_ptr> joined, bool is_late);

  // -- coming back ------------------------------------------------------------------------------

  /// Reserves the ticket's session for a returning client, until `resume` or `give_up`. Calls
  /// `done(true)` when the session is on `current_lane` and lacks no event: at once, if it is away
  /// on that lane already. Otherwise calls `done(false)`, after a timeout at the latest. The search
  /// is repeated only while `is_waiting()`.
  void claim(nsp_core& nsp, lane_index current_lane, const return_ticket& ticket,
             std::function<bool()> is_waiting, std::function<void(bool)> done);
  /// Ends a claim that was not used: another client may claim the session.
  void give_up(lane_index current_lane, const session_id& pid);
  /// Gives the socket the id and the data of the claimed session, so that middleware sees them.
  void prepare(socket_core& socket, const session_id& pid);
  /// Returns the rooms of a session that is away.
  [[nodiscard]] std::vector<rooms::room_ptr> rooms_of(lane_index current_lane,
                                                      const session_id& pid) const;
  struct resumed_session {
    std::vector<event_ptr> missed;
    std::vector<rooms::room_ptr> rooms;
    /// Keeps events coming to this lane. Destroy it when the socket has joined `rooms`.
    std::shared_ptr<void> resources;
  };
  /// Completes a claim, and returns what the socket needs to continue the session. Returns no value
  /// if the session is gone or lacks events.
  [[nodiscard]] std::optional<resumed_session> resume(socket_core& socket,
                                                      const return_ticket& ticket);

 private:
  struct away_state;
  class lane_mover;
  class node_side;
  class node_service;

  [[nodiscard]] lane_part& part(lane_index lane) const;
  /// Adds a session to the lane's away sessions. Its `until` and its `away_state` must be set.
  void put_away(lane_index current_lane, session_ptr session);
  /// Returns how many sessions may be away on the lane.
  [[nodiscard]] std::size_t sessions_max_of(const lane_part& lane_state) const;
  /// Logs each text at most once a minute. Any thread.
  void warn(std::string_view text) const;
  void warn_of_limit(std::string_view option) const;
  /// Ends the sessions that are away beyond `sessions_max_of` the lane, but not `arriving`.
  void evict_surplus(lane_part& lane_state, const session_id& arriving = {});
  /// Gives a connected session the account of its connection.
  void update_account(const socket_core& socket);
  /// Lets the lanes drop stored events if the node is near `bytes_max`.
  void make_room(lane_part& lane_state);
  /// Returns true if a command has revoked the session, or if the session has lost a message during
  /// a move between nodes that forbids its recovery.
  [[nodiscard]] bool has_ended(const recovery_session& session) const;
  /// Closes the connections of the lane's sessions for which `has_ended` is true.
  void close_ended(lane_index current_lane);
  /// Returns true if the ticket's session is away on this lane, and has all events after the
  /// ticket's offset. Marks the events up to that offset as confirmed.
  [[nodiscard]] bool can_resume(lane_index current_lane, const return_ticket& ticket);
  /// Returns `can_resume`. If that is false, ends the session and counts the failure.
  [[nodiscard]] bool finish_claim(lane_index current_lane, const return_ticket& ticket);

  server_core& server_;
  const connection_state_recovery_options options_;
  stored_totals stored_;
  std::atomic<std::uint64_t> logged_drop_count_{0};
  std::atomic<std::size_t> shrinking_lanes_{0};
  std::vector<std::unique_ptr<lane_part>> parts_;
  session_router router_;
  const std::unique_ptr<lane_mover> mover_;
  // The next two members are empty without a cluster.
  std::shared_ptr<node_service> service_;
  std::vector<std::unique_ptr<node_side>> node_sides_;  // One entry for each lane.
  recovery_counts counts_;
};

}  // namespace gossamer::detail
