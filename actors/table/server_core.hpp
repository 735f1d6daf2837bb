// The table of a server: it finds namespaces by name, and sockets by their handles. A handle names
// a *slot* of a lane, and the slot's generation tells a socket from its successors. A *parent*
// namespace is a pattern, whose *children* are made when clients ask for matching names.
//
// Runs on: any thread, unless said otherwise.
// Owns: the namespaces. Outlives all sessions.
// Limits: child_namespaces_max children of parent namespaces. At the bound, children without
// sockets and rooms are ended, at most once a second, even without cleanup_empty_child_namespaces.
// If there are none, a client that asks for another child gets CONNECT_ERROR.
#pragma once

#include "actors/table/callback_scope.hpp"
#include "actors/table/counters.hpp"
#include "actors/table/nsp_cell.hpp"
#include "actors/table/nsp_core.hpp"
#include "actors/table/removal_log.hpp"
#include "actors/table/room_writer.hpp"
#include "actors/table/socket_tracer.hpp"
#include "actors/table/work_budget.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/log.hpp"
#include "gossamer/parser.hpp"
#include "gossamer/session.hpp"
#include "runtime/cluster/adapter.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

struct socketio_options {
  milliseconds connect_timeout{45'000};
  /// A child of a parent namespace ends with its last socket, if no room is left in it.
  bool cleanup_empty_child_namespaces = false;
  std::size_t child_namespaces_max = 10'000;
  std::size_t attachments_max = limits::attachments_max;
  /// The limit for all packets whose attachments are still missing. Each lane has an equal share.
  std::size_t unfinished_bytes_max = std::size_t{256} << 20U;
  /// The limit for the unfinished work of all clients.
  std::size_t work_bytes_max = limits::buffers_hard_bytes / 2;
  /// True if the id of each socket names its lane. Ids made by the application do not.
  bool ids_name_lanes = true;
  /// Null for the default parser, whose code is called directly.
  std::shared_ptr<const gossamer::parser> parser{};
  /// Empty if recovery is off; it then costs nothing.
  std::optional<connection_state_recovery_options> connection_state_recovery{};
};

class recovery;
class room_actors;

class server_core {
 public:
  server_core(lane_group& lanes, socketio_options options, logger log);
  server_core(const server_core&) = delete;
  server_core& operator=(const server_core&) = delete;
  ~server_core();

  // -- namespaces -------------------------------------------------------------------------------

  /// Returns the namespace of this name, and makes it if there is none. Adds a missing `/` in
  /// front.
  [[nodiscard]] nsp_core& of(std::string_view name);
  /// Makes a parent namespace for all names that `matcher` accepts.
  [[nodiscard]] nsp_core& of(nsp_matcher matcher);
  /// Returns a handle to the namespace of this name, made if there is none. A child namespace may
  /// end at any time.
  [[nodiscard]] nsp_ref ref_of(std::string_view name);
  /// Returns the namespace of this name, or null.
  [[nodiscard]] nsp_core* find(std::string_view name) const;
  /// Returns a handle to the namespace of this name, or an empty handle.
  [[nodiscard]] nsp_ref find_ref(std::string_view name) const;
  /// Finds the namespace for a socket that is about to join, and keeps it from ending until
  /// `leave`. Returns null if it does not exist, or is a child that is still being made.
  [[nodiscard]] nsp_core* enter(std::string_view name);
  /// Returns the parent namespaces, in the order in which they are asked.
  [[nodiscard]] std::vector<nsp_core*> parents() const;
  struct entered_child {
    nsp_core* child = nullptr;  // Null if there are too many children, or with `is_late`.
    bool is_late = false;       // Another join is just making the child.
  };
  /// Does `enter` for a child of `parent`, and makes the child with the parent's handlers if there
  /// is none. Nobody enters a child before the handlers for new namespaces have returned, because
  /// they may add middleware. If the result `is_late`, `retry` is called once they have returned,
  /// on any thread.
  /// Runs on: a lane.
  [[nodiscard]] entered_child enter_child(nsp_core& parent, std::string_view name,
                                          std::function<void()> retry);
  /// Keeps a namespace from ending until one more `leave`. The namespace must be entered already.
  void hold(nsp_core& nsp);
  /// Ends one `enter`, `enter_child` or `hold`; the namespace may then end.
  /// Runs on: a lane.
  void leave(nsp_core& nsp);
  /// Calls `handler` for each namespace made from now on, on the thread that makes it. `handler`
  /// must not throw.
  using nsp_handler = std::function<void(nsp_core&)>;
  void on_new_namespace(nsp_handler handler);
  [[nodiscard]] std::vector<nsp_core*> children(const nsp_core& parent) const;
  /// Returns all namespaces except the parents.
  [[nodiscard]] std::vector<nsp_core*> namespaces() const;
  /// Calls `visit` for each namespace except the parents. `visit` must not call this object.
  void each_namespace(const std::function<void(const nsp_core&)>& visit) const;
  /// Sends a new snapshot of the handlers to each lane.
  void publish(nsp_core& nsp, const std::shared_ptr<const nsp_handlers>& handlers);
  /// Call when the lanes begin to run. From then on, snapshots of handlers go through their queues.
  void started();
  /// Returns the rooms of all namespaces.
  [[nodiscard]] std::vector<rooms::room_ptr> rooms() const;
  /// Makes all handles stale. Call when the last session has ended.
  void retire_all();

