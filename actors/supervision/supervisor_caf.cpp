// Implements the actor that controls a supervisor's stable handle. A *slot* is the place of one
// supervised actor, which its successors take over.
#include "actors/supervision/supervisor_caf.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/supervision/request_tracker_caf.hpp"
#include "actors/supervision/restart_rule.hpp"
#include "actors/supervision/stable_handle_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/logger.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <map>
#include <stdexcept>
#include <utility>
#include <vector>

namespace gossamer::detail {
namespace {

void check_options(const supervisor_options& options) {
  constexpr std::size_t count_max = 65'536;
  const auto is_allowed = [](milliseconds time) {
    return time.count() > 0 && time <= std::chrono::hours(24);
  };
  const char* problem = nullptr;
  if (options.count == 0 || options.count > count_max) {
    problem = "count must be 1 to 65536";
  } else if (!is_allowed(options.delay_min) || !is_allowed(options.delay_max) ||
             !is_allowed(options.reset_after)) {
    problem = "delay_min, delay_max and reset_after must be from 1 ms to 24 hours";
  } else if (options.delay_min > options.delay_max) {
    problem = "delay_min must not exceed delay_max";
  }
  if (problem != nullptr)
    throw std::invalid_argument(std::string("gossamer: supervise: ") + problem);
}

bool is_normal(const caf::error& reason) {
  return !reason || reason == caf::exit_reason::normal;
}

class supervisor final : public caf::event_based_actor {
 public:
  supervisor(caf::actor_config& config, std::function<caf::actor()> factory,
             supervisor_options options, supervision kind)
      : caf::event_based_actor(config),
        factory_(std::move(factory)),
        options_(std::move(options)),
        kind_(kind),
        slots_(options_.count),
        open_count_(options_.count) {}

  [[nodiscard]] const char* name() const override { return "supervisor"; }

  caf::behavior make_behavior() override {
    set_down_handler([this](const caf::down_msg& down) { on_down(down); });
    set_exit_handler([this](const caf::exit_msg& exit) {
      if (!is_normal(exit.reason)) stop(exit.reason);
    });
    return {[this](const caf::actor& handle) {
              handle_ = handle.address();
              for (std::size_t index = 0; index < slots_.size(); ++index) start(index);
              update_targets();
            },
            [this](std::uint64_t index) {
              start(index);
              update_targets();
            },
            [this](caf::forward_atom, const caf::error& reason) { send_exit_to_all(reason); }};
  }

  void on_exit() override {
    const caf::error reason = fail_state();
    if (const auto handle = caf::actor_cast<caf::strong_actor_ptr>(handle_))
      stable_handle::of(handle).close(reason);
    if (!stop_reason_ || reason == caf::exit_reason::kill) send_exit_to_all(reason);
    for (const auto& [child, index] : indexes_) {
      if (actor_faults* const log = faults()) log->forget_name(child.id());
    }
    slots_.clear();
    factory_ = nullptr;
  }

 private:
  struct slot {
    stable_handle::target running;
    restart_rule rule;
  };

  [[nodiscard]] actor_faults* faults() const {
    lane_scheduler* const scheduler = lane_scheduler::of(system());
    return scheduler == nullptr ? nullptr : &scheduler->lanes().faults();
  }

  void start(std::size_t index) {
    if (stop_reason_) return;
    slots_[index].rule.on_start(clock().now());
    caf::actor child;
    std::string problem = "the factory has returned an empty handle";
    try {
      child = factory_();
    } catch (...) {
      problem = "the factory threw: " + text_of(std::current_exception());
    }
    const stable_handle* const inner = stable_handle::in(child);
    if (inner != nullptr && (inner->is_for_name() || child.address() == handle_)) {
      problem = "the factory must spawn an actor, but has returned a handle that leads to others";
      child = nullptr;
    }
    if (!child) return on_failure(index, caf::make_error(caf::sec::runtime_error, problem));
    // CAF calls the later attachment first, so the open requests fail before the `down_msg` comes.
    monitor(child);
    const auto handle = caf::actor_cast<caf::strong_actor_ptr>(child);
    slots_[index].running = {handle, request_tracker::make(handle)};
    indexes_.emplace(child.address(), index);
    if (actor_faults* const log = faults()) log->set_name(child.id(), options_.name);
  }

