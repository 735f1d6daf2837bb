#include "actors/entities/entity_actor_caf.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/table/callback_scope.hpp"
#include "gossamer/actors.hpp"

#include <algorithm>
#include <string>

namespace gossamer {
namespace detail {

using handover::call_status;
using handover::call_ticket;

namespace {

constexpr duration default_idle_time = std::chrono::minutes(2);
constexpr duration save_retry_pause = milliseconds(200);

}  // namespace

void entity_actor::call(const call_ticket& ticket, handover::entity_call what) {
  wants_stop_ = false;
  waiting_.push_back({ticket, std::move(what)});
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
  if (!is_busy_) return stop_when_idle();
  save();  // no thread was free
}

// May destroy this.
void entity_actor::proceed() {
  if (must_reload_ && !is_busy_) forget_state();
  if (is_busy_) return;
  if (!waiting_.empty() && make_state()) {
    for (const waiting_call& one : std::exchange(waiting_, {})) held_.push_back(run(one));
    wants_stop_ = wants_stop_ || table_.is_closing();
  }
  if (is_busy_) return;
  const bool must_save = is_unsaved() && type().save;
  const bool waits_for_save = must_save && type().limits.saves_before_answer;
  if (!waits_for_save) answer_held();
  if (must_save && (waits_for_save || wants_stop_) && read_moved()) return save();
  if (wants_stop_ && must_save && table_.is_closing()) ++type_->unsaved;
  if (wants_stop_) return end();
  // Without a state it only remembers the fence that has failed.
  const duration usual = type().save ? default_idle_time : duration::zero();
  const auto chosen = type().limits.idle_after;
  const duration idle = !has_state() ? type().limits.timeout : chosen ? *chosen : usual;
  if (idle == duration::zero()) return cancel();
  home().arm(*this, idle);
}

// False if the calls cannot run now.
bool entity_actor::make_state() {
  if (!read_moved()) {
    if (!type().load || is_unsaved()) return refuse_waiting(), false;
    moved_.reset();
    copy_.fence = 0;
  }
  if (state_ != nullptr) return true;
  const std::uint64_t term = waiting_.back().what.term;
  if (type().load) return load(term), false;
  state_ = type().make();
  copy_ = {term, term};
  return true;
}

// A state that this program cannot read stays as it is, and moves on to one that can.
bool entity_actor::read_moved() {
  if (moved_ == nullptr) return true;
  const socketio::lossless_scope lossless;
  auto read = type().read(moved_->json, moved_->attachments);
  if (!read) {
    warn("cannot read the state of another node; new members must be std::optional",
         read.error().message());
    return false;
  }
  state_ = std::move(*read);
  moved_.reset();
  return true;
}

entity_actor::held_answer entity_actor::run(const waiting_call& one) {
  const auto request = read_request(one.what.request);
  if (!request) return {one.ticket, call_status::bad_arguments, {}};
  const auto handler = type_->handler(request->event);
  if (handler == nullptr) return {one.ticket, call_status::no_handler, {}};
  const callback_scope scope(home());
  const handler_scope named(home(), request->event);
  try {
    const auto answer = handler->run(state_.get(), *this, request->values);
    if (!answer) return {one.ticket, call_status::bad_arguments, {}};
    if (handler->changes_state) ++copy_.unsaved_calls;
    return {one.ticket, call_status::done, write_request({}, *answer)};
  } catch (...) {
    warn("has a handler that threw", request->event + ": " + text_of(std::current_exception()));
    if (handler->changes_state) ++copy_.unsaved_calls;
    return {one.ticket, call_status::failed, {}};
  }
}

// `work` runs on a thread of the pool, and returns what the lane must do then.
template <class Work>
bool entity_actor::in_pool(Work work) {
  const auto refused = type_->run_blocking([this, work, lane = home().shared_from_this(),
                                            self = caf::strong_actor_ptr(ctrl())]() mutable {
    (void)lane->post([this, then = work(), self = std::move(self)] {
      if (type_ == nullptr) return;
      const auto keeps_table = type_;
      set_busy(false);
      then();
      for (moved_entity& one : std::exchange(arrived_, {})) merge(std::move(one));
      proceed();
      table_.settle(shard_);
    });
  });
  return !refused;
}

void entity_actor::load(std::uint64_t fence) {
  if (fence <= copy_.fence) return refuse_waiting();  // a write with the old one may still arrive
  const auto work = [this, type = type_, fence]() -> std::function<void()> {
    try {
      const socketio::lossless_scope lossless;  // `to_json` in `save` has written NaN as null
      return [this, fence, loaded = type->definition().load(key_, fence)] {
        state_ = loaded;
        copy_.fence = fence;
      };
    } catch (...) {
      return [this, error = text_of(std::current_exception())] {
        warn("was not loaded", error);
        refuse_waiting();
      };
    }
  };
  if (!in_pool(work)) return refuse_waiting();
  cancel();
  set_busy(true);
}

void entity_actor::save() {
  const auto work = [this, type = type_, state = state_,
                     fence = copy_.fence]() -> std::function<void()> {
    try {
      const bool is_saved = type->definition().save(key_, state.get(), fence);
      return [this, is_saved] {
        saved(is_saved ? save_result::saved : save_result::refused, "the store has a higher fence");
      };
    } catch (...) {
      return
          [this, error = text_of(std::current_exception())] { saved(save_result::threw, error); };
    }
  };
  set_busy(true);
  cancel();
  if (!in_pool(work)) home().arm(*this, save_retry_pause);
}

void entity_actor::saved(save_result how, const std::string& error) {
  if (how == save_result::saved) {
    copy_.unsaved_calls = 0;
    return answer_held();
  }
  warn("was not saved", error);
  // Its calls are answered, so it keeps the state and tries again when it is idle.
  if (how == save_result::threw && !type().limits.saves_before_answer && !table_.is_closing()) {
    wants_stop_ = must_reload_ = false;
    return;
  }
  if (!type().limits.saves_before_answer && table_.is_closing()) ++type_->unsaved;
  if (how == save_result::refused && !type().limits.saves_before_answer)
    count_lost(copy_.unsaved_calls);
  state_.reset();
  copy_.unsaved_calls = 0;
  type_->renew(shard_, copy_.fence);
  answer_held(how == save_result::refused ? call_status::unavailable : call_status::unknown);
}

void entity_actor::set_busy(bool is_busy) {
  if (std::exchange(is_busy_, is_busy) != is_busy) table_.count_busy(shard_, is_busy);
}

void entity_actor::answer_held(std::optional<call_status> instead) {
  for (held_answer& one : std::exchange(held_, {})) {
    type_->executed(one.ticket, instead.value_or(one.status),
                    instead ? bytes() : std::move(one.answer));
  }
}

void entity_actor::refuse_waiting() {
  for (const waiting_call& one : std::exchange(waiting_, {})) {
    type_->executed(one.ticket, call_status::unavailable, {});
  }
}

void entity_actor::warn(std::string_view what, std::string_view why) const {
  if (!table_.limiter.lets(what, home().now())) return;
  home().log().warn("entity {} {}: key={} reason={}", type().name, what, key_, why);
}

void entity_actor::count_lost(std::uint64_t calls) {
  if (calls == 0) return;
  type_->lost_calls += calls;
  warn("has lost calls",
       "it ran on two nodes, and the copy that gives way had " + std::to_string(calls));
}

void entity_actor::merge(moved_entity moved) {
  const bool has_store = static_cast<bool>(type().load);
  if (has_state() && !handover::replaces(moved.copy, copy_, has_store)) {
    copy_.fence = std::max(copy_.fence, moved.copy.fence);
    return count_lost(moved.copy.unsaved_calls);
  }
  if (is_busy_) return arrived_.push_back(std::move(moved));
  if (has_state()) moved.copy.fence = std::max(copy_.fence, moved.copy.fence);
  count_lost(std::exchange(copy_, moved.copy).unsaved_calls);
  state_.reset();
  moved_ = std::make_unique<moved_entity>(std::move(moved));
  wants_stop_ = wants_stop_ || table_.is_closing();
}

void entity_actor::adopt(moved_entity moved) {
  merge(std::move(moved));
  proceed();
}

void entity_actor::reload() {
  must_reload_ = true;
  proceed();
}

// No write of this entity is under way, so it may load with the same fence again.
void entity_actor::forget_state() {
  if (is_unsaved() && read_moved()) return save();
  must_reload_ = false;
  if (is_unsaved() || !has_state()) return;
  state_.reset();
  moved_.reset();
  copy_ = {};
}

std::optional<moved_entity> entity_actor::leave() {
  std::optional<moved_entity> made;
  if (moved_ != nullptr) made = std::move(*moved_);
  if (state_ != nullptr) {
    made = moved_entity{key_, {}, {}, {}};
    const socketio::lossless_scope lossless;
    made->json = type().write(state_.get(), made->attachments);
  }
  if (made) made->copy = copy_;
  end();
  return made;
}

void entity_actor::end() {
  const auto type = std::move(type_);
  cancel();
  set_busy(false);
  state_.reset();
  moved_.reset();
  --type->entities;
  table_.remove(shard_, key_);
  terminate(caf::exit_reason::normal);
}

}  // namespace detail

caf::actor actor_of(entity& self) {
  return caf::actor_cast<caf::actor>(static_cast<detail::entity_actor*>(&self));
}

}  // namespace gossamer
