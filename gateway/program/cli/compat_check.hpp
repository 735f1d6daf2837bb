// `gossamer compat-check`: what of a Node project is the same here, differs, or is missing.
//
// Its data is in compat_table.hpp. Before that comparison, it prints the advice of compat_node.hpp.
#pragma once

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cli {

struct comparison {
  std::string name;
  std::string state;        // same, differs, missing, or unknown: a mistake in the name?
  std::string explanation;  // what takes its place, or why nothing does
  friend bool operator==(const comparison&, const comparison&) = default;
};

/// The packages that have to do with Socket.IO, also those for development.
[[nodiscard]] std::vector<comparison> compare_packages(const boost::json::object& package);
[[nodiscard]] std::vector<comparison> compare_options(const boost::json::object& options);
/// For options with `"adapter": {"parser": "JSON"}`; the state may also be `mismatch`. Empty if
/// `adapter` is no object.
[[nodiscard]] std::optional<comparison> compare_redis_parser(const boost::json::object& options,
                                                             std::string_view redis_parser);

/// Runs the command: 0, 1 if something is missing, unknown or a mismatch, or 2 for a file that
/// cannot be read. Empty if the arguments are for something else.
[[nodiscard]] std::optional<int> run_compat_check(int argc, char** argv);

}  // namespace gossamer::cli
