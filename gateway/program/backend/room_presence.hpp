// Keeps each socket in the presence of its rooms that match `presence_rooms`.
#pragma once

#include "gateway/program/backend/context.hpp"

namespace gossamer::backend {

/// Registers the handlers. Needs `app->online`.
void serve_presence(const context_ptr& app);
/// Shows the socket's user with its present info in all these rooms. Runs on: its lane.
void show_presence(const context& app, const socket& client);

}  // namespace gossamer::backend
