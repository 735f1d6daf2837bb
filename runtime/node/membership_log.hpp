// Log lines about changes of membership: what happened, the cause, and what an operator can do.
//
// Pure.
#pragma once

#include "gossamer/log.hpp"
#include "runtime/membership/action.hpp"

#include <string>

namespace gossamer::node {

struct log_line {
  log_level level = log_level::debug;
  std::string text;
};

/// Returns the line for a change. Control characters in the names of other nodes become `?`.
[[nodiscard]] log_line log_line_of(const membership::notice& change);

/// Formats a time such as `2 h` or `90 s`: in whole hours from two hours on, and in whole minutes
/// from two minutes on.
[[nodiscard]] std::string rough_time(seconds time);

}  // namespace gossamer::node
