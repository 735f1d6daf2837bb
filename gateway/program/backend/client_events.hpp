// What clients send: `gossamer:join`, `gossamer:leave`, `gossamer:refresh`, `gossamer:whisper`, the
// events for the backend, and at last their disconnect.
//
// Limits: the three rates of a user, and `waiting_events_max` for each socket. Further events get
// an error at once.
#pragma once

#include "gateway/program/backend/context.hpp"

#include <cstddef>

namespace gossamer::backend {

inline constexpr std::size_t waiting_events_max = 128;

/// Registers the handlers.
void serve_client_events(const context_ptr& app);

}  // namespace gossamer::backend
