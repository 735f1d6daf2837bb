// Decides how many entries the history of each room keeps, and for how long.
//
// Pure.
#pragma once

#include "runtime/base/room_pattern.hpp"

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::room_history {

/// A size or age that nothing reaches, and that no sum with a time overflows.
inline constexpr std::uint64_t unlimited = std::uint64_t{1} << 60U;

struct retention {
  std::uint64_t size = 0;
  std::uint64_t age = 0;  // In microseconds.
};

struct retention_rule {
  std::string pattern;
  retention limits;
};

/// Returns the rule with the room's exact name, or else with its longest prefix, or else null.
[[nodiscard]] inline const retention_rule* rule_for(std::span<const retention_rule> rules,
                                                    std::string_view room) {
  const retention_rule* best = nullptr;
  for (const retention_rule& rule : rules) {
    if (!matches_room({&rule.pattern, 1}, room)) continue;
    if (!rule.pattern.ends_with('*')) return &rule;
    if (best == nullptr || rule.pattern.size() > best->pattern.size()) best = &rule;
  }
  return best;
}

}  // namespace gossamer::room_history
