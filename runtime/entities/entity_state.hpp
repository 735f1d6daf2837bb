// Which state an entity has, and what replaces it: a state that moves in, the store, or the copies.
//
//     none ── create, set_loaded ──────────────────────> typed ── begin_copy ... end_write
//     any ─── merge, take_restored ──> unread (JSON) ──────^
//
// The driver has the typed value and runs the handlers. While it is busy with a handler or a write,
// a state that arrives waits here.
//
// Pure. The driver may call `unread`, `set_read` and the constant functions from its own.
#pragma once

#include "runtime/entities/moved_entities.hpp"
#include "runtime/entities/record_node.hpp"

#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace gossamer::entities {

class entity_state {
 public:
  class driver {
   public:
    [[nodiscard]] virtual const std::string& key() const = 0;
    [[nodiscard]] virtual bool has_value() const = 0;
    /// Sets the JSON and the attachments.
    virtual void write_value(moved_entity& output) const = 0;
    /// Another state takes the place of the present one, if there is one.
    virtual void drop_value() = 0;
    /// So many answered calls have given way to those of another node.
    virtual void count_lost(std::uint64_t calls) = 0;

   protected:
    ~driver() = default;
  };
  struct backing {
    bool has_copies = false;
    bool has_store = false;
    bool stores_timers = false;
  };

  entity_state(driver& owner, backing kind) : driver_(owner), kind_(kind) {}

  [[nodiscard]] bool exists() const { return unread_ != nullptr || driver_.has_value(); }
  [[nodiscard]] bool is_unsaved() const { return has_changed_ || copy_.unsaved_calls != 0; }
  [[nodiscard]] std::uint64_t unsaved_calls() const { return copy_.unsaved_calls; }
  /// True until the store or the copies know of the erasure.
  [[nodiscard]] bool is_erased() const { return is_erased_; }
  [[nodiscard]] bool has_record() const { return stamp_ != 0; }
  /// Without a state, this is the fence with which a save has failed.
  [[nodiscard]] std::uint64_t fence() const { return copy_.fence; }
  /// A state of another node that has no typed value yet, or null.
  [[nodiscard]] const moved_entity* unread() const { return unread_.get(); }
  [[nodiscard]] moved_entity to_moved_entity() const;

  // The driver has made a typed value.
  void set_read() { unread_.reset(); }
  void create(std::uint64_t term) { copy_ = {term, term}; }
  void set_loaded(std::uint64_t fence, entity_timers stored);

  /// A handler may have changed the value or the timers.
  void note_change(bool is_call);
  /// The driver has replaced its value by an empty one.
  void erase();
  /// The driver has given up its value, and continues with this earlier one.
  void roll_back(moved_entity snapshot) {
    unread_ = std::make_unique<moved_entity>(std::move(snapshot));
  }
  void drop();
  /// Also allows a load with the same fence.
  void forget();

  /// Takes the state of another node, unless the own one must stay. True if it has taken it.
  bool merge(moved_entity moved, bool is_busy);
  /// Merges what has arrived while the driver was busy.
  bool merge_arrived();
  /// What the next owner gets. The driver must not be busy.
  [[nodiscard]] std::optional<moved_entity> for_next_owner() const;

  /// The write that copies the changes, with a new random stamp. Empty if the state is too large.
  [[nodiscard]] std::optional<record_write> begin_copy(std::uint64_t random,
                                                       std::uint64_t wall_microseconds);
  [[nodiscard]] bool is_result_of_copy(const write_result& result) const {
    return result.stamp == next_stamp_;
  }
  /// True if the write is stored, so that `end_write` must follow. Otherwise the state gives way to
  /// the record.
  [[nodiscard]] bool take_result(write_result result);
  /// The state is saved or copied, or the driver cannot wait for that any longer. True if this ends
  /// an erasure.
  bool end_write(bool is_confirmed);
  /// Notes what the copies have. False if the state builds on that already.
  bool restore(record_value value);
  /// Takes that record, unless a write will show whether it is newer. The driver must not be busy.
  /// True if it has taken it.
  bool take_restored();

  entity_timers timers;
  bool wants_load = false;  // The store may have timers.

 private:
  void replace(moved_entity moved);
  void count_lost(std::uint64_t calls);

  driver& driver_;
  const backing kind_;
  bool has_changed_ = false;  // without a call
  bool is_erased_ = false;
  std::unique_ptr<moved_entity> unread_;
  entity_copy copy_;
  std::uint64_t stamp_ = 0;  // of the record on which the state builds
  std::uint64_t next_stamp_ = 0;
  std::vector<moved_entity> arrived_;
  std::unique_ptr<record_value> restored_;
};

}  // namespace gossamer::entities
