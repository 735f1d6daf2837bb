// `gossamer compat-check` says which packages and options of a Node project work the same in
// gossamer, differ, or are missing.
//
// Its data is in compat_table.hpp. Before the comparison, it prints the advice of compat_node.hpp.
// A project that depends on socket.io-gossamer gets only that advice.
#pragma once

#include <boost/json/object.hpp>

#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::cli {

struct comparison {
  std::string name;
  std::string state;  // `same`, `differs`, `missing`, or `unknown` for a name that may be misspelt.
  std::string explanation;  // What gossamer offers instead, or why it offers nothing.
  friend bool operator==(const comparison&, const comparison&) = default;
};

/// Compares the dependencies and devDependencies of a package.json that concern Socket.IO.
[[nodiscard]] std::vector<comparison> compare_packages(const boost::json::object& package);
[[nodiscard]] std::vector<comparison> compare_options(const boost::json::object& options);
/// Compares an option such as `"adapter": {"parser": "JSON"}` with gossamer's `redis_parser`. The
/// state may also be `mismatch`. Returns nothing if `adapter` is no object.
[[nodiscard]] std::optional<comparison> compare_redis_parser(const boost::json::object& options,
                                                             std::string_view redis_parser);

/// Runs the command and returns the exit code: 0, 1 if something is missing, unknown or a mismatch,
/// or 2 for a file that cannot be read. Returns nothing if the arguments are for another command.
[[nodiscard]] std::optional<int> run_compat_check(int argc, char** argv);

}  // namespace gossamer::cli
