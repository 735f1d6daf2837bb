// Implements a supervisor's handle and its control. A *slot* is the place of one
// supervised actor, which its successors take over.
#include "actors/supervision/supervisor_caf.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/supervision/restart_rule.hpp"
#include "actors/supervision/stable_handle_caf.hpp"
#include "gossamer/actors.hpp"
#include "runtime/lanes/scheduler_caf.hpp"

#include <caf/event_based_actor.hpp>
#include <caf/logger.hpp>
#include <caf/make_actor.hpp>
#include <caf/send.hpp>

#include <algorithm>
#include <map>
#include <stdexcept>
#include <utility>
#include <vector>

namespace gossamer::detail {
namespace {

/// After an exit message, a supervisor waits this long for promised answers.
constexpr seconds exit_patience{5};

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

class supervisor_handle final : public caf::monitorable_actor {
 public:
  supervisor_handle(caf::actor_config& config, std::shared_ptr<pool_queue> messages,
                    caf::actor control, std::string name, std::set<std::string> signatures)
      : caf::monitorable_actor(config),
        queue(std::move(messages)),
        control_(std::move(control)),
        name_(std::move(name)),
        signatures_(std::move(signatures)) {}

  using caf::monitorable_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr message, caf::execution_unit* unit) override {
    if (!message->content().match_elements<caf::exit_msg>())
      return queue->push(std::move(message), unit);
    const auto& exit = message->content().get_as<caf::exit_msg>(0);
    end_link(*this, exit);
    caf::anon_send(control_, caf::forward_atom::value, exit.reason);
  }
  [[nodiscard]] const char* name() const override { return name_.c_str(); }
  [[nodiscard]] std::set<std::string> message_types() const override { return signatures_; }
  void on_destroy() override {
    if (cleanup(caf::exit_reason::unreachable, nullptr))
      drain_supervisor(control_, caf::exit_reason::user_shutdown, exit_patience);
  }

  const std::shared_ptr<pool_queue> queue;

 private:
  const caf::actor control_;
  const std::string name_;
  const std::set<std::string> signatures_;
};

class supervisor final : public caf::event_based_actor {
 public:
  supervisor(caf::actor_config& config, std::function<caf::actor()> factory,
             supervisor_options options, supervision kind, std::shared_ptr<pool_queue> queue)
      : caf::event_based_actor(config),
        factory_(std::move(factory)),
        options_(std::move(options)),
        kind_(kind),
        queue_(std::move(queue)),
        rules_(options_.count),
        open_count_(options_.count) {}

  [[nodiscard]] const char* name() const override { return "supervisor"; }

  caf::behavior make_behavior() override {
    set_down_handler([this](const caf::down_msg& down) { on_down(down); });
    set_exit_handler([this](const caf::exit_msg& exit) {
      if (!is_normal(exit.reason)) stop(exit.reason);
    });
    return {[this](const caf::actor& handle) {
              handle_ = handle.address();
              for (std::size_t index = 0; index < rules_.size(); ++index) start(index);
              queue_->refresh();
            },
            [this](std::uint64_t index) {
              start(index);
              queue_->refresh();
            },
            [this](caf::forward_atom, const caf::error& reason) { on_exit_for_handle(reason); },
            [this](caf::close_atom, const caf::error& reason, duration until) {
              drain(reason, time_point(until));
            }};
  }

  void on_exit() override {
    const caf::error reason = fail_state();
    if (!stop_reason_ || reason == caf::exit_reason::kill) kill_all();
    queue_->close();
    if (const auto handle = caf::actor_cast<caf::strong_actor_ptr>(handle_))
      static_cast<supervisor_handle&>(*handle->get()).cleanup(caf::error(reason), nullptr);
    for (const auto& [child, index] : indexes_) forget_name(child);
    factory_ = nullptr;
  }

 private:
  void forget_name(const caf::actor_addr& child) const {
    if (scheduler_ != nullptr) scheduler_->census().forget_name(child.id());
  }

  void start(std::size_t index) {
    if (stop_reason_) return;
    rules_[index].on_start(clock().now());
    caf::actor child;
    std::string problem = "the factory has returned an empty handle";
    try {
      child = factory_();
    } catch (...) {
      problem = "the factory threw: " + text_of(std::current_exception());
    }
    if (stable_handle::in(child) != nullptr || queue_of(child) == queue_.get()) {
      problem = "the factory must spawn an actor, but has returned a handle that leads to others";
      child = nullptr;
    }
    if (!child) return on_failure(index, 0, caf::make_error(caf::sec::runtime_error, problem));
    // CAF calls the later attachment first, so the open requests fail before the `down_msg` comes.
    monitor(child);
    indexes_.emplace(child.address(), index);
    if (scheduler_ != nullptr)
      scheduler_->census().give_name(child.id(), options_.name, /*is_supervised=*/true);
    queue_->add(caf::actor_cast<caf::strong_actor_ptr>(child));
  }

