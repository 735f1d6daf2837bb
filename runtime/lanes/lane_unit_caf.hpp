// A lane as CAF sees it: it runs *jobs*, the ordinary actors that have messages. A *slice* is the
// part of a turn in which it does so.
//
// An actor is queued on the lane that wakes it, so an answer needs no change of threads. A slice
// ends after `lane::actor_budget`, or after the message that exceeds it. A lane without jobs steals
// one actor in each turn that has waited on another lane; see steal_timer.hpp. The service lane
// passes all actors on to the clients' lanes.
//
// Runs on: the lane, unless a comment says otherwise.
#pragma once

#include "runtime/lanes/intrusive_hook.hpp"
#include "runtime/lanes/job_queue.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_jobs.hpp"
#include "runtime/lanes/running_actor_caf.hpp"

#include <caf/error.hpp>
#include <caf/execution_unit.hpp>
#include <caf/resumable.hpp>

#include <atomic>

namespace gossamer {

class lane_scheduler;
class lean_actor;

class lane_unit final : public caf::execution_unit, public lane_jobs {
 public:
  lane_unit(caf::actor_system& system, lane_scheduler& scheduler, lane& home);

  [[nodiscard]] lane& home() const noexcept { return home_; }
  /// Queues a job for the lane. After `close` it ends the job's actor instead. Unlike in CAF, any
  /// thread may call it.
  void exec_later(caf::resumable* job) override;
  /// Returns true if the lane runs a job, or has one that waits. Any thread.
  [[nodiscard]] bool has_jobs() const { return is_in_slice_ || !jobs_.empty(); }
  /// Returns the actor of the calling thread's lane, or null outside the lanes. Any thread.
  [[nodiscard]] static running_actor* running_here() noexcept;

  std::size_t run_slice(lane& current_lane) override;
  [[nodiscard]] bool pending() const override;
  [[nodiscard]] bool is_saturated() const override { return is_saturated_; }
  [[nodiscard]] std::optional<description> running_job() const override;
  /// Ends the actors that still have jobs. The lane must have stopped.
  void close();

  /// Notes a lean actor when it is launched; it is removed when it ends.
  void add(lean_actor& actor) noexcept;
  /// Calls on_exit_message(reason) of all lean actors.
  void exit_all(const caf::error& reason);

 private:
  void push_from_elsewhere(caf::resumable* job);
  /// Returns the lane whose first job has waited longest, if this lane may steal that job.
  [[nodiscard]] lane_unit* victim() const;
  [[nodiscard]] caf::resumable* steal();
  void ask_for_help();
  void wake_helper();
  void run_job(caf::resumable& job, time_point slice_end);
  [[nodiscard]] caf::resumable::resume_result run_actor(caf::scheduled_actor& actor,
                                                        time_point slice_end);
  [[nodiscard]] caf::resumable::resume_result resume(caf::resumable& job, std::size_t count_max);
  /// Call it in a `catch` block.
  void end_after_exception(caf::resumable& job, const char* text);

  lane_scheduler& scheduler_;
  lane& home_;
  job_queue jobs_;
  std::atomic<bool> is_in_slice_{false};
  bool has_asked_for_help_ = false;
  bool is_saturated_ = false;
  time_point now_;  // In a slice, the time at which the current message began.
  /// How long a job must have waited before this lane steals it. It is zero right after long jobs,
  /// beside which a steal costs nothing. It grows with each steal that has brought little work, and
  /// shrinks in each turn without a job.
  duration patience_;
  running_actor running_;
  detail::intrusive_list lean_actors_;
};

}  // namespace gossamer
