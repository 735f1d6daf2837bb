// Builds those answers of the HTTP API that wait for other nodes: the results of queries, and the
// confirmations of commands. Each answer is a JSON text.
#pragma once

#include "gateway/program/backend/api_commands.hpp"
#include "gateway/program/backend/context.hpp"

#include <span>
#include <string>
#include <vector>

namespace gossamer::backend {

/// The command must not select nobody, because an operator without rooms means all sockets.
[[nodiscard]] broadcast_operator selection_of(server& io, const command& instruction);

/// Answers `ask`, `sockets`, `count` or `presence`. Both arguments must outlive the task.
/// Errors: throws http::error.
[[nodiscard]] task<std::string> answer_query(context& app, const command& instruction);
/// Answers once the nodes have applied the joins, leaves and disconnects among these commands,
/// which were sent on this lane. A removal also misses the `unfenced_nodes`. Both arguments must
/// outlive the task.
[[nodiscard]] task<std::string> answer_when_applied(context& app,
                                                    std::span<const command> commands);

/// Answers once all nodes have applied the commands, such as the disconnect of a `revoke`. The
/// `unconfirmed` nodes lack the revocation or a bar, and count as missing.
[[nodiscard]] task<std::string> answer_when_revoked(context& app, std::span<const command> commands,
                                                    const names& unconfirmed);

/// Returns true if one of the commands takes access away.
[[nodiscard]] bool removes_access(std::span<const command> commands);
/// Returns the absent nodes that may still serve clients, although they know of no later removal.
[[nodiscard]] task<names> unfenced_nodes(const context& app);

}  // namespace gossamer::backend
