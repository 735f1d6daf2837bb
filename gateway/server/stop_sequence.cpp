#include "gateway/server/stop_sequence.hpp"

#include "gateway/admin_ui/reporter.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_report.hpp"
#include "runtime/lanes/left_behind.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <mutex>
#include <utility>

namespace gossamer {
namespace {

// If the server did not end in time, a handler that has held a lane this long is reported as the
// cause.
constexpr milliseconds reported_hold_min{100};

// Does not wait for a lane that is late: that lane closes its connections later, at the latest when
// it ends.
void close_and_wait(lane_group& lanes, http::server& of, milliseconds at_most, time_point until) {
  const auto gone = std::make_shared<std::promise<void>>();
  of.close_connections(at_most, [gone] { gone->set_value(); });
  if (!lanes.await(gone->get_future(), until)) of.cut_off();
}

}  // namespace

stop_report server::parts::stop_sequence::run() {
  const bool has_retired = all_.ready.is_draining();
  all_.assignment.withdraw();
  wait_for_balancers();
  stop_listening();
  all_.notifier.notify();
  all_.registry.begin_handover();
  drain();
  const auto until = clock::now() + at_most_;
  close_sessions();
  auto [unsaved, lost] = has_retired ? detail::state_registry::handover_report()
                                     : all_.registry.finish_handover(at_most_);
  if (!lost.empty()) all_.notifier.notify_loss();
  close_ops();
  // The server leaves after the `disconnect` handlers have run, because they may tell other nodes.
  leave_cluster(until);
  stop_report report = end_lanes(unsaved);
  report.clean &= lost.empty();
  report.lost = std::move(lost);
  return report;
}

void server::parts::stop_sequence::retire() {
  stop_listening();
  all_.registry.begin_handover();
  close_sessions();
  (void)all_.registry.finish_handover(at_most_);
}

void server::parts::stop_sequence::wait_for_balancers() {
  if (all_.settings.drain_delay.count() == 0 || !all_.ready.serves()) return;
  all_.ready.mark_will_drain();
  all_.notifier.notify();
  all_.cluster->drain();
  all_.settings.log.info("unready, and accepting clients for drain_delay={}ms",
                         all_.settings.drain_delay.count());
  all_.runtime->lanes().wait_until(clock::now() + all_.settings.drain_delay);
}

void server::parts::stop_sequence::stop_listening() {
  const std::lock_guard lock(all_.listening);
  all_.ready.mark_draining();
  all_.http_server->stop_listening();
}

// The clients go elsewhere, so this ends early if there is no other node, or no client.
void server::parts::stop_sequence::drain() {
  if (all_.settings.drain_time.count() == 0) return;
  constexpr milliseconds step{50};
  const auto until = clock::now() + all_.settings.drain_time;
  all_.cluster->drain();
  all_.http_server->close_after_answers();
  for (const auto& engine : all_.engines) engine->close_over(all_.settings.drain_time);
  for (auto now = clock::now(); now < until && all_.cluster->others_stay(); now = clock::now()) {
    const auto relayed = all_.forwarder == nullptr ? 0 : all_.forwarder->relayed();
    // Idle connections count too, because their clients may be sending a request at any moment.
    if (all_.http_server->connection_count() + all_.session_count() == 0) break;
    const auto steps_left = static_cast<std::size_t>((until - now) / step + 1);
    if (relayed != 0) all_.forwarder->close_relayed((relayed + steps_left - 1) / steps_left);
    all_.runtime->lanes().wait_until(std::min(until, now + step));
  }
}

// Sessions get half of the time, so that polling clients can fetch their close packet. Connections
// get the rest.
void server::parts::stop_sequence::close_sessions() {
  const auto until = clock::now() + at_most_;
  std::vector<std::future<void>> closed;
  for (const auto& engine : all_.engines) {
    const auto done = std::make_shared<std::promise<void>>();
    closed.push_back(done->get_future());
    engine->close(at_most_ / 2, [done] { done->set_value(); });
  }
  for (const auto& one : closed) (void)all_.runtime->lanes().await(one, until);
  if (all_.forwarder != nullptr) all_.forwarder->end_clients();
  const auto left = std::chrono::duration_cast<milliseconds>(until - clock::now());
  close_and_wait(all_.runtime->lanes(), *all_.http_server, std::max(left, milliseconds(1)),
                 until + milliseconds(500));
  // Clients at other nodes get the same time for their last messages.
  while (all_.forwarder != nullptr && !all_.forwarder->is_idle() && clock::now() < until) {
    all_.runtime->lanes().wait_until(clock::now() + milliseconds(5));
  }
}

// Called after the clients have gone, so that operators can see until then that the server drains.
void server::parts::stop_sequence::close_ops() {
  {
    const std::lock_guard lock(all_.listening);
    all_.ops_http->stop_listening();
  }
  close_and_wait(all_.runtime->lanes(), *all_.ops_http, milliseconds(100),
                 clock::now() + milliseconds(500));
  if (all_.single_control) all_.single_control->close();
  all_.traces->close();
  if (all_.admins == nullptr) return;
  all_.admin_reports->close();
  // After an unclean stop, a handler may still use the server.
  if (!all_.admins->stop({seconds(1)}).clean)
    leave_for_ever(std::shared_ptr<server>(std::move(all_.admins)));
  all_.admins.reset();
}

void server::parts::stop_sequence::leave_cluster(time_point until) {
  all_.cluster->leave();
  all_.cluster->end(std::max(until, clock::now() + timeouts::goodbye()));
  all_.core.stopped();
  // Other servers may keep the node in the cluster. Clients at the wrong node then hear that their
  // sessions have ended.
  if (all_.forwarder != nullptr) all_.forwarder->close();
  if (all_.bridge != nullptr) all_.bridge->close(clock::now() + timeouts::redis_flush());
}

stop_report server::parts::stop_sequence::end_lanes(const std::vector<std::string>& unsaved) {
  const bool calls_ended = all_.delayed->close(clock::now() + at_most_);
  const bool blocking_ended = all_.blocking.close(clock::now() + at_most_);
  const bool lanes_stay = all_.runtime->lanes_stay();
  if (lanes_stay && calls_ended && blocking_ended && leave_lanes(clock::now() + at_most_)) {
    (void)all_.end();
    return {.clean = unsaved.empty(), .handlers = unsaved};
  }
  // `end` runs once no lane runs any more: for lanes that stay, long after this function.
  auto left = all_.runtime->stop(at_most_, [self = owner_] { return self->end(); });
  if (lanes_stay) {
    for (auto& one : hanging_lanes(all_.runtime->lanes(), reported_hold_min)) {
      left.handlers.push_back(std::move(one.handler));
    }
  }
  if (!calls_ended) left.handlers.emplace_back("after");
  if (!blocking_ended) left.handlers.emplace_back("blocking");
  left.handlers.insert(left.handlers.end(), unsaved.begin(), unsaved.end());
  if (lanes_stay) all_.cluster->disconnect();  // another server may take its scope
  stop_report report{false, 0, left.deliveries, left.actors, left.handlers};
  if (all_.gate.is_shut()) {
    report.clean = left.clean();
    return report;
  }
  report.connections = all_.http_server->stats().connections();
  all_.core.table().retire_all();
  // A handler may still use these parts. Lanes that stay own them through the callback above.
  if (!lanes_stay) leave_for_ever(owner_);
  all_.settings.log.warn("unclean stop connections={} deliveries={} actors={} handlers=[{}]",
                         report.connections, report.deliveries, report.actors,
                         fmt::join(report.handlers, ","));
  return report;
}

// Three passes: a queued delivery may queue another one, and a namespace that ends passes through
// the lanes twice.
bool server::parts::stop_sequence::leave_lanes(time_point until) {
  auto& lanes = all_.runtime->lanes();
  all_.core.table().retire_all();
  for (int pass = 0; pass < 3; ++pass) {
    if (!lanes.let_pass(until)) return false;
  }
  if (!all_.is_empty()) return false;
  all_.gate.shut();
  return lanes.on_each([self = owner_](lane& here) { self->clear_lane(here); }, until);
}

}  // namespace gossamer
