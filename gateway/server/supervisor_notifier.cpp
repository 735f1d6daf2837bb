// Sends the server's state to its supervisor, systemd or `gossamer cluster`, as sd_notify
// datagrams.
#include "gateway/server/supervisor_notifier.hpp"

#include "gateway/server/living_members.hpp"
#include "runtime/lanes/lane_report.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::detail {

supervisor_notifier::supervisor_notifier(const notify_options& settings, const server_core& table,
                                         const cluster_side& cluster, const readiness& ready,
                                         delayed_calls& delayed,
                                         std::function<std::size_t()> session_count)
    : settings_(settings),
      table_(table),
      cluster_(cluster),
      ready_(ready),
      delayed_(delayed),
      session_count_(std::move(session_count)),
      sender_(settings.socket) {}

ops::process_state supervisor_notifier::process_state() const {
  ops::process_state state{ready_.not_ready(), ready_.is_stopping()};
  const auto timeout = settings_.watchdog / 2;
  state.hangs = timeout.count() != 0 && !lanes_without_progress(table_.lanes(), timeout).empty();
  state.clients = session_count_();
  nsp_counts counts;
  (void)table_.count_namespaces(0, counts);
  state.rooms = counts.rooms;
  if (const auto view = cluster_.view())
    state.members = living_members(*view, [](const auto&) { return true; });
  state.may_start_unready = ready_.may_start_unready();
  state.awaits_copies = ready_.awaits_copies();
  state.has_lost_copies = has_lost_copies_;
  return state;
}

// `notices_` remembers what the supervisor has been told, so it changes only if the send succeeds.
void supervisor_notifier::notify() {
  const std::lock_guard lock(mutex_);
  if (!has_started_) return;
  auto next_notices = notices_;
  if (sender_.send(next_notices.next(process_state()))) notices_ = next_notices;
}

void supervisor_notifier::start() {
  if (settings_.socket.empty()) return;
  {
    const std::lock_guard lock(mutex_);
    if (std::exchange(has_started_, true)) return;
  }
  notify_again();
}

// The next notice comes from a lane, which shows the supervisor that this lane still runs.
void supervisor_notifier::notify_again() {
  constexpr milliseconds unready_interval{50};
  constexpr milliseconds ready_interval{1000};
  notify();
  auto pause = ready_.not_ready().empty() ? ready_interval : unready_interval;
  const auto watchdog = settings_.watchdog;
  if (watchdog.count() != 0) pause = std::clamp(watchdog / 3, milliseconds(1), pause);
  (void)delayed_.add(table_.lanes(), pause, [this] { notify_again(); });
}

}  // namespace gossamer::detail
