// `gossamer token` signs a JWT for testing, or explains why the server refuses a given JWT. Clients
// log in with such tokens when the server runs with `--app backend`.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0, 1 for a failure, or 2 for wrong arguments.
/// Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_token_command(int argc, char** argv);

}  // namespace gossamer::cli
