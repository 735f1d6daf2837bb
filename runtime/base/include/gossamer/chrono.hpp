// Short names for gossamer's time types, which all belong to the steady clock.
#pragma once

#include <chrono>

namespace gossamer {

using clock = std::chrono::steady_clock;
using time_point = clock::time_point;
using duration = clock::duration;
using milliseconds = std::chrono::milliseconds;
using seconds = std::chrono::seconds;

}  // namespace gossamer
