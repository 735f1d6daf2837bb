// Checks the public `cluster_options`, and translates them into the settings of a node.
//
// Errors: a sentence for the operator, which names options as `cluster.secret`.
#pragma once

#include "gossamer/options.hpp"
#include "runtime/net/node_address.hpp"
#include "runtime/node/cluster_settings.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace gossamer::detail {

/// Returns an error text if options that are each valid contradict each other. Pure.
[[nodiscard]] std::optional<std::string> contradiction_in(const cluster_options& options);

/// Makes the settings, and reads the files with secrets. The options must have no contradiction.
[[nodiscard]] net::checked<node::cluster_settings> settings_of(const cluster_options& options);

[[nodiscard]] cluster::link_settings link_settings_of(const cluster_options& options);

}  // namespace gossamer::detail
