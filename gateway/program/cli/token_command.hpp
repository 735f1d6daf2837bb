// `gossamer token` makes a token for trials, or says why backend mode refuses a given one.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0, 1 for a failure, or 2 for wrong arguments.
/// Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_token_command(int argc, char** argv);

}  // namespace gossamer::cli
