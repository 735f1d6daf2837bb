// Where the state of an entity comes from and goes to: other nodes, the store, and the copies.
#include "actors/entities/entity_actor_caf.hpp"
#include "actors/handlers/user_call.hpp"

#include <algorithm>
#include <stdexcept>
#include <string>

namespace gossamer::detail {

using entities::call_status;
using entities::record_write;

// False if no handler can run now.
bool entity_actor::make_state() {
  if (!read_moved()) {
    if (!type().load || is_unsaved()) return refuse_waiting(), false;
    drop_state();
    copy_.fence = 0;
  }
  if (state_ != nullptr) return true;
  const std::uint64_t term = shard().term;
  if (type().load) return load(term), false;
  state_ = type().make();
  start_cause_ = entity_start::created;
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

moved_entity entity_actor::written() const {
  moved_entity made{key_, copy_, {}, {}, timers_, stamp_ == record_write::any_base ? 0 : stamp_};
  if (moved_ != nullptr) {
    made.json = moved_->json;
    made.attachments = moved_->attachments;
  } else {
    const socketio::lossless_scope lossless;
    made.json = type().write(state_.get(), made.attachments);
  }
  // That is how other nodes tell a changed state, also those without copies.
  if (made.copy.unsaved_calls == 0 && (has_changed_ || stamp_ != 0)) made.copy.unsaved_calls = 1;
  return made;
}

void entity_actor::set_state(moved_entity moved, entity_start cause) {
  drop_state();
  wants_load_ = false;
  start_cause_ = cause;
  copy_ = moved.copy;
  timers_ = std::exchange(moved.timers, {});
  moved_ = std::make_unique<moved_entity>(std::move(moved));
}

void entity_actor::drop_state() {
  run_stop_hook(entity_stop::replaced);
  wants_load_ = type().stores_timers && (!timers_.empty() || is_unsaved());
  state_.reset();
  moved_.reset();
  timers_ = {};
  copy_.unsaved_calls = 0;
  has_changed_ = is_erased_ = false;
}

void entity_actor::erase_state(entity_stop why) {
  run_stop_hook(why);
  state_ = type().make();
  moved_.reset();
  timers_ = {};
  has_changed_ = is_erased_ = true;
  if (!holds_answers()) end_write();
}

bool entity_actor::holds_answers() const {
  return is_unsaved() && (type_->has_copies() ||
                          (type().save && (type().limits.saves_before_answer || is_erased_)));
}

void entity_actor::persist() {
  const bool stops = wants_stop_ && waiting_.empty();
  // Without a store, a stop ends the state, and so its copies.
  if (stops && type_->has_copies() && !table_.is_closing() && !is_erased_ && has_state() &&
      (stamp_ != 0 || is_unsaved()))
    erase_state(entity_stop::idle);
  const bool holds = holds_answers();
  if (!holds) answer_held();
  if (holds && type_->has_copies()) return copy();
  if (!is_unsaved() || !type().save) return void(save_at_ = time_point::max());
  const bool is_save_due = home().now() >= save_at_;
  if (is_save_due) save_at_ = time_point::max();
  if (holds || stops || is_save_due) {
    if (read_moved()) save();
  } else if (!timers_.empty()) {
    // Timers can keep the entity from ever stopping, so it saves as soon as an idle one would.
    const duration idle = type().limits.idle_after.value_or(milliseconds(0));
    save_at_ = std::min(save_at_, home().now() + (idle.count() != 0 ? idle : default_idle_time));
  }
}

// The state is saved or copied, or the entity cannot wait for its copy any longer.
void entity_actor::end_write(std::optional<call_status> instead) {
  if (!instead || stamp_ != record_write::any_base) stamp_ = next_stamp_;
  copy_.unsaved_calls = 0;
  has_changed_ = false;
  answer_held(instead);
  if (!is_erased_) return;
  drop_state();
  copy_ = {};
  wants_stop_ = waiting_.empty();
}

// -- moves ----------------------------------------------------------------------------------------

void entity_actor::count_lost(std::uint64_t calls) {
  if (calls == 0) return;
  type_->lost_calls += calls;
  warn("has lost calls",
       "it ran on two nodes, and the copy that gives way had " + std::to_string(calls));
}

void entity_actor::merge(moved_entity moved) {
  if (moved.json.empty()) return void(wants_load_ = !has_state() && type().stores_timers);
  const std::uint64_t stamp = type_->has_copies() ? moved.stamp : 0;
  if (stamp != 0) moved.copy.unsaved_calls = 0;
  const bool has_store = static_cast<bool>(type().load);
  // Between states with copies, `restore` decides.
  if (has_state() &&
      (stamp_ != 0 || stamp != 0 || !entities::replaces(moved.copy, copy_, has_store))) {
    copy_.fence = std::max(copy_.fence, moved.copy.fence);
    return count_lost(moved.copy.unsaved_calls);
  }
  if (is_busy()) return arrived_.push_back(std::move(moved));
  if (has_state()) moved.copy.fence = std::max(copy_.fence, moved.copy.fence);
  count_lost(copy_.unsaved_calls);
  set_state(std::move(moved), entity_start::moved);
  // A node without copies has changed it, so it is newer than any record.
  stamp_ = type_->has_copies() && is_unsaved() ? record_write::any_base : stamp;
  wants_stop_ = wants_stop_ || table_.is_closing();
}

void entity_actor::adopt(moved_entity moved) {
  merge(std::move(moved));
  proceed();
}

std::optional<moved_entity> entity_actor::leave() {
  std::optional<moved_entity> made;
  if (wants_load_) made = moved_entity{key_, {}, {}, {}};  // The next owner loads it.
  if (has_state()) made = written();
  run_stop_hook(entity_stop::moved);
  end();
  return made;
}

// -- the store ------------------------------------------------------------------------------------

// `work` runs on a thread of the pool, and returns what the lane must do then.
template <class Work>
bool entity_actor::in_pool(Work work) {
  const auto refused = type_->run_blocking([this, work, lane = home().shared_from_this(),
                                            self = caf::strong_actor_ptr(ctrl())]() mutable {
    (void)lane->post([this, then = work(), self = std::move(self)] {
      if (type_ != nullptr) resume(then);
    });
  });
  return !refused;
}

void entity_actor::load(std::uint64_t fence) {
  if (fence <= copy_.fence) return refuse_waiting();  // a write with the old one may still arrive
  const auto work = [this, type = type_, fence]() -> std::function<void()> {
    try {
      const socketio::lossless_scope lossless;  // `to_json` in `save` has written NaN as null
      std::string text;
      const auto loaded = type->definition().load(key_, fence, text);
      const auto timers = entities::entity_timers::from_text(text);
      if (!timers) throw std::runtime_error("its timers are not a text that save_with_timers got");
      return [this, fence, loaded, timers] {
        state_ = loaded;
        timers_ = *timers;
        copy_.fence = fence;
        start_cause_ = entity_start::loaded;
        wants_load_ = false;
      };
    } catch (...) {
      return [this, error = text_of(std::current_exception())] {
        warn("was not loaded", error);
        refuse_waiting();
      };
    }
  };
  if (!in_pool(work)) return refuse_waiting();
  set_busy(activity::store);
}

void entity_actor::save() {
  constexpr duration pool_retry_pause = milliseconds(200);
  stored_timers timers{timers_.text(), {}};
  if (!timers_.empty()) timers.due_ms = static_cast<std::int64_t>(timers_.next().due / 1000);
  const auto work = [this, type = type_, state = state_, fence = copy_.fence, timers,
                     erases = is_erased_ && type().limits.erase]() -> std::function<void()> {
    try {
      const entity_definition& hooks = type->definition();
      const bool is_saved =
          erases ? hooks.limits.erase(key_, fence) : hooks.save(key_, state.get(), fence, timers);
      return [this, is_saved] {
        saved(is_saved ? save_result::saved : save_result::refused, "the store has a higher fence");
      };
    } catch (...) {
      return
          [this, error = text_of(std::current_exception())] { saved(save_result::threw, error); };
    }
  };
  set_busy(activity::store);
  if (!in_pool(work)) home().arm(*this, pool_retry_pause);
}

void entity_actor::saved(save_result how, const std::string& error) {
  if (how == save_result::saved) return end_write();
  warn("was not saved", error);
  const bool has_answered = !holds_answers();
  // Its calls are answered, so it keeps the state and tries again when it is idle.
  if (how == save_result::threw && has_answered && !table_.is_closing()) {
    wants_stop_ = must_reload_ = false;
    return;
  }
  if (has_answered && table_.is_closing()) ++type_->unsaved;
  if (how == save_result::refused && has_answered) count_lost(copy_.unsaved_calls);
  drop_state();
  retry_at_ = home().now() + retry_pause;
  type_->renew(shard_, copy_.fence);
  answer_held(how == save_result::refused ? call_status::unavailable : call_status::unknown);
}

void entity_actor::reload() {
  must_reload_ = true;
  proceed();
}

void entity_actor::wake() {
  if (has_state()) return;
  wants_load_ = true;
  proceed();
}

// No write of this entity is under way, so it may load with the same fence again.
void entity_actor::forget_state() {
  if (is_unsaved() && read_moved()) return save();
  must_reload_ = false;
  if (is_unsaved() || !has_state()) return;
  drop_state();
  copy_ = {};
}

// -- the copies -----------------------------------------------------------------------------------

void entity_actor::copy() {
  next_stamp_ = home().random().next() / 2 + 1;
  record_write made{{key_, next_stamp_}, stamp_, copy_.unsaved_calls, home().read_wall_clock()};
  if (!is_erased_) {
    std::vector<moved_entity> one;
    one.push_back(written());
    made.value.content = write_entities(one);
  }
  if (key_.size() + made.value.content.size() > entities::record_node::bytes_max) {
    warn("was not copied", "its state exceeds 255 MiB");
    next_stamp_ = stamp_;
    end_write(call_status::unknown);
    return refuse_waiting();
  }
  set_busy(activity::copy);
  type_->copy(shard_, std::move(made));
}

void entity_actor::copied(entities::write_result result) {
  using entities::write_status;
  if (busy_with_ != activity::copy || result.stamp != next_stamp_) return;
  resume([&] {
    restored_.reset();
    if (result.status == write_status::stored) return end_write();
    warn("was not copied", "another node has changed it");
    answer_held(result.status == write_status::refused ? call_status::unavailable
                                                       : call_status::unknown);
    drop_state();
    wants_stop_ = false;
    restored_ = std::make_unique<entities::record_value>(std::move(result.current));
  });
}

void entity_actor::restore(entities::record_value value) {
  restored_.reset();
  if (value.stamp == stamp_) return;
  restored_ = std::make_unique<entities::record_value>(std::move(value));
  proceed();
}

// If the state has changes, their write shows whether it is outdated.
void entity_actor::take_restored() {
  const auto value = std::move(restored_);
  if (value == nullptr || is_unsaved() || (value->content.empty() && stamp_ == 0)) return;
  auto read = entities::read_entities(value->content.view());
  read && read->size() == 1 ? set_state(std::move(read->front()), entity_start::restored)
                            : drop_state();
  copy_.unsaved_calls = 0;
  stamp_ = value->stamp;
}

}  // namespace gossamer::detail
