// `gossamer rebalance`: closes clients of the fullest nodes, so that they connect to emptier ones.
#pragma once

#include <cstddef>
#include <functional>
#include <optional>
#include <string>

namespace gossamer::cli {

struct rebalance_options {
  std::size_t rate = 100;  // clients a second, in the whole cluster
  std::size_t tolerance_percent = 10;
};

/// `post(body)` sends `POST /rebalance` to a node, and returns its answer, or nothing after it has
/// said why. Prints a line each second. Returns the exit code: 0 when the nodes are even.
[[nodiscard]] int run_rebalance(
    const rebalance_options& options,
    const std::function<std::optional<std::string>(const std::string& body)>& post);

}  // namespace gossamer::cli
