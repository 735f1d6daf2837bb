// Keeps the room history of one namespace in the memory of several nodes. It connects the pure
// `history_node` to the cluster, the clocks and the readers on all lanes.
//
// Runs on: the service lane, except for the constructor.
#pragma once

#include "actors/history/history_driver.hpp"
#include "runtime/history/memory/history_node.hpp"

#include <bitset>
#include <memory>
#include <vector>

namespace gossamer::detail {

class copied_history final : public history_driver, private room_history::history_node::driver {
 public:
  /// `nodes` is null without a cluster.
  copied_history(history_options options, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

 private:
  void begin_call(room_history::request request, room_history::reply_handler done) override;
  void begin_fetch(const room_history::request& request) override;
  void unwatch(const room_history::unwatch& message) override { core().end_watch(message); }
  void end_calls() override { core_.end_calls(); }

  /// Returns the `history_node` with its time set, and requests a call of `turn` that follows up on
  /// the caller.
  [[nodiscard]] room_history::history_node& core();
  time_point turn(time_point now) override;
  void on_roster(const cluster::roster& members) override;
  void on_message(const node_id& sender, bytes message) override;
  void on_lost(const node_id& peer_id) override;
  void on_pause() override;
  [[nodiscard]] bool needs_votes() const override { return true; }  // Only `forget` asks them.
  void on_progress() override { core().on_progress(); }
  void on_begin_leave() override;
  [[nodiscard]] bool has_left() const override { return core_.has_left(); }
  [[nodiscard]] std::optional<node::leftover> left_over() const override;
  [[nodiscard]] time_point to_local(const node_id& peer_id, time_point remote) const override {
    return local_time(peer_id, remote);
  }
  void send(const node_id& target, bytes encoded) override;
  void deliver(room_history::push message) override;
  void on_interrupted(room_history::shard_index shard) override;
  void on_progress_report(const room_history::progress& message) override;
  void on_other_limits(const room_history::shared_limits& peer_limits) override;
  /// Warns of lost entries, at most once a second. Returns false if a warning must wait.
  [[nodiscard]] bool log_losses(time_point now);
  /// Tells a lane that it may have missed entries of the shard, so that it fetches them again.
  void interrupt(std::size_t lane, room_history::shard_index shard);

  /// For each lane, the shards for which it has got the reply to a fetch since their last
  /// `interrupt`.
  std::vector<std::bitset<room_history::shard_count>> watched_;
  room_history::history_node core_;
  std::uint64_t logged_lost_ = 0;
  std::uint64_t logged_emptied_ = 0;
  std::uint64_t logged_unreachable_ = 0;
  bool has_logged_eviction_ = false;
  time_point logged_at_{};
  bool have_shards_changed_ = false;
};

}  // namespace gossamer::detail
