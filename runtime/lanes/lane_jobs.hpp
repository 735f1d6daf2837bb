// An interface through which a lane runs other jobs than its deliveries, once per turn. CAF's
// scheduler implements it, so that lanes run actors without including CAF.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace gossamer {

class lane;

class lane_jobs {
 public:
  /// The parts of a log line about a job.
  struct description {
    std::string actor_name;
    std::uint64_t actor_id = 0;
    std::string message_phrase;  // The end of the sentence, which may be empty.
  };

  /// Runs jobs for a limited time, and returns how many.
  /// Runs on: the lane.
  virtual std::size_t run_slice(lane& current_lane) = 0;
  /// True if there are jobs to run. After adding a job from another thread, call `lane_core::wake`.
  /// Runs on: the lane, right before it sleeps.
  [[nodiscard]] virtual bool pending() const = 0;
  /// True if the last slice has used its whole time, so that the next one probably will too.
  /// Runs on: the lane.
  [[nodiscard]] virtual bool is_saturated() const = 0;
  /// Returns nothing unless an actor's job is running. Runs on: any thread.
  [[nodiscard]] virtual std::optional<description> running_job() const = 0;

 protected:
  ~lane_jobs() = default;
};

}  // namespace gossamer
