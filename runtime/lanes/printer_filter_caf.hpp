// Stands in front of CAF's printer, the actor behind `aout`. CAF's default handlers print through
// it when an actor throws or has no handler for a message. The filter makes these lines
// `actor_faults`, for detached actors too, and passes all other output on. An actor's own handlers
// stay in place.
#pragma once

#include "runtime/lanes/actor_census_caf.hpp"
#include "runtime/lanes/lane_group.hpp"
#include "runtime/lanes/running_actor_caf.hpp"

#include <caf/actor.hpp>

namespace gossamer {

/// Returns the actor that the calling thread runs, or null outside the lanes.
using running_actor_source = running_actor* (*)();

/// Returns an actor to use in place of `printer`, with which it ends. `lanes` and `census` must
/// outlive it.
[[nodiscard]] caf::actor make_printer_filter(const caf::actor& printer, lane_group& lanes,
                                             const actor_census& census,
                                             running_actor_source running_here);

}  // namespace gossamer
