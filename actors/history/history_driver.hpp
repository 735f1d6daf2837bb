// Drives the `history_node` of one namespace on the service lane, and connects it with the lanes.
//
// Runs on: any thread, except where marked.
#pragma once

#include "actors/history/lane_readers.hpp"
#include "runtime/history/history_node.hpp"
#include "runtime/node/service_driver.hpp"

#include <bitset>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <mutex>
#include <vector>

namespace gossamer::detail {

struct history_status {
  room_history::log_store::totals stored;
  std::size_t shards = 0;
  std::size_t underreplicated = 0;
  std::size_t confined = 0;
  std::size_t members_without = 0;
  std::uint64_t fetches = 0;
  std::uint64_t emptied = 0;
  std::uint64_t resets = 0;
};

class history_driver final : public node::service_driver,
                             public member_observer,
                             private room_history::history_node::driver,
                             private lane_readers::source {
 public:
  /// `nodes` may be null.
  history_driver(history_options how, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

  [[nodiscard]] const history_options& options() const { return how_; }
  [[nodiscard]] history_status status() const;
  /// `done` runs on the caller's lane, or else on the first. After `close` it runs at once.
  void call(room_history::request what, room_history::reply_handler done);
  /// Null unless this history observes the socket's namespace.
  [[nodiscard]] lane_readers* readers_of(const socket_core* socket) const;

  /// Ends all calls. Call it while the lanes run, and when it observes the namespace no more.
  void close() override;

  void on_connected(socket_core& socket) override { here().on_connected(socket); }
  void on_joined(socket_core& socket, std::string_view room) override {
    here().on_joined(socket, room);
  }
  void on_left(socket_core& socket, std::string_view room) override {
    here().on_left(socket, room);
  }
  void on_closed(socket_core& socket) override { here().on_closed(socket); }
  void on_joined_away(typed_data& of_session, std::string_view room) override {
    here().on_joined_away(of_session, room);
  }

 private:
  struct lane_part {
    std::shared_ptr<lane_readers> readers;
    /// The lane has got an answer for these shards since it was last told of an interruption.
    std::bitset<room_history::shard_count> watched{};
  };

  /// Runs on: a lane.
  [[nodiscard]] lane_readers& here() const;
  template <class Step>
  void post(Step step);
  void fetch(room_history::request what) override;
  void end_watch(room_history::unwatch what) override;

  // Run on: the service lane.
  /// Sets the core's time, and requests a turn for what the caller does to it.
  [[nodiscard]] room_history::history_node& core();
  time_point turn(time_point now) override;
  void on_roster(const cluster::roster& now) override;
  void on_message(const node_id& from, bytes message) override;
  void on_lost(const node_id& who) override;
  void on_pause() override;
  void on_progress() override { core().on_progress(); }
  [[nodiscard]] bool is_relayed() const override { return true; }
  void on_begin_leave() override;
  [[nodiscard]] bool has_left() const override { return core_.has_left(); }
  [[nodiscard]] std::optional<node::leftover> left_over() const override;
  [[nodiscard]] time_point to_local(const node_id& of, time_point remote) const override {
    return local_time(of, remote);
  }
  void send(const node_id& to, bytes encoded) override;
  void deliver(room_history::push news) override;
  void interrupted(room_history::shard_index shard) override;
  void progressed(const room_history::progress& what) override;
  void differs(const room_history::shared_limits& other) override;
  /// False if the log must wait for a later turn.
  [[nodiscard]] bool log_losses(time_point now);
  static void interrupt(lane_part& part, room_history::shard_index shard);

  const history_options how_;
  const lane_group* const lanes_;  // only to compare
  std::vector<lane_part> parts_;
  room_history::history_node core_;
  std::uint64_t fetch_count_ = 0;
  std::uint64_t logged_lost_ = 0;
  std::uint64_t logged_emptied_ = 0;
  bool has_logged_eviction_ = false;
  time_point logged_at_{};
  bool have_shards_changed_ = false;

  mutable std::mutex mutex_;  // guards the members below
  history_status status_;
  bool is_closed_ = false;
};

}  // namespace gossamer::detail
