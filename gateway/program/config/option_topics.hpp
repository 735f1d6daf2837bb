// Groups the program's options by topic, in the order of `gossamer --help` and the man page.
//
// Pure.
#pragma once

#include "gateway/server/option_table.hpp"

#include <string_view>
#include <vector>

namespace gossamer::config {

struct option_topic {
  std::string_view title;
  std::vector<const option*> options;  // The pointers refer to `known_options()`.
};

/// Options without a topic come last under this title, so that they still work. A test fails if
/// there is such an option.
inline constexpr std::string_view missing_topic_title = "Other options";

/// Returns every known option exactly once. The first topic has the most common options.
[[nodiscard]] std::vector<option_topic> options_by_topic();

}  // namespace gossamer::config
