// Translates `cluster_options` for the node.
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

/// What contradicts in values that are allowed one by one. Pure.
[[nodiscard]] std::optional<std::string> contradiction_in(const cluster_options& options);

/// Reads the files with secrets. The options have no contradictions.
[[nodiscard]] net::checked<node::cluster_settings> settings_of(const cluster_options& options);

[[nodiscard]] cluster::link_settings link_settings_of(const cluster_options& options);

}  // namespace gossamer::detail
