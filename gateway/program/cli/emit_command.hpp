// `gossamer emit`: sends an event through a node of this machine or through Redis, for shell
// scripts.
//
//     gossamer emit --to lobby news '["from a script", 1]'
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command: 0 if a server has heard the event, 1 if not, 2 for wrong arguments. Empty if
/// the arguments are for something else.
[[nodiscard]] std::optional<int> run_emit_command(int argc, char** argv);

}  // namespace gossamer::cli
