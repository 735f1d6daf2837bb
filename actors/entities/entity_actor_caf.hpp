// Runs the handlers of one entity, the one actor of a key, one at a time on the entity's state. Its
// three source files run the handlers and timers, keep the state, and find cycles of calls.
//
// An entity is *busy* while it waits for a coroutine handler, for the store, or for its copies on
// other nodes, for a later turn because the lane's entities have used up their time, or for its
// next attempt at a last save. A *nested* call is one that another entity's handler awaits.
//
// A coroutine that takes too long is *abandoned*: it keeps the state that it works on, and the
// entity continues with a snapshot from before the coroutine.
//
// While no other node could keep a copy, an entity writes its record once and then *defers* its
// copies, so that a lone node does not encode the state for each call.
//
// Runs on: its lane; the callbacks that load and save run on the blocking pool. Each public
// function that is not constant may destroy the actor.
#pragma once

#include "actors/entities/entity_run.hpp"
#include "runtime/entities/entity_state.hpp"
#include "runtime/entities/moved_entities.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <list>
#include <utility>

namespace gossamer::detail {

using entities::moved_entity;

class entity_actor;

/// The table of a lane, as its entities see it.
class entity_home {
 public:
  struct shard_status {
    std::uint64_t term = 0;  // 0 while this node does not serve the shard.
    /// The highest fence that the built-in store may have issued to this node. A later load must
    /// not propose less, or the store would take it for that of an earlier owner.
    std::uint64_t issued_fence = 0;
    bool is_restored = false;    // The shard's states have been read from its copies.
    bool is_blocked = false;     // The shard's copies cannot be reached, so calls fail.
    bool is_reassigned = false;  // The shard will move, so only nested calls start.
    bool is_stopping = false;
    /// When the shard began to stop, or the table to close.
    time_point ending_since = time_point::max();
    std::size_t busy_count = 0;
    std::size_t coroutine_count = 0;
  };
  [[nodiscard]] virtual shard_status& status_of(shards::shard_index shard) = 0;
  /// Hands a stopping shard over to its next owner if none of its entities is busy.
  virtual void settle(shards::shard_index shard) = 0;
  virtual void remove(shards::shard_index shard, std::string_view key) = 0;
  [[nodiscard]] virtual bool is_closing() const = 0;
  /// Calls the actor's `take_turn` in a later turn of the lane.
  virtual void await_turn(entity_actor& actor) = 0;
  std::size_t uncalled_hook_count = 0;  // The running loads and saves for which no call waited.
  log_limiter limiter;

