// `gossamer trace` prints what happens to a user, a room or a socket in the whole cluster.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0, 1 for a failure, or 2 for wrong arguments.
/// Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_trace_command(int argc, char** argv);

}  // namespace gossamer::cli
