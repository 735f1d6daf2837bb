// A supervisor starts actors, and starts them again when they fail. Programs see only its
// *handle*, which puts their messages into a `pool_queue`. An ordinary actor behind it, its
// *control*, calls the factory and keeps the time.
//
// Runs on: any thread. The factory runs on a clients' lane, one call at a time.
#pragma once

#include "actors/supervision/pool_queue_caf.hpp"
#include "gossamer/supervisor_options.hpp"

#include <caf/actor.hpp>

#include <cstdint>
#include <functional>
#include <set>
#include <string>

namespace gossamer::detail {

enum class supervision : std::uint8_t {
  workers,  // An actor that ends normally is not replaced, and an exit message ends the supervisor.
  singleton  // Each end is a failure, and exit messages go to the actor.
};

struct supervisor_handles {
  caf::actor handle;
  caf::actor control;  // An exit message to it ends the actors after the queue, and then `handle`.
};

/// Errors: throws std::invalid_argument for a bad option.
[[nodiscard]] supervisor_handles start_supervisor(caf::actor_system& system,
                                                  std::function<caf::actor()> factory,
                                                  supervisor_options options,
                                                  std::set<std::string> signatures,
                                                  supervision kind);
/// Sends `control` an exit message once all requests are answered, or after `patience`. Until then
/// the supervisor works as usual.
void drain_supervisor(const caf::actor& control, const caf::error& reason, duration patience);
/// Returns null unless the actor is the handle of a supervisor.
[[nodiscard]] pool_queue* queue_of(const caf::actor& handle);

}  // namespace gossamer::detail
