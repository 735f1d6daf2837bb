// Reads and checks the arguments of `gossamer bench`.
#pragma once

#include "gateway/program/bench/capacity.hpp"

#include <optional>
#include <string>
#include <variant>

namespace gossamer::cli {

struct bench_options {
  bench::settings test;
  std::optional<bench::capacity_settings> capacity;
  bool prints_json = false;
  bool is_quiet = false;
  std::string report_file;
};

/// Returns the options, or an exit code after it has printed the help or an error. `argv[0]` is
/// `bench`.
/// Errors: throws std::invalid_argument for a wrong URL, script or combination of options.
[[nodiscard]] std::variant<bench_options, int> read_bench_options(int argc, char** argv);

}  // namespace gossamer::cli
