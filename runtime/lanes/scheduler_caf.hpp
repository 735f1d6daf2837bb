// Runs CAF's actors on our lanes instead of CAF's worker threads: each lane is an execution unit.
//
// Runs on: any thread, unless a comment says otherwise.
// Owns: the lane group, the units and the actors' clock.
// Limits: an ordinary CAF actor has at most one job, but CAF does not limit its mailbox. Sockets
//   have no mailbox (actors_caf.hpp).
#pragma once

#include "runtime/lanes/actor_census_caf.hpp"
#include "runtime/lanes/actor_clock_caf.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/lane_unit_caf.hpp"
#include "runtime/lanes/steal_timer.hpp"

#include <caf/scheduler/abstract_coordinator.hpp>

#include <atomic>
#include <functional>
#include <memory>
#include <mutex>
#include <vector>

namespace gossamer {

class lane_scheduler final : public caf::scheduler::abstract_coordinator {
 public:
  lane_scheduler(caf::actor_system& system, lane_options options);
  ~lane_scheduler() override;

  /// The scheduler of `system`, or nullptr if it was not configured for lanes.
  [[nodiscard]] static lane_scheduler* of(caf::actor_system& system) noexcept;

  [[nodiscard]] lane_group& lanes() noexcept { return *lanes_; }
  [[nodiscard]] lane_unit& unit(std::size_t lane) noexcept { return *units_[lane]; }
  [[nodiscard]] actor_census& census() noexcept { return census_; }
  /// Returns null unless several lanes have threads.
  [[nodiscard]] steal_timer* steals() noexcept { return steals_.get(); }
  /// Returns the first clients' lane from `first` on, in rotation, that sleeps, or null.
  [[nodiscard]] lane_unit* sleeping_unit(std::size_t first = 0) noexcept;
  /// Ends the lanes. A second call returns the report of the first.
  lanes_stopped stop_lanes(milliseconds deadline);
  /// Calls `action` when no lane runs any more, and before the lanes are destroyed; at once if they
  /// have already ended, and never if a lane did not finish its work. Any thread.
  void at_end(std::function<void()> action);

  void init(caf::actor_system_config& config) override;
  void start() override;
  void stop() override;
  /// Schedules an actor that has no lane: on the calling clients' lane, or else on one that
  /// sleeps, or else on the lanes in rotation.
  void enqueue(caf::resumable* job) override;
  caf::actor_clock& clock() noexcept override { return clock_; }

 private:
  void run_ends();

  lane_options options_;
  std::unique_ptr<lane_group> lanes_;
  std::vector<std::unique_ptr<lane_unit>> units_;  // The service lane's unit is the last.
  actor_census census_;
  actor_clock clock_;
  std::unique_ptr<steal_timer> steals_;
  std::shared_ptr<std::atomic<bool>> system_alive_;
  lanes_stopped report_;
  bool lanes_stopped_ = false;
  std::mutex ends_mutex_;
  using end_list = std::vector<std::function<void()>>;
  std::unique_ptr<end_list> ends_ = std::make_unique<end_list>();
  bool ended_ = false;
};

}  // namespace gossamer
