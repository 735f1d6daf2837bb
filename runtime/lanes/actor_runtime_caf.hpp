// Runs a CAF actor system on lanes, and stops it within a deadline. The class makes the system, or
// uses the program's own:
//
//     caf::actor_system_config config;         // or let actor_runtime own both
//     gossamer::configure(config, options);
//     caf::actor_system system{config};
//     gossamer::actor_runtime runtime{system};
//
// It never reads the configuration from argv or files, and does not load CAF's middleman.
//
// Runs on: any thread that is not a lane.
#pragma once

#include "runtime/lanes/lane_group.hpp"

#include <caf/actor_system.hpp>
#include <caf/actor_system_config.hpp>

#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <unordered_set>
#include <vector>

namespace gossamer {

/// Makes a system that is constructed with `config` run on lanes. Call it once, before you
/// construct the system.
void configure(caf::actor_system_config& config, lane_options options);

/// What was left at the deadline of actor_runtime::stop.
struct actors_stopped {
  lanes_stopped lanes;
  std::size_t actors_alive = 0;          // All actors that CAF counts, including the application's.
  std::size_t lean_alive = 0;            // The lean actors among `actors_alive`.
  std::vector<std::string> names_alive;  // The living actors that run on lanes and are not lean.
  bool system_left = false;              // True if our own system could not be destroyed in time.
  [[nodiscard]] bool clean() const { return lanes.clean() && actors_alive == 0 && !system_left; }
};

class actor_runtime {
 public:
  /// Makes and owns a system. `customize` may change its configuration, e.g. load modules.
  explicit actor_runtime(lane_options options,
                         const std::function<void(caf::actor_system_config&)>& customize = {});
  /// Uses a system that outlives this object.
  /// Errors: throws boost::system::system_error (lanes::errc::system_not_configured) if `configure`
  /// was not called for it. The message names the missing call.
  explicit actor_runtime(caf::actor_system& system);
  actor_runtime(const actor_runtime&) = delete;
  actor_runtime& operator=(const actor_runtime&) = delete;
  /// Calls `stop` with a deadline of 5 s if you have not called it.
  ~actor_runtime();

  [[nodiscard]] caf::actor_system& system() noexcept { return *system_; }
  [[nodiscard]] lane_group& lanes() noexcept;

  /// Sends an exit message to all actors that run on lanes, after the messages that they already
  /// have. Waits for all actors, and then ends the lanes. What is left at the deadline is reported
  /// and logged, and ~actor_system then waits for no actor.
  ///
  /// Our own system stays alive for ever if it cannot be ended: because a lane is stuck, a detached
  /// actor continues, a handle to a detached actor is still held, or a thread that spawned an actor
  /// directly with CAF still runs. A program's system waits in its destructor for the last two.
  /// After this call our own system is gone: do not call `system` or `lanes`.
  ///
  /// Close acceptors and connections before. Call it once. `after_lanes` (may be empty) is called
  /// when no lane runs any more, and before the lanes are destroyed. Use it to destroy objects that
  /// refer to lanes. It is not called if a lane is stuck or has unfinished work. If it returns
  /// false, something still refers to the lanes, and the system stays alive too.
  actors_stopped stop(milliseconds deadline, const std::function<bool()>& after_lanes = {});

 private:
  struct system_and_config;
  using actor_ids = std::unordered_set<std::uint64_t>;
  void ask_lean_to_exit();
  void ask_others_to_exit(actor_ids& notified_ids);
  [[nodiscard]] bool destroy_owned(time_point deadline);
  [[nodiscard]] actors_stopped await_actors(time_point deadline);

  std::unique_ptr<system_and_config> owned_;
  caf::actor_system* system_;
  bool stopped_ = false;
};

}  // namespace gossamer
