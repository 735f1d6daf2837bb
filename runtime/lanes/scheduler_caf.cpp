// Replaces CAF's worker threads by lanes, so that actors run on the same threads as their clients.
#include "runtime/lanes/scheduler_caf.hpp"

#include "runtime/lanes/lane_core.hpp"
#include "runtime/lanes/left_behind.hpp"
#include "runtime/lanes/printer_filter_caf.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/resumable.hpp>
#include <caf/scheduled_actor.hpp>

#include <algorithm>

namespace gossamer {

namespace {

// The deadline if the lanes end with their actor system, without an earlier stop of the runtime.
constexpr seconds last_deadline{5};

}  // namespace

lane_scheduler::lane_scheduler(caf::actor_system& system, lane_options options)
    : abstract_coordinator(system),
      options_(std::move(options)),
      clock_(options_.time),
      system_alive_(std::make_shared<std::atomic<bool>>(true)) {}

// Waiting for a lane that is stuck in a handler could take for ever. So such a lane is not
// destroyed, nor is anything that it may still use.
lane_scheduler::~lane_scheduler() {
  system_alive_->store(false);
  if (!report_.clean()) leave_for_ever(std::move(ends_));
  if (report_.stuck.empty()) return;
  static_cast<void>(lanes_.release());
  static_cast<void>(steals_.release());
  for (auto& each_unit : units_) static_cast<void>(each_unit.release());
}

lane_scheduler* lane_scheduler::of(caf::actor_system& system) noexcept {
  return dynamic_cast<lane_scheduler*>(&system.scheduler());
}

void lane_scheduler::init(caf::actor_system_config& config) {
  abstract_coordinator::init(config);
  lanes_ = std::make_unique<lane_group>(options_);
  num_workers_ = lanes_->size();
  if (options_.time != nullptr) lanes_->set_time_waiter(clock_);
  for (std::size_t i = 0; i <= lanes_->size(); ++i) {
    units_.push_back(std::make_unique<lane_unit>(system_, *this, lanes_->at(i)));
  }
  if (lanes_->driven() || lanes_->size() == 1) return;
  steals_ = std::make_unique<steal_timer>(*lanes_, [this] {
    return std::ranges::any_of(units_, [](const auto& each_unit) { return each_unit->has_jobs(); });
  });
}

void lane_scheduler::start() {
  lanes_->start([this, alive = system_alive_](lane&, const std::function<void()>& run) {
    system_.thread_started();
    run();
    // A lane that was stuck in a handler may end after its actor system has been destroyed.
    if (alive->load()) system_.thread_terminates();
  });
  clock_.start();
  abstract_coordinator::start();
  utility_actors_[printer_id] =
      make_printer_filter(utility_actors_[printer_id], *lanes_, census_, lane_unit::running_here);
}

lanes_stopped lane_scheduler::stop_lanes(milliseconds deadline) {
  if (lanes_stopped_) return report_;
  lanes_stopped_ = true;
  report_ = lanes_->stop(deadline);
  if (report_.stuck.empty()) {
    for (auto& each_unit : units_) each_unit->close();
  }
  if (report_.clean()) run_ends();
  return report_;
}

void lane_scheduler::at_end(std::function<void()> action) {
  {
    const std::lock_guard lock(ends_mutex_);
    if (!ended_) return ends_->push_back(std::move(action));
  }
  action();
}

void lane_scheduler::run_ends() {
  end_list due;
  {
    const std::lock_guard lock(ends_mutex_);
    ended_ = true;
    due.swap(*ends_);
  }
  // Destroys each function right after its call, so that nothing refers to the lanes any more.
  for (auto& action : due) std::exchange(action, nullptr)();
}

void lane_scheduler::stop() {
  static_cast<void>(stop_lanes(last_deadline));
  stop_actors();
  clock_.stop();
}

lane_unit* lane_scheduler::sleeping_unit(std::size_t first) noexcept {
  for (std::size_t i = 0; i < lanes_->size(); ++i) {
    lane_unit& candidate = *units_[(first + i) % lanes_->size()];
    if (!candidate.home().core().activity.busy()) return &candidate;
  }
  return nullptr;
}

void lane_scheduler::enqueue(caf::resumable* job) {
  lane* current_lane = lane::current();
  if (current_lane != nullptr && lane::current_group() == lanes_.get()) {
    units_[static_cast<std::size_t>(current_lane->index())]->exec_later(job);
    return;
  }
  const auto next = next_worker_.fetch_add(1, std::memory_order_relaxed) % lanes_->size();
  lane_unit* const sleeper = steals_ == nullptr ? nullptr : sleeping_unit(next);
  (sleeper == nullptr ? units_[next].get() : sleeper)->exec_later(job);
}

}  // namespace gossamer
