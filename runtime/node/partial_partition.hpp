// Two members are up, but have no link with each other. Clients must not be on both, so one of them
// turns unready. Each node publishes by gossip how many links it lacks, and both apply one rule:
// the node that lacks more yields, and with equal numbers the one with the greater name. So a node
// that reaches nobody takes no other one out of service, and one node always stays.
//
// Pure.
#pragma once

#include "runtime/membership/record.hpp"

namespace gossamer::node {

/// Returns true if `self` must turn unready because it cannot reach `other`. A node that publishes
/// no number, or that leaves anyway, makes nobody unready.
[[nodiscard]] bool yields_to(const membership::member_record& self,
                             const membership::member_record& other);

}  // namespace gossamer::node