  void on_down(const caf::down_msg& down) {
    const auto entry = indexes_.extract(down.source);
    if (entry.empty()) return;
    if (actor_faults* const log = faults()) log->forget_name(down.source.id());
    slots_[entry.mapped()].running = {};
    if (stop_reason_) return quit_if_stopped();
    update_targets();
    const bool has_failed =
        !is_normal(down.reason) && down.reason != caf::exit_reason::user_shutdown;
    if (has_failed || kind_ == supervision::singleton)
      return on_failure(entry.mapped(), down.reason);
    if (--open_count_ == 0) stop(down.reason);
  }

  void on_failure(std::size_t index, const caf::error& reason) {
    lane_scheduler* const scheduler = lane_scheduler::of(system());
    const logger log = scheduler == nullptr ? default_logger() : scheduler->lanes().options().log;
    const std::string text = is_normal(reason) ? "it has quit" : system().render(reason);
    if (const auto delay = slots_[index].rule.on_failure(options_, clock().now())) {
      log.warn("supervisor of '{}': an actor has failed, and restarts in {} ms: {:.1000}",
               options_.name, delay->count(), text);
      return delayed_send(this, *delay, std::uint64_t{index});
    }
    log.error("supervisor of '{}': gives up after {} restarts in a row: {:.1000}", options_.name,
              options_.restarts_max, text);
    stop(is_normal(reason) ? caf::exit_reason::user_shutdown : reason);
  }

  void stop(const caf::error& reason) {
    if (stop_reason_) return;
    stop_reason_ = reason;
    update_targets();
    send_exit_to_all(reason);
    quit_if_stopped();
  }

  void quit_if_stopped() {
    if (stop_reason_ && indexes_.empty()) quit(*stop_reason_);
  }

  void send_exit_to_all(const caf::error& reason) {
    for (const slot& place : slots_) {
      if (place.running.actor == nullptr) continue;
      const auto child = caf::actor_cast<caf::actor>(place.running.actor);
      if (reason == caf::exit_reason::kill) {
        caf::anon_send<caf::message_priority::high>(child, caf::exit_msg{address(), reason});
      } else {
        caf::anon_send(child, caf::exit_msg{address(), reason});
      }
    }
  }

  void update_targets() {
    std::vector<stable_handle::target> targets;
    for (const slot& place : slots_) {
      if (place.running.actor != nullptr && !stop_reason_) targets.push_back(place.running);
    }
    if (const auto handle = caf::actor_cast<caf::strong_actor_ptr>(handle_))
      stable_handle::of(handle).set_targets(std::move(targets));
  }

  std::function<caf::actor()> factory_;
  const supervisor_options options_;
  const supervision kind_;
  caf::actor_addr handle_;
  std::vector<slot> slots_;
  std::multimap<caf::actor_addr, std::size_t> indexes_;  // The slot of each running actor.
  std::size_t open_count_;  // The slots whose actors have not ended normally.
  std::optional<caf::error> stop_reason_;
};

}  // namespace

supervisor_handles start_supervisor(caf::actor_system& system, std::function<caf::actor()> factory,
                                    supervisor_options options, std::set<std::string> signatures,
                                    supervision kind) {
  check_options(options);
  stable_handle::settings settings{options.name, std::move(signatures)};
  const caf::actor control = system.spawn<supervisor>(std::move(factory), std::move(options), kind);
  caf::logger::set_current_actor_system(nullptr);  // See `spawn_on`.
  settings.on_exit = [control, kind](const caf::error& reason) {
    if (kind == supervision::singleton)
      return caf::anon_send(control, caf::forward_atom::value, reason);
    caf::anon_send(control, caf::exit_msg{control.address(), reason});
  };
  settings.on_unreachable = [control] {
    caf::anon_send_exit(control, caf::exit_reason::user_shutdown);
  };
  const auto handle = caf::actor_cast<caf::actor>(stable_handle::make(system, std::move(settings)));
  caf::anon_send(control, handle);
  return {handle, control};
}

caf::actor supervise(caf::actor_system& system, std::function<caf::actor()> factory,
                     supervisor_options options, signature_source signatures) {
  return start_supervisor(system, std::move(factory), std::move(options),
                          signatures == nullptr ? std::set<std::string>() : signatures(system),
                          supervision::workers)
      .handle;
}

}  // namespace gossamer::detail
