// Commands that ask a running node of this machine, through its control socket:
//
//     gossamer members [--json] [--watch]             who is in the cluster
//     gossamer counts [--json]                        sockets by namespace
//     gossamer rooms [--json]                         the largest rooms of the node
//     gossamer actors [--json]                        singletons, pools and entity types
//     gossamer explain emit --nsp / --to ROOM         which nodes get such a broadcast, and why
//     gossamer explain sid SID                        whose session that is
//     gossamer rebalance [--rate N]                   moves clients to emptier nodes
//     gossamer leave                                  ends the node as SIGTERM does
//     gossamer ended HOST... [--yes]                  declares that missing hosts have ended
//     gossamer keyring                                the names of the node's keys
//     gossamer keyring install|use|remove [--file F]  changes them; the secret is in F or on stdin
//
// `--node NAME` chooses the node. Without that flag, the first node that answers is used.
#pragma once

#include "gateway/program/cli/control_client.hpp"

#include <optional>
#include <string>

namespace gossamer::cli {

/// Runs one of these commands and returns the exit code: 0, 1 if no node answers or the node
/// refuses, 2 for wrong arguments. Returns nothing if the arguments name no such command.
[[nodiscard]] std::optional<int> run_node_command(int argc, char** argv);

/// Sends `GET target` to the named node, or to any node if the name is empty. Returns nothing if no
/// node answers.
[[nodiscard]] std::optional<node_answer> ask_node(const std::string& name,
                                                  const std::string& folder,
                                                  const std::string& target);

}  // namespace gossamer::cli
