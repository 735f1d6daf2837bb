// Starts a CAF actor system on lanes, and stops it within a deadline, which CAF cannot do itself. A
// *lean* actor has no mailbox, and only its own lane can tell it to exit.
#include "runtime/lanes/actor_runtime_caf.hpp"

#include "runtime/base/check.hpp"
#include "runtime/lanes/errc.hpp"
#include "runtime/lanes/left_behind.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <boost/system/system_error.hpp>
#include <caf/actor_registry.hpp>
#include <caf/exit_reason.hpp>
#include <caf/logger.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <fmt/ranges.h>
#include <future>
#include <thread>

namespace gossamer {

void configure(caf::actor_system_config& config, lane_options options) {
  config.module_factories.push_back(
      [options = std::move(options)](caf::actor_system& system) -> caf::actor_system::module* {
        return new lane_scheduler(system, options);
      });
}

struct actor_runtime::system_and_config {
  caf::actor_system_config config;  // The configuration must outlive the system.
  std::unique_ptr<caf::actor_system> system;
};

actor_runtime::actor_runtime(lane_options options,
                             const std::function<void(caf::actor_system_config&)>& customize)
    : owned_(std::make_unique<system_and_config>()) {
  configure(owned_->config, std::move(options));
  if (customize) customize(owned_->config);
  owned_->system = std::make_unique<caf::actor_system>(owned_->config);
  system_ = owned_->system.get();
  // This thread drops the system's logger. Otherwise ~actor_system, if it runs on another thread,
  // waits for this thread to end.
  caf::logger::set_current_actor_system(nullptr);
}

actor_runtime::actor_runtime(caf::actor_system& system) : system_(&system) {
  if (lane_scheduler::of(system) == nullptr) {
    throw boost::system::system_error(make_error_code(lanes::errc::system_not_configured));
  }
}

actor_runtime::~actor_runtime() {
  if (!stopped_) static_cast<void>(stop(seconds(5)));
}

lane_group& actor_runtime::lanes() noexcept {
  return lane_scheduler::of(*system_)->lanes();
}

void actor_runtime::ask_lean_to_exit() {
  auto* scheduler = lane_scheduler::of(*system_);
  for (std::size_t i = 0; i <= scheduler->lanes().size(); ++i) {
    static_cast<void>(scheduler->lanes().at(i).post(
        [scheduler, i] { scheduler->unit(i).exit_all(caf::exit_reason::user_shutdown); }));
  }
}

// A supervised actor gets its exit message from its supervisor, after the messages in its queue.
void actor_runtime::ask_others_to_exit(actor_ids& notified_ids) {
  const actor_census& census = lane_scheduler::of(*system_)->census();
  for (const auto& actor : census.alive()) {
    if (!census.is_supervised(actor->id()) && notified_ids.insert(actor->id()).second) {
      caf::anon_send_exit(actor, caf::exit_reason::user_shutdown);
    }
  }
}

// CAF cannot wait for actors with a deadline, so this checks again and again. An actor that ends
// may have spawned others.
actors_stopped actor_runtime::await_actors(time_point deadline) {
  auto* scheduler = lane_scheduler::of(*system_);
  actor_ids notified_ids;
  while (system_->registry().running() != 0 && clock::now() < deadline) {
    ask_others_to_exit(notified_ids);
    scheduler->lanes().wait_a_moment();
  }
  actors_stopped report;
  report.actors_alive = system_->registry().running();
  if (report.actors_alive == 0) return report;
  report.lean_alive = scheduler->census().lean_alive.load();
  for (const auto& actor : scheduler->census().alive()) {
    report.names_alive.emplace_back(static_cast<caf::local_actor*>(actor->get())->name());
  }
  scheduler->lanes().options().log.error(
      "actors still alive at the deadline: all={} lean={} others=[{}]", report.actors_alive,
      report.lean_alive, fmt::join(report.names_alive, ","));
  return report;
}

actors_stopped actor_runtime::stop(milliseconds deadline,
                                   const std::function<bool()>& after_lanes) {
  GOSSAMER_CHECK(!stopped_ && lane::current() == nullptr);
  stopped_ = true;
  const auto end = clock::now() + deadline;
  ask_lean_to_exit();
  auto report = await_actors(end);
  const auto time_left = std::chrono::duration_cast<milliseconds>(end - clock::now());
  report.lanes = lane_scheduler::of(*system_)->stop_lanes(std::max(time_left, milliseconds(100)));
  const bool are_lanes_unused = report.lanes.clean() && (!after_lanes || after_lanes());
  system_->await_actors_before_shutdown(report.actors_alive == 0);
  if (owned_ == nullptr) return report;
  const bool may_destroy = are_lanes_unused && report.actors_alive == 0;
  report.system_left = !may_destroy || !destroy_owned(std::max(end, clock::now() + seconds(1)));
  if (!may_destroy) leave_for_ever(std::move(owned_));  // The system is still in use.
  return report;
}

// ~actor_system waits without limit for two things. The threads of detached actors wait for the
// last handle to their actor. And every thread that spawned an actor must end or forget the
// system's logger. So a separate thread destroys the system.
bool actor_runtime::destroy_owned(time_point deadline) {
  // This thread holds the system's logger if it has spawned an actor.
  caf::logger::set_current_actor_system(nullptr);
  std::promise<void> done;
  auto destroyed = done.get_future();
  std::thread destroyer([system = std::move(owned_), done = std::move(done)]() mutable {
    system.reset();
    done.set_value();
  });
  const bool in_time = destroyed.wait_until(deadline) == std::future_status::ready;
  if (in_time) {
    destroyer.join();
  } else {
    destroyer.detach();
  }
  return in_time;
}

}  // namespace gossamer
