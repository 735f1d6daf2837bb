// Merges the operator's configuration into the flags of `gossamer cluster`, the launcher. The
// launcher sets some options for each node, which would override the operator's environment or
// file. So the values from there fill in the launcher's flags that were not given.
//
// Pure.
#pragma once

#include "gateway/program/config/config.hpp"
#include "gateway/program/supervisor/launch_plan.hpp"

#include <functional>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::supervisor {

/// Returns true for the options that both `adopt_settings` and `gossamer::launched` read.
[[nodiscard]] bool concerns_launcher(std::string_view option);

/// Fills in `options` from `node_config`, which is what a node would read by itself.
/// `has_flag("--ops-port")` is true if the launcher has that flag, which then wins. The
/// `cluster_join` addresses of both sources are combined.
/// Errors: a value cannot apply to several nodes.
[[nodiscard]] std::optional<config::problem> adopt_settings(
    launch_options& options, const config::effective_settings& node_config,
    const std::function<bool(const std::string& flag)>& has_flag);

}  // namespace gossamer::supervisor
