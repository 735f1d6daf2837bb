// A supervisor starts actors, and starts them again when they fail. Programs see only its stable
// handle, whose targets are those actors. An ordinary actor behind it calls the factory and keeps
// the time.
//
// Runs on: any thread. The factory runs on a clients' lane, one call at a time.
#pragma once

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
  caf::actor
      control;  // An exit message to it ends the actors after their mailboxes, and then `handle`.
};

/// Errors: throws std::invalid_argument for a bad option.
[[nodiscard]] supervisor_handles start_supervisor(caf::actor_system& system,
                                                  std::function<caf::actor()> factory,
                                                  supervisor_options options,
                                                  std::set<std::string> signatures,
                                                  supervision kind);

}  // namespace gossamer::detail