  // -- sockets ----------------------------------------------------------------------------------

  /// Gives a socket its slot and id.
  /// Runs on: its lane.
  void enlist(socket_core& socket);
  /// Frees the socket's slot: `find` no longer returns the socket.
  /// Runs on: its lane.
  void delist(socket_core& socket);
  /// Returns the socket that the handle refers to, or null if the socket is gone.
  /// Runs on: its lane.
  [[nodiscard]] socket_core* find(const socket_ref& socket_handle) const;

  /// Calls `action(socket_core&)` on the socket's lane: at once in a callback of that lane,
  /// otherwise through its queue. Errors: disconnected (if that is known at once), lane_full,
  /// server_stopped.
  template <class Act>
  error_code on_socket(const socket_ref& socket_handle, std::size_t cost_bytes, post_kind kind,
                       Act action) {
    lane& home = lanes_.at(socket_handle.home);
    if (acting_lane() == &home) {
      auto* socket = find(socket_handle);
      return socket == nullptr ? make_error_code(errc::disconnected) : action(*socket);
    }
    return to_error(home.post(
        [this, socket_handle, action = std::move(action), &home]() mutable {
          const callback_scope scope(home);
          if (auto* socket = find(socket_handle)) (void)action(*socket);
        },
        cost_bytes, kind));
  }

  // -- counting ---------------------------------------------------------------------------------

  /// Returns the counters of a lane. Only that lane writes them; any thread may read them.
  [[nodiscard]] lane_counts& counts(lane_index lane) const {
    return counts_[static_cast<std::size_t>(lane)];
  }
  /// Returns the counts of the namespaces that the application has named and of the parents, oldest
  /// first. Namespaces beyond `names_max` are added to `others`. The cost does not depend on the
  /// number of children, which clients control.
  [[nodiscard]] std::vector<nsp_counts> count_namespaces(std::size_t names_max,
                                                         nsp_counts& others) const;
  /// Returns the number of children of all parent namespaces.
  [[nodiscard]] std::size_t child_count() const;

  [[nodiscard]] static error_code to_error(post_result posted);
  [[nodiscard]] lane_group& lanes() const { return lanes_; }
  [[nodiscard]] const socketio_options& options() const { return options_; }
  /// Returns the server's parser, or null for the default parser.
  [[nodiscard]] const gossamer::parser* parser() const { return options_.parser.get(); }
  [[nodiscard]] const logger& log() const { return log_; }
  /// Returns the rate limiter for log lines that clients can provoke.
  [[nodiscard]] log_limiter& limiter() { return log_limiter_; }
  [[nodiscard]] turn_taking& turns() { return lanes_.turns(); }
  /// Returns the log against which late joins are checked. It is null without other nodes, because
  /// no command can then be late.
  [[nodiscard]] removal_log* removals() { return nodes == nullptr ? nullptr : &removals_; }

  /// Counts the unfinished work of clients.
  const std::shared_ptr<work_budget> work;
  /// Counts the events that wait in the mailboxes of rooms' actors. Each actor is an account.
  const std::shared_ptr<work_budget> actor_mail;
  /// The tracer is null unless an operator watches. It outlives the sockets.
  std::atomic<socket_tracer*> tracer{nullptr};

  // -- set by higher layers before lanes run ----------------------------------------------------

