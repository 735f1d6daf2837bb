// The answers of the routes `ask`, `sockets`, `count` and `presence`.
#pragma once

#include "gateway/backend/api_commands.hpp"
#include "gateway/backend/context.hpp"

#include <string>

namespace gossamer::backend {

/// Not for a command that selects nobody.
[[nodiscard]] broadcast_operator selection_of(server& io, const command& of);

/// The JSON text. Both arguments must outlive the task. Errors: throws an http::error.
[[nodiscard]] task<std::string> answer_query(context& app, const command& asked);

}  // namespace gossamer::backend
