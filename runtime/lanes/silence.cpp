#include "runtime/lanes/silence.hpp"

#include "runtime/lanes/lane_core.hpp"

namespace gossamer {

bool has_listened(lane& home, timer& alarm) {
  home.check();
  return home.core().silence.ask(alarm);
}

bool is_listening(lane& target_lane) noexcept {
  auto& core = target_lane.core();
  return !core.paused_now.load() &&
         !core.activity.busy_since_before(core.read_clock() - lane_core::held_long);
}

result<void> watch_writable(lane& home, int fd, pollable& handler, bool is_wanted) {
  return home.core().fds.watch_writable(fd, handler, is_wanted);
}

}  // namespace gossamer
