// The counters of the joins that have waited for the members' confirmations, for metrics.
#pragma once

#include "runtime/base/time.hpp"

#include <cstdint>

namespace gossamer::node {

struct join_waits {
  std::uint64_t count = 0;
  duration time{};  // The sum of the waits.
};

}  // namespace gossamer::node
