// `gossamer bench`: runs load tests, and prints their progress and results.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command. Returns its exit code, or nothing if the arguments are for another command.
/// Errors: throws std::invalid_argument if no test can run.
[[nodiscard]] std::optional<int> run_bench_command(int argc, char** argv);

}  // namespace gossamer::cli
