// Moves recoverable sessions between this node and others. The protocol is in
// runtime/recovery/session_handover.hpp. The classes here connect it to lanes, timers and links.
// Only the sources of recovery include this.
//
//     other nodes ══> node_service (the service lane) ──> node_side (the lane in the message)
#pragma once

#include "actors/recovery/lane_mover.hpp"
#include "actors/recovery/recovery_parts.hpp"
#include "actors/recovery/tail_transfer.hpp"
#include "runtime/cluster/service.hpp"
#include "runtime/recovery/session_handover.hpp"

#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <string_view>
#include <vector>

namespace gossamer::detail {

/// Drives the `session_handover` of one lane, and keeps the lane's clients that wait for a session.
/// Runs on: its lane, in a callback scope.
class recovery::node_side final : private session_recovery::session_handover::driver,
                                  private timer {
 public:
  node_side(recovery& owner, lane_index current_lane, std::uint64_t first_number);
  ~node_side() override = default;

  /// Calls `step(session_handover&, now)` on the lane. Any thread.
  template <class Step>
  void post(Step step, std::size_t cost_bytes = delivery_cost) {
    (void)home_.post(
        [this, step = std::move(step)]() mutable {
          const callback_scope scope(home_);
          step(core_, home_.now());
          finish_turn();
        },
        cost_bytes);
  }
  /// Posts another node's search for a session to this lane, which first closes the session's old
  /// connection. Any thread.
  void post_search(const node_id& sender, session_recovery::find_session search,
                   int turns_waited = 0);
  /// Lets the lane give its sessions to other nodes, and calls `done` when it has finished. Any
  /// thread.
  void post_leave(std::function<void()> done);

  /// Claims a session as `recovery::claim` does. Looks on this node, then on the other nodes, and
  /// tries again while the session is moving.
  void claim(nsp_core& nsp, const return_ticket& ticket, std::function<bool()> is_waiting,
             std::function<void(bool)> done);
  void set_self(const node_id& self) { self_ = self; }
  /// Drops the expired events of `node_service::received`, and lets this lane's timer drop the
  /// next.
  void expire_received(time_point now);
  /// Forgets the clients that wait.
  void clear();

 private:
  /// The number of sessions that a leaving lane discards in one turn, if no node can take them.
  static constexpr std::size_t dropped_per_turn_max = 1000;

  struct waiting_client {
    nsp_core* nsp;
    return_ticket ticket;
    time_point since;
    std::function<bool()> is_waiting;
    std::function<void(bool)> done;
    bool is_on_lanes = false;  // `lane_mover` is searching now, and has its own timeout.
  };
  void try_claim(std::uint64_t number);
  void claimed_on_lanes(std::uint64_t number, claim_result outcome);
  void end_claim(std::uint64_t number, bool is_claimed);
  /// Answers the clients whose searches have ended, and sets the timer. It follows each call of
  /// `core_`.
  void finish_turn();
  void on_timer(time_point now) override;

  // The overrides below implement `session_handover::driver`.
  [[nodiscard]] std::variant<session_recovery::offered_session, session_recovery::fetch_result>
  reserve(const session_recovery::session_claim& claim) override;
  [[nodiscard]] session_recovery::session_batch reserve_batch(std::size_t count) override;
  void release(const session_recovery::session_batch& batch, bool for_good) override;
  [[nodiscard]] std::optional<session_recovery::session_states> take(
      const session_recovery::session_batch& batch, const session_recovery::barrier_stamps& stamps,
      const node_id& target) override;
  [[nodiscard]] session_recovery::fetch_result prepare(const session_recovery::session_batch& batch,
                                                       bool is_asked_for) override;
  void install(const session_recovery::session_batch& batch,
               session_recovery::session_states states,
               const session_recovery::barrier_stamps& stamps,
               const session_recovery::transfer_cuts& cuts) override;
  void discard(const session_recovery::session_batch& batch) override;
  /// Marks the session as moving, and describes it for the target.
  [[nodiscard]] session_recovery::offered_session offer(recovery_session& session);
  [[nodiscard]] bool may_change_node(const recovery_session& session,
                                     const session_data& data) const;
  void end_slice_after(const session_recovery::session_batch& batch);
  void note_offered(const std::vector<session_recovery::offered_session>& sessions);
  /// Sends the writer's events to the target, and lists their offsets in `states`.
  void write_events(const tail_writer& writer, session_recovery::session_states& states,
                    const node_id& target);
  [[nodiscard]] nsp_core* enter_nsp(const std::string& name);
  /// Returns the stamps with this node's id replaced by the empty id, which its events have in the
  /// log.
  [[nodiscard]] session_recovery::barrier_stamps with_log_origins(
      session_recovery::barrier_stamps stamps) const;

  [[nodiscard]] bool is_awaited(const session_id& pid) const override;
  void fetched(std::uint64_t waiter, session_recovery::fetch_result outcome) override;
  void send(const node_id& target, const session_recovery::session_message& message) override;
  void request_barrier(const node_id& origin, const cluster::barrier_request& request) override;
  void send_barrier(const node_id& target, const std::string& nsp, std::uint64_t peer_number,
                    std::uint64_t own_number) override;

  recovery& owner_;
  lane_part& part_;
  lane& home_;
  session_recovery::session_handover core_;
  node_id self_;
  std::map<std::uint64_t, waiting_client> clients_;
  std::uint64_t last_client_ = 0;
  std::vector<std::pair<std::uint64_t, session_recovery::fetch_result>> fetched_;
  std::vector<std::uint64_t> to_try_again_;
  time_point try_again_at_ = time_point::max();
  time_point expire_received_at_ = time_point::max();
  std::function<void()> on_left_;
  std::size_t dropped_count_ = 0;  // The sessions that were discarded in this turn.
};

/// Receives the messages of other nodes on the service lane, and passes each to a `node_side`.
class recovery::node_service final : public node::service_driver {
 public:
  static constexpr std::string_view name = "sessions";

  explicit node_service(recovery& owner)
      : service_driver(std::string(name), owner.server_.lanes(), owner.server_.services),
        received(owner.options_.bytes_max),
        owner_(&owner) {}
  /// Detaches the service: no call reaches `recovery` after this has returned. Any thread.
  void close() override;

  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override;
  void on_lost(const node_id& peer_id) override;
  [[nodiscard]] bool is_paced() const override { return true; }
  using service_driver::on_progress;

  /// Sends the queries of `cursors`, reports its gaps, and lets the lanes close the sessions that a
  /// loss has ended. Call it with `cursors_mutex` locked.
  void settle_cursors(recovery& owner);

  // The lanes share these three tables. Lock `cursors_mutex` before the lock of `session_router`.
  std::mutex cursors_mutex;
  session_recovery::cursor_table cursors;
  std::mutex sent_mutex;
  sent_events sent;
  std::mutex received_mutex;
  received_events received;

 private:
  time_point turn(time_point) override { return time_point::max(); }
  void on_begin_leave() override;
  void on_leave() override;
  [[nodiscard]] bool has_left() const override { return leaving_lane_count_ == 0; }
  [[nodiscard]] std::optional<node::leftover> left_over() const override;

  std::atomic<std::size_t> leaving_lane_count_{0};
  std::mutex mutex_;
  recovery* owner_;
};

}  // namespace gossamer::detail
