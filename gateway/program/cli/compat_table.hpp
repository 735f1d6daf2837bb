// What `gossamer compat-check` knows about npm packages and the options of `new Server(...)`.
//
// docs/migrating-from-node.md shows the packages, and docs/reference/parity.md the options. The
// tests `CompatTable.*` fail if a page and its table differ.
#pragma once

#include <span>
#include <string_view>
#include <vector>

namespace gossamer::cli {

struct compat_row {
  std::vector<std::string_view> names;
  std::string_view state;        // `same`, `differs` or `missing`.
  std::string_view explanation;  // What gossamer offers instead, or why it offers nothing.
  int major_version_min = 0;     // An older release of the package counts as missing.
};

[[nodiscard]] std::span<const compat_row> package_rows();
[[nodiscard]] std::span<const compat_row> option_rows();

}  // namespace gossamer::cli
