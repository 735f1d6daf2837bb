// `gossamer cluster` runs several nodes on this machine, behind one port.
//
//     gossamer cluster --nodes 3                          this program, with its chat
//     gossamer cluster --nodes 3 -- --web-dir page        the same with options
//     gossamer cluster --nodes 3 -- ./my_server argument  a program that calls gossamer::launched
//
// SIGHUP replaces the nodes. SIGTERM or SIGINT ends them, and a second such signal kills them.
#pragma once

#include <optional>

namespace gossamer::cli {

/// Runs the command and returns the exit code: 0 after SIGTERM or SIGINT, 1 if the nodes cannot
/// start or have all been given up, 2 for wrong arguments. Returns nothing if the arguments are for
/// another command or the server.
[[nodiscard]] std::optional<int> run_cluster_command(int argc, char** argv);

}  // namespace gossamer::cli
