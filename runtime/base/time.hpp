// The time types of gossamer. Time comes from a steady clock and is passed as an argument.
//
// Pure parts never read a clock. Only log lines, HTTP dates and the boot epoch use the wall clock.
#pragma once

#include "gossamer/chrono.hpp"

#include <chrono>
#include <cstdint>

namespace gossamer {

/// Reads the wall clock: microseconds since 1970.
inline std::uint64_t wall_microseconds() {
  const auto now = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
      std::chrono::duration_cast<std::chrono::microseconds>(now).count());
}

inline double wall_seconds() {
  return static_cast<double>(wall_microseconds()) / 1e6;
}

}  // namespace gossamer