 protected:
  ~entity_home() = default;
};

class entity_actor final : public lean_actor,
                           private timer,
                           private entities::entity_state::driver {
 public:
  entity_actor(caf::actor_config& config, entity_home* table,
               std::shared_ptr<entity_table::owner> type, shards::shard_index shard,
               std::string key)
      : lean_actor(config),
        key_(std::move(key)),
        table_(*table),
        type_(std::move(type)),
        shard_(shard),
        state_(*this, {type_->has_copies(), type_->definition().has_store(),
                       type_->definition().stores_timers}) {}

  [[nodiscard]] const char* name() const override { return "entity"; }
  [[nodiscard]] const std::string& key() const override { return key_; }
  void call(const entities::call_ticket& ticket, entities::entity_call incoming);
  /// Answers whether this entity waits, perhaps through others, for the first entity of `path`.
  void probe(const entities::call_ticket& ticket, std::vector<std::string> path);
  /// Runs the calls and timers that may run now, saves or copies their changes, and ends the entity
  /// if it should stop.
  void proceed();
  /// Continues after `entity_home::await_turn`.
  void take_turn();
  /// Takes a state that has moved in from another node, unless the present state must stay.
  void adopt(moved_entity moved);
  /// Takes the state from the copies, unless the entity already has it or is writing a newer one.
  void restore(entities::record_value value);
  void on_copied(entities::write_result result);
  /// Begins to copy the changes that it has deferred.
  void copy_deferred();
  /// Fails the entity's calls, because the copies of its shard cannot be reached.
  void block();
  /// Saves unsaved changes and forgets the state, so that the next use loads it from the store.
  void reload();
  /// Loads the state, if the entity has none, so that its stored timers can fire.
  void wake();
  /// Ends the entity, and returns the state for its next owner, if any. The entity must not be
  /// busy.
  [[nodiscard]] std::optional<moved_entity> leave();
  void stop_when_idle();
  /// Ends the entity at once, without saving.
  void end();

 private:
  static constexpr duration retry_pause = seconds(1);
  static constexpr duration default_idle_time = std::chrono::minutes(2);

  struct waiting_call {
    entities::call_ticket ticket;
    entities::entity_call call;
    time_point until;  // The caller has given up by this time.
  };
  struct held_answer {
    entities::call_ticket ticket;
    entities::call_status status;
    bytes answer;
  };
  enum class run_cause : std::uint8_t { start, timer, call };
  struct handler_run : entity_run {
    using entity_run::entity_run;
    run_cause cause = run_cause::call;
    entities::call_ticket ticket;
    entity_request request;
    std::shared_ptr<const entity_handler> handler;
    // A coroutine may outlive the entity, so its run keeps the following objects alive.
    std::shared_ptr<void> state;
    std::shared_ptr<entity_table::owner> kept_type;
    caf::strong_actor_ptr kept_actor;
    std::optional<moved_entity> snapshot;
  };
  enum class activity : std::uint8_t { none, store, pause, copy, coroutine, turn };

  [[nodiscard]] const entity_definition& type() const { return type_->definition(); }
  [[nodiscard]] entity_home::shard_status& shard() const { return table_.status_of(shard_); }
  [[nodiscard]] bool is_busy() const { return busy_with_ != activity::none; }
  /// True if the shard is served here, and its copies have been read.
  [[nodiscard]] bool is_ready() const {
    return shard().term != 0 && (shard().is_restored || !type_->has_copies());
  }
  /// True if timers and the start hook may run without a call.
  [[nodiscard]] bool may_act() const {
    return is_ready() && !shard().is_reassigned && !wants_stop_ && !table_.is_closing();
  }
  void set_busy(activity next_activity);
  /// Ends the busy period, calls `step`, and continues with waiting work. It may destroy the actor.
  template <class Step>
  void resume(const Step& step) {
    const auto pinned_type = type_;
    const caf::strong_actor_ptr pinned_self(ctrl());
    set_busy(activity::none);
    step();
    if (state_.merge_arrived()) on_moved_in();
    proceed();
    table_.settle(shard_);
  }
  void warn(std::string_view problem, std::string_view reason) const;

  // These functions run handlers and timers.
  [[nodiscard]] bool run_batch();
  [[nodiscard]] bool run_next(std::uint64_t wall);
  [[nodiscard]] bool run(run_cause cause, const bytes& request, const entities::call_ticket& ticket,
                         std::uint64_t wall);
  void start_coroutine(const std::shared_ptr<handler_run>& new_run);
  void finish(handler_run& ended_run, const std::optional<args>& answer,
              const std::exception_ptr& exception);
  void abandon();
  void run_stop_hook(entity_stop reason);
  void return_calls();
  [[nodiscard]] duration time_to_move() const;
  void arm_timer();
  void answer_held(std::optional<entities::call_status> forced_status = std::nullopt);
  void refuse_waiting();

  // These functions load, save and copy the state.
  [[nodiscard]] bool make_state();
  [[nodiscard]] bool read_moved();
  [[nodiscard]] bool has_value() const override { return value_ != nullptr; }
  void write_value(moved_entity& output) const override;
  void drop_value() override;
  void count_lost(std::uint64_t calls) override;
  void erase_state(entity_stop reason);
  void on_moved_in();
  void forget_state();
  [[nodiscard]] bool copies_changes() const {
    return type_->has_copies() && (!defers_copies_ || shard().is_stopping);
  }
  [[nodiscard]] bool holds_answers() const;
  void persist();
  void load(std::uint64_t fence);
  void on_loaded(const entity_access& outcome);
  void save();
  void on_saved(const entity_access& outcome);
  void copy();
  void end_write(std::optional<entities::call_status> forced_status = std::nullopt);
  [[nodiscard]] bool use_store(entity_access request);

  // These functions find entities that wait for each other.
  void look_for_cycle();
  using cycle_handler = std::function<void(const bytes& cycle)>;
  void follow_wait(std::vector<std::string> path, const cycle_handler& done);

  void on_timer(time_point now) override;
  void on_message(caf::mailbox_element& message) override { drop_unknown(message); }
  void on_exit_message(caf::error reason) override;

  const std::string key_;
  entity_home& table_;
  std::shared_ptr<entity_table::owner> type_;  // The type, which owns the table. Null after `end`.
  const shards::shard_index shard_;
  activity busy_with_ = activity::none;
  entity_start start_cause_ = entity_start::created;
  bool is_started_ = false;
  bool wants_stop_ = false;
  bool must_reload_ = false;
  bool defers_copies_ = false;
  bool has_timer_run_last_ = false;
  bool runs_uncalled_hook_ = false;
  bool awaits_idleness_ = false;
  time_point busy_since_;
  /// How many calls are left of those that were waiting when the batch began. A batch shares one
  /// save or copy, even if it takes several turns.
  std::size_t batch_rest_ = 0;
  /// Timers, loads and the start hook do not run without a call before this time.
  time_point retry_at_;
  /// When to save the changes of answered calls, if timers keep the entity from stopping.
  time_point save_at_ = time_point::max();
  std::shared_ptr<void> value_;
  entities::entity_state state_;
  std::shared_ptr<handler_run> coroutine_;
  std::list<waiting_call> waiting_;
  std::vector<held_answer> held_answers_;  // These answers wait until the state is saved or copied.
};

}  // namespace gossamer::detail
