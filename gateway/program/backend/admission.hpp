// Who gets in: the token, then the `connect` hook, then the limits.
//
// Runs on: the socket's lane.
#pragma once

#include "gateway/program/backend/context.hpp"

#include <optional>
#include <string>

namespace gossamer::backend {

/// Registers the middleware.
void serve_admission(const context_ptr& app);

/// Repeats admission with a new token, and replaces the grant. Returns why nothing has changed, if
/// so. `app` must outlive the task.
[[nodiscard]] task<std::optional<denial>> refresh(context& app, socket client, std::string token);

}  // namespace gossamer::backend
