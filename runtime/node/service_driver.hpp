// The base class that runs a *service*, a protocol between the servers of several nodes, on the
// service lane. It gives the pure protocol its channel to other nodes, its calls of `turn` and its
// life cycle. A *shard* is a part of a service's state of which other nodes may keep copies.
//
//     start ── begin_leave ── leave ── done, perhaps after give_up ── close
//
// Runs on: any thread, except where marked. A std::shared_ptr must own it.
#pragma once

#include "runtime/cluster/service.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/shards/shard_replication.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <optional>
#include <string>

namespace gossamer::node {

/// What no other node has taken from a service that leaves.
struct leftover {
  std::string description;  // A text for the log, such as `3 entities of game`.
  bool is_lost = false;     // True if no other copy exists, although other members stay.
};

class service_driver : public cluster::service,
                       private timer,
                       public std::enable_shared_from_this<service_driver> {
 public:
  ~service_driver() override = default;
  /// Offers the service to the other nodes. Call it before the other functions, and again only if
  /// `is_listed` has changed.
  void start();
  /// Returns the number of shards whose copies a starting node still waits for. Once 0, it stays 0.
  [[nodiscard]] std::size_t awaited_count() const { return awaited_count_; }
  /// The server will stop, so the service begins to give its state away.
  void begin_leave();
  using leave_handler = std::function<void(std::optional<leftover>)>;
  /// Call it when the clients have gone. Calls `done` on the service lane when nothing is
  /// left to wait for.
  void leave(leave_handler done);
  /// Calls the `done` of `leave` at once, unless it has been called.
  void give_up();
  /// Returns a count that grows while state moves between nodes.
  [[nodiscard]] std::uint64_t progress_count() const { return progress_count_; }
  /// Returns true if the service has replicated shards, and other members stayed at its last call
  /// of `turn`.
  [[nodiscard]] bool shares_copies() const { return shares_copies_; }
  /// Ends the service. Call it while the lanes run.
  virtual void close() { end_turns(); }

 protected:
  /// Without `nodes`, the service gets the roster of a lone node.
  service_driver(std::string name, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

  /// Does what is due, and returns the time of the next call. Runs on: the service lane.
  [[nodiscard]] virtual time_point turn(time_point now) = 0;
  // The steps of a stop run on the service lane. After `on_leave`, the driver follows each call of
  // `turn` with `has_left`, and then `left_over`.
  virtual void on_begin_leave() {}
  virtual void on_leave() {}
  [[nodiscard]] virtual bool has_left() const { return true; }
  [[nodiscard]] virtual std::optional<leftover> left_over() const { return std::nullopt; }
  /// Returns true if ending with the last copies of `items` is a loss, because other members stay.
  /// It warns if the others only seem to have crashed. Runs on: the service lane.
  [[nodiscard]] bool is_loss(std::string_view items, const cluster::roster& members) const;
  void on_progress() override { ++progress_count_; }
  void set_awaited_count(std::size_t count) { awaited_count_ = count; }
  /// Updates `progress_count`, `shares_copies` and `awaited_count` from the replication.
  /// Runs on: the service lane.
  void follow(const shards::shard_replication& copies);

  /// Calls `on_pause` if the process was paused. Call it before work that no message or call of
  /// `turn` has caused. Runs on: the service lane.
  void notice_pause() const;
  /// Returns true if `on_pause` is due.
  [[nodiscard]] bool may_have_paused(time_point now) const {
    return pause_deadline_ != nullptr && now > pause_deadline_->load();
  }
  /// Converts a time of the peer's steady clock. This function and the next run on the service
  /// lane.
  [[nodiscard]] time_point local_time(const node_id& peer_id, time_point remote) const;
  [[nodiscard]] std::vector<node_id> nodes_with_room(std::string_view nsp,
                                                     std::string_view room) const;
  /// Sets the channel of a service that is made before its node. Call it before `start`.
  void set_channel(std::shared_ptr<cluster::service_channel> nodes);

  /// Schedules a call of `turn`. Requests that come together share one call.
  void request_turn();
  /// Sends a message to this service on another node. Runs on: the service lane.
  void send(const node_id& target, bytes message) const;
  /// Tells the other nodes that this node stops. Runs on: the service lane.
  void set_leaving() const;
  /// Stops all further calls of `turn`, and releases the channel. Call it while the lanes run.
  void end_turns();
  [[nodiscard]] lane& service_lane() const { return *lane_; }

 private:
  void run_turn();
  void on_timer(time_point) override { run_turn(); }

  const std::string name_;
  const std::shared_ptr<lane> lane_;
  std::shared_ptr<cluster::service_channel> nodes_;
  std::atomic<bool> is_turn_requested_{false};
  bool has_ended_ = false;
  std::shared_ptr<const std::atomic<time_point>> pause_deadline_;
  std::atomic<std::size_t> awaited_count_{0};
  std::atomic<std::uint64_t> progress_count_{0};
  std::atomic<bool> shares_copies_{false};
  std::uint64_t copy_progress_ = 0;
  leave_handler when_left_;
};

}  // namespace gossamer::node