  void on_down(const caf::down_msg& down) {
    const auto entry = indexes_.extract(down.source);
    if (entry.empty()) return;
    forget_name(down.source);
    const std::size_t message_count = queue_->remove(down.source);
    if (stop_reason_) return quit_if_stopped();
    queue_->refresh();
    const bool has_failed =
        !is_normal(down.reason) && down.reason != caf::exit_reason::user_shutdown;
    if (has_failed || kind_ == supervision::singleton)
      return on_failure(entry.mapped(), message_count, down.reason);
    if (--open_count_ == 0) stop(down.reason);
  }

  void on_failure(std::size_t index, std::size_t message_count, const caf::error& reason) {
    const logger log = scheduler_ == nullptr ? default_logger() : scheduler_->lanes().options().log;
    const std::string text = is_normal(reason) ? "it has quit" : system().render(reason);
    if (const auto delay = rules_[index].on_failure(options_, message_count, clock().now())) {
      ++queue_->tally().restarts;
      if (restart_lines_.allows(text.substr(0, 64), clock().now()))
        log.warn("supervisor of '{}': an actor has failed, and restarts in {} ms: {:.1000}",
                 options_.name, delay->count(), text);
      return delayed_send(this, *delay, std::uint64_t{index});
    }
    log.error("supervisor of '{}': gives up after {} restarts in a row: {:.1000}", options_.name,
              options_.restarts_max, text);
    stop(is_normal(reason) ? caf::exit_reason::user_shutdown : reason);
  }

  void on_exit_for_handle(const caf::error& reason) {
    const bool is_kill = reason == caf::exit_reason::kill;
    if (kind_ == supervision::workers) {
      if (is_kill) return quit(reason);
      if (!is_normal(reason)) drain(reason, clock().now() + exit_patience);
    } else if (is_kill) {
      kill_all();
    } else if (!indexes_.empty() && !stop_reason_) {
      queue_->push(caf::make_mailbox_element(nullptr, caf::make_message_id(), {},
                                             caf::exit_msg{address(), reason}),
                   context());
    }
  }

  // Nothing reports that the last answer has passed, so this looks again and again.
  void drain(const caf::error& reason, time_point until) {
    if (clock().now() >= until || !queue_->has_requests()) return stop(reason);
    delayed_send(this, milliseconds(10), caf::close_atom::value, reason, until.time_since_epoch());
  }

  void stop(const caf::error& reason) {
    if (stop_reason_) return;
    stop_reason_ = reason;
    queue_->end(ctrl(), reason);
    quit_if_stopped();
  }

  void quit_if_stopped() {
    if (stop_reason_ && indexes_.empty()) quit(*stop_reason_);
  }

  void kill_all() {
    for (const auto& [child, index] : indexes_) {
      caf::anon_send<caf::message_priority::high>(caf::actor_cast<caf::actor>(child),
                                                  caf::exit_msg{address(), caf::exit_reason::kill});
    }
  }

  lane_scheduler* const scheduler_ = lane_scheduler::of(system());  // Null on CAF's own scheduler.
  std::function<caf::actor()> factory_;
  const supervisor_options options_;
  const supervision kind_;
  const std::shared_ptr<pool_queue> queue_;
  caf::actor_addr handle_;
  std::vector<restart_rule> rules_;                      // The rule of each slot.
  std::multimap<caf::actor_addr, std::size_t> indexes_;  // The slot of each running actor.
  std::size_t open_count_;  // The slots whose actors have not ended normally.
  std::optional<caf::error> stop_reason_;
  log_limiter restart_lines_;
};

}  // namespace

supervisor_handles start_supervisor(caf::actor_system& system, std::function<caf::actor()> factory,
                                    supervisor_options options, std::set<std::string> signatures,
                                    supervision kind) {
  check_options(options);
  std::string name = options.name;
  const caf::actor_id id = system.next_actor_id();
  lane_scheduler* const scheduler = lane_scheduler::of(system);
  const auto queue = std::make_shared<pool_queue>(
      system, name, id,
      scheduler == nullptr ? std::make_shared<supervisor_tally>()
                           : scheduler->census().tally_of(
                                 kind == supervision::singleton ? "singleton" : "pool", name));
  const caf::actor control =
      system.spawn<supervisor>(std::move(factory), std::move(options), kind, queue);
  caf::logger::set_current_actor_system(nullptr);  // See `spawn_on`.
  caf::actor_config config;
  const auto handle = caf::make_actor<supervisor_handle, caf::actor>(
      id, system.node(), &system, config, queue, control, std::move(name), std::move(signatures));
  caf::anon_send(control, handle);
  return {handle, control};
}

void drain_supervisor(const caf::actor& control, const caf::error& reason, duration patience) {
  const time_point until = control.home_system().clock().now() + patience;
  caf::anon_send(control, caf::close_atom::value, reason, until.time_since_epoch());
}

pool_queue* queue_of(const caf::actor& handle) {
  if (!handle) return nullptr;
  auto* const own = dynamic_cast<supervisor_handle*>(caf::actor_cast<caf::abstract_actor*>(handle));
  return own == nullptr ? nullptr : own->queue.get();
}

caf::actor supervise(caf::actor_system& system, std::function<caf::actor()> factory,
                     supervisor_options options, signature_source signatures) {
  return start_supervisor(system, std::move(factory), std::move(options),
                          signatures == nullptr ? std::set<std::string>() : signatures(system),
                          supervision::workers)
      .handle;
}

}  // namespace gossamer::detail
