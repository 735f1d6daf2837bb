// The steps of `server::stop`. To drain is to close the clients gradually, and the handover moves
// sessions and entities to other nodes. The forwarder passes requests between the node that a
// client reaches and the node that has its session.
#include "gateway/server/stop_sequence.hpp"

#include "gateway/admin_ui/reporter.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/lane_report.hpp"
#include "runtime/lanes/left_behind.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <future>
#include <limits>
#include <mutex>
#include <utility>

namespace gossamer {
namespace {

// If the server did not end in time, a handler that has held a lane this long is reported as the
// cause.
constexpr milliseconds reported_hold_min{100};

// Closes all connections of an HTTP server, and waits for that until `until`. A lane that is late
// closes its connections afterwards, at the latest when it ends.
//
// A polling client whose session is elsewhere goes on through another node, if its poll is
// answered. So the `forwarder`, which may be null, releases polls for as long as they can arrive.
void close_and_wait(lane_group& lanes, http::server& http_server, milliseconds timeout,
                    time_point until, forwarding::session_forwarder* forwarder = nullptr) {
  constexpr milliseconds step{50};
  constexpr milliseconds release_time{1'500};
  const auto done = std::make_shared<std::promise<void>>();
  const std::future<void> closed = done->get_future();
  if (forwarder != nullptr) forwarder->close_relayed(std::numeric_limits<std::size_t>::max());
  http_server.close_after_answers();
  http_server.close_connections(timeout, [done] { done->set_value(); });
  if (forwarder != nullptr) {
    const time_point released_by = clock::now() + std::min(release_time, timeout / 2);
    while (clock::now() < released_by) {
      if (forwarder->release_polls()) {
        lanes.wait_until(clock::now() + step);
      } else if (lanes.await(closed, clock::now() + step)) {
        break;
      }
    }
    forwarder->end_clients();
  }
  if (!lanes.await(closed, until)) http_server.cut_off();
}

}  // namespace

stop_report server::parts::stop_sequence::run() {
  const bool has_retired = parts_.ready.is_draining();
  parts_.assignment.withdraw();
  wait_for_balancers();
  stop_listening();
  parts_.notifier.notify();
  parts_.registry.begin_handover();
  drain();
  const auto until = clock::now() + timeout_;
  close_sessions();
  // The votes get what the handover leaves of its time.
  const auto resign_by = clock::now() + timeouts::handover_max;
  auto [unsaved, lost] = has_retired ? detail::state_registry::handover_report()
                                     : parts_.registry.finish_handover(timeout_);
  if (!lost.empty()) parts_.notifier.notify_loss();
  close_ops();
  await_forwarded_output();
  // The server leaves after the `disconnect` handlers have run, because they may tell other nodes.
  leave_cluster(until, resign_by);
  await_readers();
  stop_report report = end_lanes(unsaved);
  report.clean &= lost.empty();
  report.lost = std::move(lost);
  return report;
}

void server::parts::stop_sequence::retire() {
  stop_listening();
  parts_.registry.begin_handover();
  close_sessions();
  (void)parts_.registry.finish_handover(timeout_);
}

void server::parts::stop_sequence::wait_for_balancers() {
  if (parts_.settings.drain_delay.count() == 0 || !parts_.ready.serves()) return;
  parts_.ready.mark_will_drain();
  parts_.notifier.notify();
  parts_.cluster->drain();
  parts_.settings.log.info("unready, and accepting clients for drain_delay={}ms",
                           parts_.settings.drain_delay.count());
  parts_.runtime->lanes().wait_until(clock::now() + parts_.settings.drain_delay);
}

void server::parts::stop_sequence::stop_listening() {
  const std::lock_guard lock(parts_.listening);
  parts_.ready.mark_draining();
  parts_.http_server->stop_listening();
}

// Closes the clients gradually, so that other nodes can take them. It ends early if no other node
// stays, or no client is left.
void server::parts::stop_sequence::drain() {
  if (parts_.settings.drain_time.count() == 0) return;
  constexpr milliseconds step{50};
  const auto until = clock::now() + parts_.settings.drain_time;
  parts_.cluster->drain();
  parts_.http_server->close_after_answers();
  for (const auto& engine : parts_.engines) engine->close_over(parts_.settings.drain_time);
  for (auto now = clock::now(); now < until && parts_.cluster->others_stay(); now = clock::now()) {
    const auto relayed = parts_.forwarder == nullptr ? 0 : parts_.forwarder->relayed();
    // Idle connections count too, because their clients may be sending a request at any moment.
    if (parts_.http_server->connection_count() + parts_.session_count() == 0) break;
    const auto steps_left = static_cast<std::size_t>((until - now) / step + 1);
    if (relayed != 0) parts_.forwarder->close_relayed((relayed + steps_left - 1) / steps_left);
    parts_.runtime->lanes().wait_until(std::min(until, now + step));
  }
}

// Sessions get half of the time, so that polling clients can fetch their close packet. Connections
// get the rest.
void server::parts::stop_sequence::close_sessions() {
  const auto until = clock::now() + timeout_;
  std::vector<std::future<void>> closed;
  for (const auto& engine : parts_.engines) {
    const auto done = std::make_shared<std::promise<void>>();
    closed.push_back(done->get_future());
    engine->close(timeout_ / 2, [done] { done->set_value(); });
  }
  for (const auto& future : closed) (void)parts_.runtime->lanes().await(future, until);
  const auto time_left = std::chrono::duration_cast<milliseconds>(until - clock::now());
  close_and_wait(parts_.runtime->lanes(), *parts_.http_server, std::max(time_left, milliseconds(1)),
                 until + milliseconds(500), parts_.forwarder.get());
  // Clients that reach their sessions through other nodes get the same time for their last
  // messages.
  while (parts_.forwarder != nullptr && !parts_.forwarder->is_idle() && clock::now() < until) {
    parts_.runtime->lanes().wait_until(clock::now() + milliseconds(5));
  }
}

// Gives the readers' extra time to clients at other nodes, while those nodes report progress.
void server::parts::stop_sequence::await_forwarded_output() {
  while (parts_.forwarder != nullptr && parts_.forwarder->has_large_output()) {
    const time_point stalls_at =
        parts_.forwarder->last_credit_at() + milliseconds(limits::send_stall_ms);
    if (clock::now() >= std::min(stalls_at, parts_.http_server->readers_deadline()))
      return parts_.settings.log.warn("the stop may cut off output for clients at other nodes");
    parts_.runtime->lanes().wait_until(clock::now() + milliseconds(5));
  }
}

// Waits for the clients that have extra time because they keep reading. This comes late, so that
// they delay neither the handover nor the leave. The lanes cut them off at the deadline.
void server::parts::stop_sequence::await_readers() {
  const time_point until = parts_.http_server->readers_deadline() + milliseconds(500);
  while (parts_.http_server->connection_count() != 0 && clock::now() < until)
    parts_.runtime->lanes().wait_until(clock::now() + milliseconds(5));
}

// Closes the ports for `/healthz`, `/metrics` and the Admin UI. This comes after the clients have
// gone, so that operators can see until then that the server drains.
void server::parts::stop_sequence::close_ops() {
  {
    const std::lock_guard lock(parts_.listening);
    parts_.ops_http->stop_listening();
  }
  close_and_wait(parts_.runtime->lanes(), *parts_.ops_http, milliseconds(100),
                 clock::now() + milliseconds(500));
  if (parts_.single_control) parts_.single_control->close();
  parts_.traces->close();
  if (parts_.admins == nullptr) return;
  parts_.admin_reports->close();
  // After an unclean stop, a handler may still use the admins' server, so it is never freed.
  if (!parts_.admins->stop({seconds(1)}).clean)
    leave_for_ever(std::shared_ptr<server>(std::move(parts_.admins)));
  parts_.admins.reset();
}

void server::parts::stop_sequence::leave_cluster(time_point until, time_point resign_by) {
  parts_.cluster->leave(resign_by);
  parts_.cluster->end(std::max(until, clock::now() + timeouts::goodbye()));
  parts_.core.stopped();
  // Other servers of this process may keep the node in the cluster. Closing the forwarder then
  // tells clients whose requests arrive at other nodes that their sessions have ended.
  if (parts_.forwarder != nullptr) parts_.forwarder->close();
  if (parts_.bridge != nullptr) parts_.bridge->close(clock::now() + timeouts::redis_flush());
}

// Ends the server's use of its lanes, and reports what is still running. The lanes themselves stay
// if they belong to the program's own actor system.
stop_report server::parts::stop_sequence::end_lanes(const std::vector<std::string>& unsaved) {
  const bool calls_ended = parts_.delayed->close(clock::now() + timeout_);
  const bool blocking_ended = parts_.blocking.close(clock::now() + timeout_);
  const bool lanes_stay = parts_.runtime->lanes_stay();
  if (lanes_stay && calls_ended && blocking_ended && leave_lanes(clock::now() + timeout_)) {
    (void)parts_.end();
    return {.clean = unsaved.empty(), .handlers = unsaved};
  }
  // An actor whose exclusive handler sleeps would never get to its exit message.
  for (std::size_t i = 0; i < parts_.runtime->lanes().size(); ++i) {
    (void)parts_.runtime->lanes().at(i).post(
        [calls = parts_.delayed](lane& current_lane) { calls->clear_lane(current_lane); });
  }
  // `end` runs once all lanes have ended. If the program's own actor system keeps the lanes, that
  // is long after this function.
  auto leftover = parts_.runtime->stop(timeout_, [self = owner_] { return self->end(); });
  if (lanes_stay) {
    for (auto& hanging_lane : hanging_lanes(parts_.runtime->lanes(), reported_hold_min)) {
      leftover.handlers.push_back(std::move(hanging_lane.handler));
    }
  }
  if (!calls_ended) leftover.handlers.emplace_back("after");
  if (!blocking_ended) leftover.handlers.emplace_back("blocking");
  leftover.handlers.insert(leftover.handlers.end(), unsaved.begin(), unsaved.end());
  // This frees the server's scope in the cluster, so that another server may take it.
  if (lanes_stay) parts_.cluster->disconnect();
  stop_report report{/*clean=*/false, /*connections=*/0, leftover.deliveries, leftover.actors,
                     leftover.handlers};
  if (parts_.gate.is_shut()) {
    report.clean = leftover.clean();
    return report;
  }
  report.connections = parts_.http_server->stats().connections();
  parts_.core.table().retire_all();
  // A handler may still use these parts. Lanes that stay own them through the callback above.
  if (!lanes_stay) leave_for_ever(owner_);
  parts_.settings.log.warn("unclean stop connections={} deliveries={} actors={} handlers=[{}]",
                           report.connections, report.deliveries, report.actors,
                           fmt::join(report.handlers, ","));
  return report;
}

// The lanes work through their queues three times, because a queued delivery may queue another, and
// the end of a namespace passes through the lanes twice.
bool server::parts::stop_sequence::leave_lanes(time_point until) {
  auto& lanes = parts_.runtime->lanes();
  parts_.core.table().retire_all();
  for (int pass = 0; pass < 3; ++pass) {
    if (!lanes.let_pass(until)) return false;
  }
  if (!parts_.is_empty()) return false;
  parts_.gate.shut();
  return lanes.on_each([self = owner_](lane& current_lane) { self->clear_lane(current_lane); },
                       until);
}

}  // namespace gossamer