  /// The server's connection state recovery, or null if that is off.
  recovery* recovering = nullptr;
  /// Lets actors be members of rooms.
  std::shared_ptr<room_actors> actors;
  /// Reaches the rooms of other servers; null without a cluster and without Redis. Set it before
  /// the first namespace is made.
  std::shared_ptr<cluster::adapter> nodes;
  /// Keeps this server apart from the other servers of its node; empty without a cluster.
  std::string scope;
  /// Moves sessions between nodes; null without a cluster.
  std::shared_ptr<cluster::service_channel> services;
  /// Gets each *gap*, a possible loss of messages from other nodes, with the lanes whose clients
  /// may be affected. Runs on: the service lane.
  std::function<void(const gap&, cluster::lane_set)> on_gap;
  /// Ends all sessions, because a removal of another node is lost. Runs on: the service lane.
  std::function<void()> on_missed_removals;
  /// Returns true from a call of `on_gap` until the application's gap handlers have run. Any
  /// thread.
  std::function<bool()> has_untold_gaps;
  /// Says whether a gap makes clients reconnect. If it is empty, `has_gap_handler` decides.
  std::optional<bool> reconnects_at_gaps;
  /// True while the application listens for gaps. Any thread may change the flag.
  std::shared_ptr<std::atomic<bool>> has_gap_handler = std::make_shared<std::atomic<bool>>(false);
  /// True if a gap closes its clients, and none of their sessions recovers. Any thread.
  [[nodiscard]] bool gaps_end_sessions() const {
    return reconnects_at_gaps.value_or(!*has_gap_handler);
  }
  /// Servers report their load in server-side events for this namespace. No real namespace can have
  /// the name.
  static constexpr std::string_view report_nsp = "#report";
  /// Gets the events of `report_nsp` that ask for no ack. Runs on: the service lane.
  std::function<void(const std::string& node, const args_view& values)> on_report;
  /// Answers an event of `report_nsp` that asks for an ack. Any thread may call `answer`, once.
  /// Runs on: the service lane.
  std::function<void(const args_view& values, const std::function<void(const args&)>& answer)>
      on_request;
  /// Returns the number that other nodes get as the size of any room of `report_nsp` that they
  /// watch.
  /// Runs on: the service lane.
  std::function<std::size_t()> own_count;
  /// Reads the ack id of another node's event, for a parser that cannot write a new one into it.
  /// Runs on: any lane.
  std::function<std::uint32_t(const cluster::event_image&)> ack_id_in;
  /// Gets the rooms that a command selects, before the command changes the sockets of a lane.
  /// Runs on: that lane.
  std::function<void(const nsp_core&, const std::vector<std::string>&)> on_command;
  /// Gets each leave, disconnect and close from outside, even if it selects nothing here. It is
  /// called again with null once the command is posted to the lanes.
  /// Runs on: the service lane.
  std::function<void(const cluster::message*)> on_removal;
  /// Null unless another process changes the rooms of this server, which then has one lane.
  room_writer* writer = nullptr;
  /// True if a socket can leave the room that is named after its id, as in Node.
  bool lets_leave_own_room = false;

 private:
  struct slot {
    socket_core* socket = nullptr;
    std::uint32_t generation = 1;
  };
  struct alignas(64) lane_slots {
    std::deque<slot> slots;  // A deque, so that slots do not move when it grows.
    std::vector<std::uint32_t> free;
  };

  [[nodiscard]] nsp_ptr make(std::string name);
  struct nsp_and_ref {
    nsp_core* core;
    nsp_ref ref;
  };
  [[nodiscard]] nsp_and_ref find_or_make(std::string_view name);
  /// Calls the handlers for new namespaces, unless `created` is null.
  void announce(nsp_core* created);
  /// Removes the child from all look-ups and ends it later. Call under the mutex.
  void take_out(nsp_core& child);
  [[nodiscard]] bool is_unused(const nsp_core& child) const;
  /// Takes out all children without users and rooms, at most once a second. Call under the mutex.
  void end_unused();
  void end_later(nsp_core& taken_out);
  void destroy(nsp_core& ended);
  /// Waits until no thread can be in a child that was taken out, and then destroys the child.
  struct grace;

  lane_group& lanes_;  // The lanes may be gone once `closed_` is set.
  const std::size_t lane_count_;
  const socketio_options options_;
  const logger log_;
  removal_log removals_;
  log_limiter log_limiter_;
  const std::unique_ptr<lane_slots[]> slots_;
  const std::unique_ptr<lane_counts[]> counts_;
  mutable std::mutex mutex_;
  text_map<nsp_ptr> namespaces_;
  std::vector<nsp_ptr> parents_;
  std::vector<nsp_core*> lasting_;  // All namespaces except children, oldest first.
  std::vector<nsp_ptr> ending_;     // Children that were taken out, but that lanes may still use.
  std::size_t child_count_ = 0;
  time_point swept_at_;  // The last time at which `end_unused` looked for children.
  bool closed_ = false;
  std::vector<std::shared_ptr<const nsp_handler>> new_namespace_;
  std::atomic<bool> running_{false};
};

/// Returns the counters of the socket's lane.
/// Runs on: that lane.
[[nodiscard]] inline lane_counts& counts_of(const socket_core& socket) {
  return socket.nsp.server().counts(socket.home_lane);
}

/// Reports a step of the socket to the server's tracer, if there is one.
inline void trace_step(const socket_core& socket, socket_step step, std::string_view text = {}) {
  if (socket_tracer* const tracer = socket.nsp.server().tracer) tracer->on_step(socket, step, text);
}

/// Returns the socket of a handle, or null if the socket is gone. It serves the public methods that
/// only the socket's lane may call, and aborts on any other thread.
[[nodiscard]] socket_core* on_lane(const socket_ref& socket_handle);

}  // namespace gossamer::detail
