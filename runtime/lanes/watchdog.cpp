// Checks at intervals whether a handler is blocking a lane, and logs it while it still blocks.
#include "runtime/lanes/watchdog.hpp"

#include "runtime/lanes/lane_core.hpp"

#include <algorithm>

namespace gossamer {

lane_group::watchdog::watchdog(lane_group& group)
    : group_(group),
      period_(std::clamp<duration>(5 * group.options().slow_handler, milliseconds(50), seconds(1))),
      observations_(group.size()) {}

void lane_group::watchdog::start() {
  static_cast<void>(
      group_.service().post([this](lane& current_lane) { current_lane.arm(*this, period_); }));
}

void lane_group::watchdog::on_timer(time_point now) {
  for (std::size_t i = 0; i < group_.size(); ++i) look_at(group_.at(i), observations_[i], now);
  group_.service().arm(*this, period_);
}

void lane_group::watchdog::look_at(lane& target_lane, observation& last, time_point now) {
  const auto snapshot = target_lane.core().activity.read();
  if (!snapshot.busy) return;
  // A new turn or handler has begun, so the threshold for a report is `slow_handler` again.
  if (snapshot.since != last.since) last = {snapshot.since, group_.options().slow_handler};
  const auto blocked_for = now - snapshot.since;
  if (blocked_for < last.report_at) return;
  last.report_at = 2 * blocked_for;
  const auto ms = std::chrono::duration_cast<milliseconds>(blocked_for).count();
  const auto& label = target_lane.core().label;
  const lane_jobs* const jobs = target_lane.core().jobs;
  if (const auto job = jobs == nullptr ? std::nullopt : jobs->running_job()) {
    target_lane.log().warn("actor '{}' (id {}) still blocks {} after {} ms{}", job->actor_name,
                           job->actor_id, label, ms, job->message_phrase);
  } else if (snapshot.name.empty()) {
    target_lane.log().warn("{} is still blocked after {} ms, outside named handlers", label, ms);
  } else {
    target_lane.log().warn("handler '{}' still blocks {} after {} ms{}", snapshot.name.text(),
                           label, ms, target_lane.core().entity_phrase());
  }
}

}  // namespace gossamer
