// `gossamer rebalance`: closes clients of the fullest nodes, so that they connect to emptier ones.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace gossamer::cli {

struct rebalance_options {
  std::size_t rate = 100;  // The clients to close each second, in the whole cluster.
  std::size_t tolerance_percent = 10;
};

/// Rebalances the cluster, and prints a line each second. Returns the exit code, which is 0 once
/// the nodes are even. `post(body)` must send `POST /rebalance` to a node and return the answer, or
/// print an error and return nothing.
[[nodiscard]] int run_rebalance(
    const rebalance_options& options,
    const std::function<std::optional<std::string>(const std::string& body)>& post);

}  // namespace gossamer::cli
