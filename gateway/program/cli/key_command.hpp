// `gossamer key`: names the node of an entity, or the Node.js worker that holds a key of affinity.
//
//     gossamer key wallet/ada
//     gossamer key game:7
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0 if a worker holds the key, 1 if none does or no
/// node can tell, 2 for wrong arguments. Returns nothing if the arguments are for another command.
/// Errors: throws std::invalid_argument if the user must choose among several servers.
[[nodiscard]] std::optional<int> run_key_command(int argc, char** argv);

}  // namespace gossamer::cli
