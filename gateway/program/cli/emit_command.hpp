// `gossamer emit`: sends an event through a node of this machine or through Redis, for shell
// scripts.
//
//     gossamer emit --to lobby news '["from a script", 1]'
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0 if a server has received the event, 1 if not, 2
/// for wrong arguments. Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_emit_command(int argc, char** argv);

}  // namespace gossamer::cli
