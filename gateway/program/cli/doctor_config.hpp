// `gossamer doctor --config FILE`: loads what a configuration names, and says what is unsafe.
#pragma once

#include "gateway/program/cli/doctor.hpp"
#include "gateway/program/config/config.hpp"

#include <vector>

namespace gossamer::cli {

/// Reads each file that the configuration names, as the server would, and changes nothing. It
/// connects only to the configured database, to check its rights there.
[[nodiscard]] std::vector<finding> examine_files(const config::settings& config);
/// Finds the settings that are unsafe in production. `node_count` is the size of the cluster, or 0
/// if that is unknown. Pure.
[[nodiscard]] std::vector<finding> examine_safety(const config::settings& config,
                                                  std::size_t node_count);

}  // namespace gossamer::cli
