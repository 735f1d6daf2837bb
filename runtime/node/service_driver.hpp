// The base of what drives a pure cluster service: its channel to other nodes, and its turns.
//
// Runs on: any thread, except where marked. A std::shared_ptr must own it.
#pragma once

#include "runtime/cluster/service.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <atomic>
#include <memory>
#include <string>

namespace gossamer::node {

class service_driver : public cluster::service,
                       private timer,
                       public std::enable_shared_from_this<service_driver> {
 public:
  ~service_driver() override = default;
  /// Offers the service. Call it once, before the rest.
  void start();

 protected:
  /// Without `nodes`, the service gets the roster of a lone node.
  service_driver(std::string name, lane_group& lanes,
                 std::shared_ptr<cluster::service_channel> nodes);

  /// Does what is due, and returns the time of the next turn. Runs on: the service lane.
  [[nodiscard]] virtual time_point turn(time_point now) = 0;
  /// One turn follows all requests that have come together.
  void request_turn();
  /// Runs on: the service lane.
  void send(const node_id& to, bytes message) const;
  /// Tells the other nodes that this one stops. Call it before `end_turns`.
  void set_leaving() const;
  /// Call it while the lanes run.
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
};

}  // namespace gossamer::node
