// Where the state of an entity comes from and goes to: other nodes, the store, and the copies.
//
// The store refuses a save whose fence is below that of a later load.
#include "actors/entities/entity_actor_caf.hpp"
#include "runtime/base/check.hpp"

#include <algorithm>
#include <string>

namespace gossamer::detail {

using entities::call_status;

// Gives the entity a typed state, by decoding, loading or creating it. Returns false if no handler
// can run now.
bool entity_actor::make_state() {
  if (!read_moved()) {
    if (!type().has_store() || state_.is_unsaved()) {
      refuse_waiting();
      return false;
    }
    state_.forget();
  }
  if (value_ != nullptr) return true;
  const std::uint64_t term = shard().term;
  if (type().has_store()) {
    load(term);
    return false;
  }
  value_ = type().make();
  start_cause_ = entity_start::created;
  state_.create(term);
  return true;
}

// Decodes a state that is still JSON, and returns false if that fails. Such a state stays as it is,
// so that it can move on to a node whose program can read it.
bool entity_actor::read_moved() {
  const moved_entity* const moved = state_.unread();
  if (moved == nullptr) return true;
  const socketio::lossless_scope lossless;
  auto value = type().read(moved->json, moved->attachments);
  if (!value) {
    warn("cannot read the state of another node; new members must be std::optional",
         value.error().message());
    return false;
  }
  value_ = std::move(*value);
  state_.set_read();
  return true;
}

void entity_actor::write_value(moved_entity& output) const {
  const socketio::lossless_scope lossless;
  output.json = type().write(value_.get(), output.attachments);
}

void entity_actor::drop_value() {
  run_stop_hook(entity_stop::replaced);
  value_.reset();
  defers_copies_ = false;
}

void entity_actor::erase_state(entity_stop reason) {
  run_stop_hook(reason);
  value_ = type().make();
  state_.erase();
  defers_copies_ = false;
  if (!holds_answers()) end_write();
}

// Returns true if answers must wait until the changes are saved or copied.
bool entity_actor::holds_answers() const {
  return state_.is_unsaved() &&
         (copies_changes() ||
          (type().has_store() && (type().limits.saves_before_answer || state_.is_erased())));
}

// Sends the answers that need not wait, and begins a save or a copy if one is due.
void entity_actor::persist() {
  const bool is_stopping = wants_stop_ && waiting_.empty();
  // Without a store, an entity that stops loses its state, so its copies are erased too.
  if (is_stopping && type_->has_copies() && !table_.is_closing() && !state_.is_erased() &&
      state_.exists() && (state_.has_record() || state_.is_unsaved()))
    erase_state(entity_stop::idle);
  const bool is_holding = holds_answers();
  if (!is_holding) answer_held();
  if (is_holding && type_->has_copies()) return copy();
  if (!state_.is_unsaved() || !type().has_store()) {
    save_at_ = time_point::max();
    return;
  }
  const bool is_save_due = home().now() >= save_at_;
  if (is_save_due) save_at_ = time_point::max();
  if (is_holding || is_stopping || is_save_due) {
    if (read_moved()) save();
  } else if (!state_.timers.empty()) {
    // Timers can keep the entity from ever stopping, so it saves when an idle entity would stop.
    const duration idle_time = type().limits.idle_after.value_or(milliseconds(0));
    save_at_ =
        std::min(save_at_, home().now() + (idle_time.count() != 0 ? idle_time : default_idle_time));
  }
}

// Sends the held answers once the state is saved or copied. With `forced_status`, the entity cannot
// wait for its copy any longer, and the calls get that status.
void entity_actor::end_write(std::optional<call_status> forced_status) {
  answer_held(forced_status);
  if (state_.end_write(!forced_status)) wants_stop_ = waiting_.empty();
}

// -- moves ----------------------------------------------------------------------------------------

void entity_actor::count_lost(std::uint64_t calls) {
  type_->lost_calls += calls;
  warn("has lost calls",
       "it ran on two nodes, and the copy that gives way had " + std::to_string(calls));
}

void entity_actor::on_moved_in() {
  start_cause_ = entity_start::moved;
  wants_stop_ = wants_stop_ || table_.is_closing();
}

void entity_actor::adopt(moved_entity moved) {
  if (state_.merge(std::move(moved), is_busy())) on_moved_in();
  proceed();
}

std::optional<moved_entity> entity_actor::leave() {
  auto moved = state_.for_next_owner();
  run_stop_hook(entity_stop::moved);
  end();
  return moved;
}

// -- the store ------------------------------------------------------------------------------------

// Begins a load or a save, whose outcome returns to the entity's lane. Returns false if the
// blocking pool refuses the work.
bool entity_actor::use_store(entity_access request) {
  request.done = [this, lane = home().shared_from_this(),
                  self = caf::strong_actor_ptr(ctrl())](entity_access outcome) mutable {
    (void)lane->post([this, outcome = std::move(outcome), self = std::move(self)] {
      if (type_ == nullptr) return;
      resume([&] {
        outcome.kind == entity_access::purpose::load ? on_loaded(outcome) : on_saved(outcome);
      });
    });
  };
  return !type_->use_store(std::move(request));
}

void entity_actor::load(std::uint64_t fence) {
  GOSSAMER_CHECK(!state_.exists());  // A load must not overwrite a state.
  if (fence <= state_.fence())
    return refuse_waiting();  // A failed save with the old fence may still reach the store.
  if (!use_store({.key = key_, .fence = std::max(fence, shard().issued_fence)}))
    return refuse_waiting();
  set_busy(activity::store);
}

void entity_actor::on_loaded(const entity_access& outcome) {
  const auto timers = entities::entity_timers::from_text(outcome.timers.text);
  // The store may have raised the fence before the load failed.
  const std::uint64_t issued = outcome.fence + (outcome.error && type().store ? 1 : 0);
  shard().issued_fence = std::max(shard().issued_fence, issued);
  if (outcome.error || !timers) {
    warn("was not loaded",
         outcome.error.value_or("its timers are not a text that save_with_timers got"));
    return refuse_waiting();
  }
  value_ = outcome.state;
  state_.set_loaded(outcome.fence, *timers);
  start_cause_ = entity_start::loaded;
}

void entity_actor::save() {
  using purpose = entity_access::purpose;
  stored_timers timers{state_.timers.text(), {}};
  if (!state_.timers.empty())
    timers.due_ms = static_cast<std::int64_t>(state_.timers.next().due / 1000);
  set_busy(activity::store);
  const purpose kind = state_.is_erased() ? purpose::erase : purpose::save;
  if (use_store({kind, key_, state_.fence(), value_, timers})) return;
  // The pause grows with the entities, so that together they make at most 100,000 attempts a
  // second.
  const std::size_t spread_ms = 200 + type_->entities / 50;
  home().arm(*this, milliseconds(100 + home().random().next() % spread_ms));
}

// Handles the end of a save. After a failure the entity usually drops its state, and asks for a
// higher fence with which to load again.
void entity_actor::on_saved(const entity_access& outcome) {
  if (!outcome.error && !outcome.is_refused) return end_write();
  warn("was not saved", outcome.error.value_or("the store has a higher fence"));
  const bool has_answered = !holds_answers();
  // The calls are already answered, so the entity keeps its state. It saves again when it is idle,
  // or until the time of its server's stop is over.
  if (outcome.error && has_answered && !table_.is_closing()) {
    wants_stop_ = must_reload_ = false;
    return;
  }
  if (outcome.error && has_answered && !type_->is_time_frozen) {
    set_busy(activity::pause);
    return home().arm(*this, retry_pause);
  }
  if (has_answered && table_.is_closing()) ++type_->unsaved;
  if (outcome.is_refused && has_answered && state_.unsaved_calls() != 0)
    count_lost(state_.unsaved_calls());
  state_.drop();
  retry_at_ = home().now() + retry_pause;
  type_->renew(shard_, state_.fence());
  answer_held(outcome.is_refused ? call_status::unavailable : call_status::unknown);
}

void entity_actor::reload() {
  must_reload_ = true;
  proceed();
}

void entity_actor::wake() {
  if (state_.exists()) return;
  state_.wants_load = true;
  proceed();
}

// Saves the state if necessary, and then forgets it. No write of this entity is under way then, so
// the entity may load with the same fence again.
void entity_actor::forget_state() {
  if (state_.is_unsaved() && read_moved()) return save();
  must_reload_ = false;
  if (state_.is_unsaved() || !state_.exists()) return;
  state_.forget();
}

// -- the copies -----------------------------------------------------------------------------------

void entity_actor::copy() {
  auto write = state_.begin_copy(home().random().next(), home().read_wall_clock());
  if (write) {
    type_->copy(shard_, std::move(*write));
    if (!shard().is_blocked) return set_busy(activity::copy);
  } else {
    warn("was not copied", "its state exceeds 255 MiB");
  }
  end_write(call_status::unknown);
  refuse_waiting();
}

void entity_actor::on_copied(entities::write_result result) {
  if (busy_with_ != activity::copy || !state_.is_result_of_copy(result)) return;
  const bool is_refused = result.status == entities::write_status::refused;
  resume([&] {
    defers_copies_ = type_->is_alone;  // This ends again if the state is refused or erased.
    if (state_.take_result(std::move(result))) return end_write();
    warn("was not copied", "another node has changed it");
    answer_held(is_refused ? call_status::unavailable : call_status::unknown);
    wants_stop_ = false;
  });
}

void entity_actor::copy_deferred() {
  if (std::exchange(defers_copies_, false) && state_.is_unsaved() && busy_with_ != activity::copy)
    copy();
}

void entity_actor::restore(entities::record_value value) {
  if (state_.restore(std::move(value))) proceed();
}

void entity_actor::block() {
  refuse_waiting();
  if (busy_with_ == activity::copy) resume([this] { end_write(call_status::unknown); });
}

}  // namespace gossamer::detail
