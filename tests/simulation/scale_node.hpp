// A simulated node that calls the production core, `session_handover` and presence `tracker` as a
// server in backend mode with one lane does. Unlike the loads that check, it keeps nothing for each
// user, so its time and memory are those of the production code.
//
// The users of a node are numbered. The first half of the residents stay and get the notifications.
// Of the others, the oldest is the next to disconnect or to move.
#pragma once

#include "runtime/presence/tracker.hpp"
#include "runtime/recovery/session_handover.hpp"
#include "tests/simulation/service_node.hpp"

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>

namespace gossamer::simulation {

/// The results that all nodes of a cluster have seen.
struct scale_tally {
  std::int64_t awaited_count = 0;  // An operation adds its results, and each result takes one off.
  std::uint64_t failure_count = 0;
  duration longest_wait{};  // This is the longest time until a client was admitted to its room.
};

class scale_node final : public service_node, private session_recovery::session_handover::driver {
 public:
  static constexpr seconds linger{5};
  /// A presence room has one user on each of so many nodes.
  static constexpr std::size_t team_nodes_max = 10;

  scale_node(environment& env, const boot_info& boot, const wired_options& options, time_point now,
             std::size_t node_count, scale_tally& tally);

  void start(time_point now) override;
  /// Makes one turn of the operations below.
  void act(time_point now, const std::function<void(scale_node&)>& what);

  void add_users(std::size_t user_count);
  void add_members(std::size_t present_count);
  /// One user connects, and another one disconnects.
  void connect();
  /// A client loses its connection, and its session stays. Returns the session's id.
  [[nodiscard]] session_id drop_client();
  void recover(const session_id& pid);
  /// One user joins a presence room, and another one leaves one.
  void change_presence();
  void notify_user_of(std::size_t machine);

 private:
  struct session_service;
  struct presence_service;

  void change_room(const std::string& room, bool joined);
  void change_sockets(bool joined);
  void await_publication(time_point began);
  [[nodiscard]] room_presence::user_key team_member(std::size_t number) const;
  void join_team();
  void tick_tracker();
  void fail() { ++tally_.failure_count; }

  void settle() override;
  void on_message(cluster::exchange_effects::delivery d) override;
  void on_link(const cluster::link_notice&) override { fail(); }
  void on_unreadable(error_code) override { fail(); }
  [[nodiscard]] time_point load_wake() const override;

  std::variant<session_recovery::offered_session, session_recovery::fetch_result> reserve(
      const session_recovery::session_claim& claim) override;
  session_recovery::session_batch reserve_batch(std::size_t) override { return {}; }
  void release(const session_recovery::session_batch&, bool) override { fail(); }
  std::optional<session_recovery::session_states> take(const session_recovery::session_batch& batch,
                                                       const session_recovery::barrier_stamps&,
                                                       const node_id&) override;
  session_recovery::fetch_result prepare(const session_recovery::session_batch& batch,
                                         bool) override;
  void install(const session_recovery::session_batch&, session_recovery::session_states,
               const session_recovery::barrier_stamps&,
               const session_recovery::transfer_cuts&) override {}
  void discard(const session_recovery::session_batch&) override { fail(); }
  [[nodiscard]] bool is_awaited(const session_id&) const override { return true; }
  void fetched(std::uint64_t waiter, session_recovery::fetch_result how) override;
  void send(const node_id& to, const session_recovery::session_message& message) override;
  void request_barrier(const node_id& origin, const cluster::barrier_request& what) override;
  void send_barrier(const node_id& to, const std::string& nsp, std::uint64_t its_number,
                    std::uint64_t own_number) override;

  scale_tally& tally_;
  const std::size_t team_size_;
  const std::string team_prefix_;
  session_recovery::session_handover handover_;
  session_recovery::cursor_table cursors_;
  room_presence::tracker tracker_{linger};
  std::map<session_id, std::string> away_;  // It has the room of each session without a client.
  std::map<std::uint64_t, time_point> claimed_at_;
  std::deque<std::function<void()>> later_;  // These calls must not run inside the core's calls.
  std::uint64_t last_waiter_ = 0;
  std::size_t staying_count_ = 0;
  std::size_t oldest_user_ = 0;
  std::size_t next_user_ = 0;
  std::size_t oldest_member_ = 0;
  std::size_t next_member_ = 0;
  bool tracker_has_news_ = false;
};

}  // namespace gossamer::simulation
