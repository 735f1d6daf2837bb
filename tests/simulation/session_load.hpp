// The sessions of a simulated node: the production `session_handover` and `cursor_table` with a
// model of their host, which follows actors/recovery/recovery_nodes.hpp for two lanes and one
// namespace. A session stays on its lane until it leaves the node.
#pragma once

#include "runtime/node/service_hub.hpp"
#include "runtime/recovery/session_handover.hpp"
#include "tests/simulation/model_lanes.hpp"
#include "tests/simulation/session_ledger.hpp"
#include "tests/simulation/wired_node.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

namespace gossamer::simulation {

class session_load final : public cluster::service,
                           private session_recovery::session_handover::driver {
 public:
  static constexpr const char* name = "sessions";
  /// A client waits so long for its session. Each reset stalls a simulated link for up to a second.
  static constexpr duration claim_time_max = seconds(6);

  session_load(wired_node& owner, gossamer::node::service_hub& hub, session_ledger& clients);
  ~session_load() override;

  /// Does nothing while another client waits for the publication of its room.
  void connect(const std::string& room);
  void disconnect(const session_id& pid);
  /// The client has come back to this node.
  void claim(const session_id& pid);
  void broadcast(const std::string& room);
  /// Drops the sessions of clients that have given up.
  void expire();
  /// When no client waits any more, sends all away and gives their sessions to others.
  void leave();
  /// The service has ended, and with it the sessions that are left.
  void close();

  void heard(const node_id& from, cluster::message& what);
  /// Events may be lost, so no present session is whole.
  void missed(bool follows_late_join);
  /// Does what is due, and what the core may not be told during its own calls.
  void keep_up();
  [[nodiscard]] time_point wake() const;

  [[nodiscard]] bool has_left() const;
  [[nodiscard]] bool is_idle() const;

 private:
  enum class stage : std::uint8_t { connected, away, reserved, prepared };
  struct event {
    node_id origin;
    std::uint64_t number = 0;
    std::uint64_t stamp = 0;
    std::uint64_t serial = 0;
  };
  struct session {
    std::string room;
    std::size_t lane = 0;
    stage is = stage::connected;
    bool is_unasked = false;  // No client has asked for its move to this node.
    bool is_whole = true;
    std::vector<event> tail{};
    session_recovery::cursor_list cursors{};
    [[nodiscard]] bool is_moving() const { return is == stage::reserved || is == stage::prepared; }
  };
  struct waiting_client {
    session_id pid;
    time_point until;
    time_point again_at = time_point::max();
  };

  void on_roster(const cluster::roster& now) override;
  void on_message(const node_id& from, bytes message) override;
  void on_lost(const node_id& who) override;
  [[nodiscard]] bool is_paced() const override { return true; }

  std::variant<session_recovery::offered_session, session_recovery::fetch_result> reserve(
      const session_recovery::session_claim& claim) override;
  session_recovery::session_batch reserve_batch(std::size_t count) override;
  void release(const session_recovery::session_batch& batch, bool for_good) override;
  std::optional<session_recovery::session_states> take(
      const session_recovery::session_batch& batch, const session_recovery::barrier_stamps& stamps,
      const node_id& target) override;
  session_recovery::fetch_result prepare(const session_recovery::session_batch& batch,
                                         bool is_asked_for) override;
  void install(const session_recovery::session_batch& batch,
               session_recovery::session_states states,
               const session_recovery::barrier_stamps& stamps,
               const session_recovery::transfer_cuts& cuts) override;
  void discard(const session_recovery::session_batch& batch) override;
  [[nodiscard]] bool is_awaited(const session_id& pid) const override;
  void fetched(std::uint64_t waiter, session_recovery::fetch_result how) override;
  void send(const node_id& to, const session_recovery::session_message& message) override;
  void request_barrier(const node_id& origin, const cluster::barrier_request& what) override;
  void send_barrier(const node_id& to, const std::string& nsp, std::uint64_t its_number,
                    std::uint64_t own_number) override;

  /// The core of the lane that runs.
  [[nodiscard]] session_recovery::session_handover& core() { return cores_[lane_]; }
  void post_to_all(const std::function<void()>& task);
  void finish_connect();
  void add(const session_id& pid, session made);
  void drop(const session_id& pid);
  void record(const node_id& origin, const std::string& room, std::uint64_t number,
              std::uint64_t serial);
  void settle_cursors();
  void end_with_gap(const session_id& pid, session& one);
  [[nodiscard]] session_recovery::offered_session offer(const session_id& pid);
  void try_claim(std::uint64_t waiter);
  void end_claim(std::uint64_t waiter, session_ledger::claim_end how);
  void send_clients_away();
  void flush_interest();

  wired_node& node_;
  gossamer::node::service_hub& hub_;
  session_ledger& clients_;
  model_lanes lanes_;
  std::deque<session_recovery::session_handover> cores_;
  session_recovery::cursor_table cursors_;
  std::size_t lane_ = 0;  // the one that runs
  std::map<session_id, session> sessions_;
  std::map<std::uint64_t, waiting_client> waiting_;
  std::optional<std::pair<std::string, std::uint64_t>> joining_;  // a room, and its change
  std::deque<std::function<void()>> later_;
  std::uint64_t stamp_ = 0;
  std::uint64_t last_waiter_ = 0;
  std::size_t fetches_count_ = 0;
  bool must_give_all_ = false;
  bool is_closed_ = false;
};

}  // namespace gossamer::simulation
