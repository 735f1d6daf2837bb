// `gossamer init` writes a production configuration with new secrets. It is for backend mode
// (`--app backend`), in which gossamer serves the clients of the operator's own HTTP backend.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0, 1 for a failure, or 2 for wrong arguments.
/// Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_init_command(int argc, char** argv);

}  // namespace gossamer::cli
