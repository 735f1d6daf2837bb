// `gossamer doctor --config FILE`: loads what a configuration names, and says what is unsafe.
#pragma once

#include "gateway/program/cli/doctor.hpp"
#include "gateway/program/config/config.hpp"

#include <vector>

namespace gossamer::cli {

/// Reads each file as the server would. It changes nothing, and opens no connection.
[[nodiscard]] std::vector<finding> examine_files(const config::settings& config);
/// `node_count` is 0 if only the seeds tell it. `has_state_folder` is true if systemd gives one.
/// Pure.
[[nodiscard]] std::vector<finding> examine_safety(const config::settings& config,
                                                  std::size_t node_count, bool has_state_folder);

}  // namespace gossamer::cli
