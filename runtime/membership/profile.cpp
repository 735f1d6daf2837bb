// The timings of SWIM's failure detection, and Lifeguard's formulas that scale them with the size
// of the cluster.
#include "runtime/membership/profile.hpp"

#include <algorithm>
#include <cmath>

namespace gossamer::membership {

namespace {

duration scaled(duration interval, double factor) {
  return std::chrono::duration_cast<duration>(interval * factor);
}

}  // namespace

profile default_profile() {
  return {};
}

profile fast_profile() {
  profile timing;
  timing.probe_interval = milliseconds(500);
  timing.probe_timeout = milliseconds(200);
  timing.gossip_interval = milliseconds(100);
  timing.sync_interval = seconds(5);
  timing.heal_interval = seconds(5);
  timing.join_retry = milliseconds(500);
  return timing;
}

profile wan_profile() {
  profile timing;
  timing.probe_interval = seconds(5);
  timing.probe_timeout = seconds(2);
  timing.suspicion_multiplier = 6;
  timing.gossip_interval = milliseconds(500);
  timing.gossip_fanout = 4;
  timing.gossip_to_dead = seconds(60);
  timing.sync_interval = seconds(30);
  timing.heal_interval = seconds(30);
  timing.join_retry = seconds(3);
  timing.leave_linger = seconds(3);
  return timing;
}

std::size_t retransmits(const profile& timing, std::size_t nodes) {
  const double digits = std::ceil(std::log10(static_cast<double>(nodes) + 1));
  return timing.retransmit_multiplier * static_cast<std::size_t>(std::max(1.0, digits));
}

std::size_t expected_confirmations(std::size_t nodes) {
  return nodes < 3 ? 0 : std::min<std::size_t>(2, nodes - 2);
}

suspicion_bounds suspicion_times(const profile& timing, std::size_t nodes) {
  const double size = std::log10(static_cast<double>(std::max<std::size_t>(1, nodes)));
  const double scale = std::min(std::max(1.0, size), timing.suspicion_scale_max);
  const duration min =
      scaled(timing.probe_interval, static_cast<double>(timing.suspicion_multiplier) * scale);
  return {min, min * static_cast<duration::rep>(timing.suspicion_max_multiplier)};
}

duration suspicion_timeout(suspicion_bounds bounds, std::size_t confirmations,
                           std::size_t expected) {
  if (expected == 0 || confirmations >= expected) return bounds.min;
  const double share = std::log(static_cast<double>(confirmations) + 1) /
                       std::log(static_cast<double>(expected) + 1);
  return std::max(bounds.min, bounds.max - scaled(bounds.max - bounds.min, share));
}

duration sync_interval(const profile& timing, std::size_t nodes) {
  if (nodes <= 32) return timing.sync_interval;
  const double steps = std::ceil(std::log2(static_cast<double>(nodes)) - 5);
  return timing.sync_interval * (static_cast<duration::rep>(steps) + 1);
}

}  // namespace gossamer::membership
