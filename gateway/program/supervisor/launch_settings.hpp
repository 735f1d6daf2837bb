// `gossamer cluster` sets some options for each node. What the operator's environment or file says
// about these must not get lost, so it fills in the launcher's flags that were not given.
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

/// True for the options that `adopt_settings` reads and `gossamer::launched` does too.
[[nodiscard]] bool concerns_launcher(std::string_view option);

/// `node_config` is what a node would read by itself. `has_flag("--ops-port")` is true if the
/// launcher has that flag, which then wins. Seeds of both count. Errors: a value cannot apply to
/// several nodes.
[[nodiscard]] std::optional<config::problem> adopt_settings(
    launch_options& options, const config::effective_settings& node_config,
    const std::function<bool(const std::string& flag)>& has_flag);

}  // namespace gossamer::supervisor
