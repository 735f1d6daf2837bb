// The answers of the API that wait for other nodes.
#pragma once

#include "gateway/program/backend/api_commands.hpp"
#include "gateway/program/backend/context.hpp"

#include <span>
#include <string>
#include <vector>

namespace gossamer::backend {

/// Not for a command that selects nobody.
[[nodiscard]] broadcast_operator selection_of(server& io, const command& instruction);

/// The JSON text. Both arguments must outlive the task. Errors: throws an http::error.
[[nodiscard]] task<std::string> answer_query(context& app, const command& instruction);
/// The JSON text, once the nodes have applied the joins, leaves and disconnects among these
/// commands, which were sent on this lane. Both arguments must outlive the task.
[[nodiscard]] task<std::string> answer_when_applied(context& app,
                                                    std::span<const command> commands);

/// The answer to `revoke`, when all nodes have disconnected the user. The `unconfirmed` ones lack
/// the revocation itself.
[[nodiscard]] task<std::string> answer_when_revoked(context& app, const names& unconfirmed);

}  // namespace gossamer::backend
