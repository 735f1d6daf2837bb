// Schedules the calls and timers of one entity, so that only one handler at a time sees its state.
// The entity is *busy* while it waits for a coroutine, the database or its replicas.
#include "actors/entities/entity_actor_caf.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/table/callback_scope.hpp"
#include "gossamer/actors.hpp"
#include "runtime/base/check.hpp"
#include "runtime/lanes/entity_scope.hpp"

#include <algorithm>
#include <string>

namespace gossamer {
namespace detail {

using entities::call_status;
using entities::call_ticket;

namespace {

/// A distant timer reads the wall clock again after this time, in case the clock has been set.
constexpr std::uint64_t wall_check_microseconds = 60'000'000;

/// Awaiting this stores the handler's run in the awaiting task, which does not suspend. The tasks
/// that it starts can then find their handler.
struct enter_run {
  entity_run* run;
  bool await_ready() const noexcept { return false; }
  bool await_suspend(
      std::coroutine_handle<task_promise<std::optional<args>>> coroutine) const noexcept {
    coroutine.promise().within = run;
    return false;
  }
  void await_resume() const noexcept {}
};

task<std::optional<args>> within(entity_run* run, task<std::optional<args>> handler) {
  co_await enter_run{run};
  co_return co_await handler;
}

// In a shard that will move, only calls that another entity's handler awaits may start.
bool may_start(const entities::entity_call& call, const entity_home::shard_status& status) {
  return !status.is_reassigned || !call.callers.empty();
}

}  // namespace

void entity_actor::call(const call_ticket& ticket, entities::entity_call incoming) {
  const bool is_nested = !incoming.callers.empty();
  // One slow entity must not use up the calls of its whole type.
  if (coroutine_ != nullptr && waiting_.size() > type().limits.calls_max / 4)
    return type_->on_executed(ticket, call_status::overloaded, {});
  wants_stop_ = false;
  waiting_.push_back({ticket, std::move(incoming), home().now() + type().limits.timeout});
  if (is_nested) look_for_cycle();
  proceed();
}

void entity_actor::stop_when_idle() {
  wants_stop_ = true;
  proceed();
}

void entity_actor::on_exit_message(caf::error) {
  if (type_ != nullptr) stop_when_idle();
}

void entity_actor::on_timer(time_point) {
  switch (busy_with_) {
    case activity::none:
      if (awaits_idleness_) return stop_when_idle();
      return proceed();
    case activity::turn: return take_turn();
    case activity::store: return save();  // The last attempt found no free thread.
    case activity::pause: return resume([] {});
    case activity::copy: return resume([this] { end_write(call_status::unknown); });
    case activity::coroutine:
      if (!table_.is_closing() && home().now() < busy_since_ + time_to_move()) return arm_timer();
      return resume([this] { abandon(); });
  }
}

void entity_actor::proceed() {
  return_calls();
  if (!is_busy() && state_.take_restored()) start_cause_ = entity_start::restored;
  if (!is_busy() && must_reload_) forget_state();
  const bool has_time = run_batch();
  wants_stop_ = wants_stop_ || table_.is_closing();
  if (!is_busy() && batch_rest_ == 0) persist();
  if (!is_busy() && !has_time) {
    set_busy(activity::turn);
    table_.await_turn(*this);
  }
  if (is_busy() || !wants_stop_ || !waiting_.empty()) return arm_timer();
  if (state_.is_unsaved() && type().has_store() && table_.is_closing()) ++type_->unsaved;
  run_stop_hook(table_.is_closing() ? entity_stop::server_stopped : entity_stop::idle);
  if (table_.is_closing()) type_->on_entity_closed();
  end();
}

// Runs handlers until none can run now. Returns false if calls must wait for the lane's next turn.
bool entity_actor::run_batch() {
  if (is_busy()) return true;
  const std::uint64_t wall = state_.timers.empty() ? 0 : home().read_wall_clock();
  if (batch_rest_ == 0) batch_rest_ = waiting_.size();
  while (!is_busy()) {
    if (!waiting_.empty() && !home().has_entity_time()) {
      if (!type().has_store() && !copies_changes()) batch_rest_ = 0;
      return false;
    }
    if (!run_next(wall)) break;
    if (batch_rest_ != 0) --batch_rest_;
  }
  batch_rest_ = 0;
  return true;
}

void entity_actor::take_turn() {
  if (busy_with_ == activity::turn) resume([] {});
}

// Refuses the waiting calls that have timed out, or that cannot run before the shard or the table
// stops. After `wrong_term`, callers send their calls to the next owner, in the same order.
void entity_actor::return_calls() {
  for (; !waiting_.empty() && waiting_.front().until <= home().now(); waiting_.pop_front())
    type_->on_executed(waiting_.front().ticket, call_status::unavailable, {});
  if (waiting_.empty() || (!shard().is_stopping && !table_.is_closing())) return;
  const bool is_over =
      type_->has_coroutines && home().now() - shard().ending_since >= type().limits.move_timeout;
  std::erase_if(waiting_, [&](const waiting_call& waiter) {
    if (is_ready() && !is_over && may_start(waiter.call, shard())) return false;
    type_->on_executed(waiter.ticket, call_status::wrong_term, {});
    return true;
  });
}

// Runs the start hook, one due timer or one waiting call. Returns false if nothing more can run
// now. Timers and calls alternate, so that neither kind starves.
bool entity_actor::run_next(std::uint64_t wall) {
  if (state_.is_erased() || !is_ready()) return false;
  const auto next = std::ranges::find_if(
      waiting_, [this](const waiting_call& waiter) { return may_start(waiter.call, shard()); });
  const bool has_call = next != waiting_.end();
  const bool has_due_timer = !state_.timers.empty() && state_.timers.next().due <= wall;
  if (has_due_timer && !type_->may_fire_timers(home().read_clock()))
    retry_at_ = home().now() + retry_pause;
  const bool may_run_uncalled = may_act() && home().now() >= retry_at_;
  const bool is_due = may_run_uncalled && has_due_timer;
  const bool must_start = type_->has_start_hook && !is_started_;
  if (!has_call && !is_due &&
      !(may_run_uncalled && (state_.exists() ? must_start : state_.wants_load)))
    return false;
  if (!make_state()) return false;
  if (must_start)
    return run(run_cause::start, write_request(entity_start_event, make_args(start_cause_)), {},
               wall);
  if (is_due && !(has_call && has_timer_run_last_))
    return run(run_cause::timer, state_.timers.next().request, {}, wall);
  if (!has_call) return false;
  const waiting_call next_call = std::move(*next);
  const auto place = waiting_.erase(next);
  wants_stop_ = false;
  if (run(run_cause::call, next_call.call.request, next_call.ticket, wall)) return true;
  waiting_.insert(place, next_call);
  return false;
}

// Runs or starts the handler of a request. Returns false without starting a coroutine if earlier
// calls must first be saved and answered, so that their answers wait for no coroutine.
bool entity_actor::run(run_cause cause, const bytes& request, const call_ticket& ticket,
                       std::uint64_t wall) {
  auto decoded = read_request(request).value_or(entity_request());
  auto handler = type_->handler(decoded.event);
  const bool is_coroutine = handler != nullptr && handler->start;
  // Deferred changes could not be copied while the coroutine works on the state.
  if (is_coroutine) defers_copies_ = false;
  if (is_coroutine && holds_answers()) return false;
  const auto new_run = std::make_shared<handler_run>(*this, key_, *type_, home());
  new_run->cause = cause;
  new_run->ticket = ticket;
  new_run->request = std::move(decoded);
  new_run->handler = std::move(handler);
  new_run->timers = is_coroutine ? state_.timers : std::exchange(state_.timers, {});
  has_timer_run_last_ = new_run->has_changed_timers = cause == run_cause::timer;
  if (cause == run_cause::timer) new_run->timers.fire(wall);
  const callback_scope scope(home());
  const entity_scope subject(home(), type().name, key_);
  const handler_scope event_scope(home(), new_run->request.event);
  std::optional<args> answer;
  std::exception_ptr exception;
  try {
    if (is_coroutine) {
      start_coroutine(new_run);
      return true;
    }
    if (new_run->handler != nullptr)
      answer = new_run->handler->run(value_.get(), *new_run, new_run->request.values);
  } catch (...) {
    exception = std::current_exception();
  }
  finish(*new_run, answer, exception);
  return true;
}

void entity_actor::start_coroutine(const std::shared_ptr<handler_run>& new_run) {
  answer_held();
  if (new_run->handler->changes_state) new_run->snapshot = state_.to_moved_entity();
  new_run->state = value_;
  new_run->kept_type = type_;
  new_run->kept_actor = ctrl();
  coroutine_ = new_run;
  set_busy(activity::coroutine);
  // The coroutine may end at once, or on another lane.
  const auto on_end = [this, new_run](std::optional<args> answer,
                                      const std::exception_ptr& exception) {
    (void)home().post([this, new_run, answer = std::move(answer), exception] {
      if (coroutine_ != new_run) return;
      resume([&] { finish(*std::exchange(coroutine_, nullptr), answer, exception); });
    });
  };
  detail::start(
      new_run,
      within(new_run.get(),
             new_run->handler->start(value_.get(), *new_run, new_run->request.values)),
      [on_end](std::optional<args> answer) { on_end(std::move(answer), nullptr); },
      [on_end](const std::exception_ptr& exception) { on_end(std::nullopt, exception); });
}

// Applies what a handler has left: its answer, its timers, and its wish to stop or be erased.
void entity_actor::finish(handler_run& ended_run, const std::optional<args>& answer,
                          const std::exception_ptr& exception) {
  const std::string& event = ended_run.request.event;
  const auto refusal =
      ended_run.handler == nullptr ? call_status::no_handler : call_status::bad_arguments;
  const auto status = answer ? call_status::done : exception ? call_status::failed : refusal;
  if (exception) warn("has a handler that threw", event + ": " + text_of(exception));
  if (status == refusal) warn("has no handler for an event with these arguments", event);
  state_.timers = std::move(ended_run.timers);
  const bool has_changed = ended_run.has_changed_timers || ended_run.wants_erase() ||
                           (status != refusal && ended_run.handler->changes_state);
  if (ended_run.cause == run_cause::call) {
    held_answers_.push_back(
        {ended_run.ticket, status, answer ? write_request({}, *answer) : bytes()});
  }
  if (has_changed) state_.note_change(ended_run.cause == run_cause::call);
  if (ended_run.cause == run_cause::start && !answer) {
    if (start_cause_ == entity_start::created) state_.drop();
    return refuse_waiting();
  }
  is_started_ = true;
  wants_stop_ |= ended_run.wants_stop();
  if (!ended_run.wants_erase()) return;
  if (ended_run.cause == run_cause::start)
    refuse_waiting();  // Waiting calls would start the entity again and again.
  erase_state(entity_stop::erased);
}

// Stops waiting for a coroutine that takes too long, and returns to the state from before it.
void entity_actor::abandon() {
  GOSSAMER_CHECK(coroutine_ != nullptr);
  const auto ended_run = std::exchange(coroutine_, nullptr);
  const bool is_ending = shard().is_stopping || table_.is_closing();
  warn("has abandoned a handler",
       ended_run->request.event + (is_ending ? " exceeds move_timeout" : " exceeds timeout"));
  if (ended_run->cause == run_cause::call)
    type_->on_executed(ended_run->ticket, call_status::unknown, {});
  if (ended_run->cause == run_cause::start && !is_ending) refuse_waiting();
  if (ended_run->cause == run_cause::start && start_cause_ == entity_start::created)
    return state_.drop();
  if (ended_run->cause == run_cause::timer) {
    // The timer fires again, but after the other timers that are due.
    entities::entity_timer repeated_timer = state_.timers.next();
    repeated_timer.due = home().read_wall_clock();
    (void)state_.timers.set(std::move(repeated_timer));
  }
  state_.roll_back(ended_run->snapshot ? std::move(*ended_run->snapshot)
                                       : state_.to_moved_entity());
  value_.reset();
  start_cause_ = entity_start::restored;
  run_stop_hook(entity_stop::replaced);
}

// Calls the application's stop handler, if the entity has started and is not erased.
void entity_actor::run_stop_hook(entity_stop reason) {
  const bool has_run =
      std::exchange(is_started_, false) || (state_.exists() && !type_->has_start_hook);
  const auto hook = has_run && !state_.is_erased() ? type_->handler(entity_stop_event) : nullptr;
  if (hook == nullptr || !read_moved()) return;
  entity_run self(*this, key_, *type_, home());
  self.timers = state_.timers;
  const callback_scope scope(home());
  const entity_scope subject(home(), type().name, key_);
  const handler_scope event_scope(home(), entity_stop_event);
  try {
    (void)hook->run(value_.get(), self, make_args(reason));
  } catch (...) {
    warn("has a stop hook that threw", text_of(std::current_exception()));
  }
}

// Returns how long a busy entity may hold up a move or a stop. The move itself delays a handler
// that awaits another entity, so that handler gets more time.
duration entity_actor::time_to_move() const {
  const bool is_delayed =
      coroutine_ != nullptr && coroutine_->has_awaited() && !table_.is_closing();
  return std::min(type().limits.move_timeout * (is_delayed ? 2 : 1), type().limits.timeout);
}

// Sets the actor's one timer: to the timeout of its activity if it is busy, and otherwise to its
// next load, entity timer, save or idle stop.
void entity_actor::arm_timer() {
  if (busy_with_ == activity::store || busy_with_ == activity::pause) return;
  cancel();
  awaits_idleness_ = false;
  const auto& limits = type().limits;
  if (is_busy()) {
    const bool is_coroutine = busy_with_ == activity::coroutine;
    if (is_coroutine && table_.is_closing() && type_->is_time_frozen)
      return home().arm(*this, -retry_pause);
    const bool is_urgent = table_.is_closing() || (is_coroutine && shard().is_stopping);
    if (is_urgent || is_coroutine || shard().is_stopping)
      home().arm(*this, busy_since_ + (is_urgent ? time_to_move() : limits.timeout));
    return;
  }
  if (!may_act()) return;
  if (!state_.exists() && state_.wants_load) return home().arm(*this, retry_at_);
  // An entity without a state lives on only to remember the fence of its failed save.
  const duration default_idle = type().has_store() ? default_idle_time : duration::zero();
  const duration idle_time = !state_.exists()    ? limits.timeout
                             : limits.idle_after ? *limits.idle_after
                                                 : default_idle;
  if (!state_.timers.empty()) {
    const std::uint64_t time_left =
        state_.timers.next().due - std::min(state_.timers.next().due, home().read_wall_clock());
    const bool may_sleep =
        limits.due_keys && idle_time != duration::zero() &&
        time_left > wall_check_microseconds +
                        static_cast<std::uint64_t>(idle_time / std::chrono::microseconds(1));
    const std::chrono::microseconds wait(std::min(time_left, wall_check_microseconds));
    const time_point next = std::min(save_at_, home().read_clock() + wait);
    if (!may_sleep) return home().arm(*this, std::max(retry_at_, next));
  }
  awaits_idleness_ = idle_time != duration::zero();
  if (awaits_idleness_) home().arm(*this, idle_time);
}

// Also updates the counts by which the table delays a shard's move and limits background loads.
void entity_actor::set_busy(activity next_activity) {
  auto& counts = shard();
  if (is_busy()) --counts.busy_count;
  if (busy_with_ == activity::coroutine) --counts.coroutine_count;
  busy_with_ = next_activity;
  if (is_busy()) ++counts.busy_count;
  if (busy_with_ == activity::coroutine) ++counts.coroutine_count;
  if (runs_uncalled_hook_) --table_.uncalled_hook_count;
  runs_uncalled_hook_ =
      next_activity == activity::store && waiting_.empty() && held_answers_.empty();
  if (runs_uncalled_hook_) ++table_.uncalled_hook_count;
  busy_since_ = home().now();
  cancel();
}

void entity_actor::answer_held(std::optional<call_status> forced_status) {
  for (held_answer& held_reply : std::exchange(held_answers_, {})) {
    type_->on_executed(held_reply.ticket, forced_status.value_or(held_reply.status),
                       forced_status ? bytes() : std::move(held_reply.answer));
  }
}

void entity_actor::refuse_waiting() {
  retry_at_ = home().now() + retry_pause;
  for (const waiting_call& waiter : std::exchange(waiting_, {})) {
    type_->on_executed(waiter.ticket, call_status::unavailable, {});
  }
}

void entity_actor::warn(std::string_view problem, std::string_view reason) const {
  if (!table_.limiter.allows(problem, home().now())) return;
  home().log().warn("entity {} {}: key={} reason={}", type().name, problem, key_, reason);
}

void entity_actor::end() {
  GOSSAMER_CHECK(type_ != nullptr);  // An entity ends only once.
  const auto type = std::move(type_);
  set_busy(activity::none);
  value_.reset();
  state_.set_read();
  coroutine_.reset();
  --type->entities;
  table_.remove(shard_, key_);
  terminate(caf::exit_reason::normal);
}

}  // namespace detail

caf::actor actor_of(entity& self) {
  return caf::actor_cast<caf::actor>(&static_cast<detail::entity_run&>(self).actor);
}

}  // namespace gossamer
