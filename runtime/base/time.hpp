// Brings in gossamer's time types, and reads the wall clock where a time must mean the same outside
// this process, as in log lines, HTTP dates and a node's boot epoch.
//
// All other time comes from a steady clock. Pure parts get it as an argument, and never read a
// clock.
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
