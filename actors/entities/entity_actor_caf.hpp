// The actor of one entity: its state, its calls, and its hooks.
//
// Runs on: its lane; the hooks on the blocking pool.
#pragma once

#include "actors/entities/entity_table.hpp"
#include "runtime/handover/moved_entities.hpp"
#include "runtime/lanes/actors_caf.hpp"
#include "runtime/lanes/log_limiter.hpp"

#include <utility>

namespace gossamer::detail {

using handover::moved_entity;

/// The table of a lane, as its entities see it.
class entity_home {
 public:
  virtual void count_busy(handover::shard_index shard, bool is_busy) = 0;
  /// Hands the shard over if it waits only for that.
  virtual void settle(handover::shard_index shard) = 0;
  virtual void remove(handover::shard_index shard, std::string_view key) = 0;
  [[nodiscard]] virtual bool is_closing() const = 0;
  log_limiter limiter;

 protected:
  ~entity_home() = default;
};

class entity_actor final : public lean_actor, public entity, private timer {
 public:
  entity_actor(caf::actor_config& config, entity_home* table,
               std::shared_ptr<entity_table::owner> type, handover::shard_index shard,
               std::string key)
      : lean_actor(config),
        entity(std::move(key)),
        table_(*table),
        type_(std::move(type)),
        shard_(shard) {}

  [[nodiscard]] const char* name() const override { return "entity"; }
  void call(const handover::call_ticket& ticket, handover::entity_call what);
  /// Takes the state of another node, unless its own one must stay.
  void adopt(moved_entity moved);
  /// Saves what is unsaved, and forgets the state. May destroy this.
  void reload();
  /// Empty if it has no state. Only while it is not busy.
  [[nodiscard]] std::optional<moved_entity> leave();
  void stop_when_idle();
  /// May destroy this.
  void end();
  [[nodiscard]] bool has_state() const { return state_ != nullptr || moved_ != nullptr; }

 private:
  struct waiting_call {
    handover::call_ticket ticket;
    handover::entity_call what;
  };
  struct held_answer {
    handover::call_ticket ticket;
    handover::call_status status;
    bytes answer;
  };
  enum class save_result : std::uint8_t { saved, refused, threw };

  [[nodiscard]] const entity_definition& type() const { return type_->definition(); }
  void proceed();
  void merge(moved_entity moved);
  void forget_state();
  void count_lost(std::uint64_t calls);
  [[nodiscard]] bool is_unsaved() const { return copy_.unsaved_calls != 0; }
  [[nodiscard]] bool make_state();
  [[nodiscard]] bool read_moved();
  void load(std::uint64_t fence);
  [[nodiscard]] held_answer run(const waiting_call& one);
  void save();
  void saved(save_result how, const std::string& error);
  template <class Work>
  [[nodiscard]] bool in_pool(Work work);
  void set_busy(bool is_busy);
  void answer_held(std::optional<handover::call_status> instead = std::nullopt);
  void refuse_waiting();
  void warn(std::string_view what, std::string_view why) const;

  void on_timer(time_point now) override;
  void on_message(caf::mailbox_element& message) override { drop_unknown(message); }
  void on_exit_message(caf::error reason) override;

  entity_home& table_;
  std::shared_ptr<entity_table::owner> type_;  // owns the table; null after the end
  const handover::shard_index shard_;
  std::shared_ptr<void> state_;
  std::unique_ptr<moved_entity> moved_;
  handover::entity_copy copy_;  // without a state, its fence is the one that has failed
  bool must_reload_ = false;
  bool is_busy_ = false;               // a hook runs, or waits for a thread
  std::vector<moved_entity> arrived_;  // while it was busy
  std::vector<waiting_call> waiting_;
  std::vector<held_answer> held_;  // until the state is saved
};

}  // namespace gossamer::detail
