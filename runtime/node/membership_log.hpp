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

/// Names of other nodes are in the text, with `?` for control characters.
[[nodiscard]] log_line log_line_of(const membership::notice& change);

/// `2 h`, `90 s`: whole hours from two hours on, whole minutes from two minutes on.
[[nodiscard]] std::string rough_time(seconds time);

}  // namespace gossamer::node
