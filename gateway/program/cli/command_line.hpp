// Reads the program's flags, its environment and the configuration file that they name.
#pragma once

#include "gateway/program/config/config.hpp"

#include <optional>
#include <span>
#include <string>

namespace gossamer::cli {

struct command_line {
  config::effective_settings config;
  std::string file;  // The configuration file, or an empty text.
  bool print_config = false;
  /// Has a value if the program must end at once: 0 after --help, or 2 after an error that is
  /// already on stderr.
  std::optional<int> exit_code;
};

/// Reads the arguments after the program's name, GOSSAMER_* and the file of --config or
/// GOSSAMER_CONFIG. With `for_nodes`, the configuration is not checked as a whole, because the
/// nodes of `gossamer cluster` will complete it and check it themselves.
[[nodiscard]] command_line read_command_line(std::span<const std::string> arguments,
                                             bool for_nodes = false);

}  // namespace gossamer::cli
