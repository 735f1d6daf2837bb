#include "gossamer/gap.hpp"

namespace gossamer {

std::string_view text(gap_cause cause) {
  switch (cause) {
    case gap_cause::partition: return "partition";
    case gap_cause::unreachable: return "unreachable";
    case gap_cause::overflow: return "overflow";
    case gap_cause::blocked_lane: return "blocked_lane";
    case gap_cause::redis: return "redis";
    case gap_cause::reset: return "reset";
    case gap_cause::refused: break;
  }
  return "refused";
}

}  // namespace gossamer
