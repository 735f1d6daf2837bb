// Checks the public `cluster_options`, and translates them into the settings of a node.
//
// Errors: a sentence for the operator, which names options as `cluster.secret`.
#pragma once

#include "gateway/cluster/secret.hpp"
#include "gossamer/options.hpp"
#include "runtime/net/node_address.hpp"
#include "runtime/node/cluster_settings.hpp"

#include <cstddef>
#include <optional>
#include <string>

namespace gossamer::detail {

[[nodiscard]] inline bool has_own_secret(const cluster_options& options) {
  return !options.secret.empty() || !options.secret_file.empty();
}

/// Returns an error text if options that are each valid contradict each other. Pure.
[[nodiscard]] std::optional<std::string> contradiction_in(const cluster_options& options);

/// Makes the settings, and reads the files with secrets. The options must have no contradiction.
/// If they have no secret, `fallback` gives one. Only a node without sockets may pass null.
[[nodiscard]] net::checked<node::cluster_settings> settings_of(const cluster_options& options,
                                                               user_secret* fallback);

/// Returns the name of the key with which a node would start, such as `3f2a91c0`.
/// Errors: those of `settings_of`.
[[nodiscard]] net::checked<std::string> key_in_use(const cluster_options& options);

[[nodiscard]] cluster::link_settings link_settings_of(const cluster_options& options);

}  // namespace gossamer::detail
