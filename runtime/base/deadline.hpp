// Computes the end of a wait without overflow. An application may ask for any number of
// milliseconds, even more than a clock can represent.
#pragma once

#include "runtime/base/time.hpp"

#include <algorithm>

namespace gossamer {

/// Returns `now + wait`, with the wait cut to 20 years, as the server's timers cut it.
[[nodiscard]] constexpr time_point deadline_after(time_point now, milliseconds wait) noexcept {
  constexpr milliseconds longest = std::chrono::hours(20 * 365 * 24);
  return now + std::clamp(wait, -longest, longest);
}

}  // namespace gossamer
