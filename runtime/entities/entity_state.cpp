// Tracks whether the state of an entity is saved, and chooses between competing states. A *record*
// is the state as the replicas have it, and its *stamp* identifies the write that has made it.
#include "runtime/entities/entity_state.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>

namespace gossamer::entities {

moved_entity entity_state::to_moved_entity() const {
  GOSSAMER_CHECK(exists());
  moved_entity snapshot{
      driver_.key(), copy_, {}, {}, timers, stamp_ == record_write::any_base ? 0 : stamp_};
  if (unread_ != nullptr) {
    snapshot.json = unread_->json;
    snapshot.attachments = unread_->attachments;
  } else {
    driver_.write_value(snapshot);
  }
  // Other nodes, also those without copies, recognise a changed state only by its unsaved calls.
  if (snapshot.copy.unsaved_calls == 0 && (has_changed_ || stamp_ != 0))
    snapshot.copy.unsaved_calls = 1;
  return snapshot;
}

void entity_state::set_loaded(std::uint64_t fence, entity_timers stored) {
  timers = std::move(stored);
  copy_.fence = fence;
  wants_load = false;
}

void entity_state::note_change(bool is_call) {
  if (is_call) {
    ++copy_.unsaved_calls;
  } else {
    has_changed_ = true;
  }
}

void entity_state::erase() {
  unread_.reset();
  timers = {};
  has_changed_ = is_erased_ = true;
}

void entity_state::drop() {
  driver_.drop_value();
  wants_load = kind_.stores_timers && (!timers.empty() || is_unsaved());
  unread_.reset();
  timers = {};
  copy_.unsaved_calls = 0;
  has_changed_ = is_erased_ = false;
}

void entity_state::forget() {
  drop();
  copy_ = {};
}

void entity_state::replace(moved_entity moved) {
  drop();
  wants_load = false;
  copy_ = moved.copy;
  timers = std::exchange(moved.timers, {});
  unread_ = std::make_unique<moved_entity>(std::move(moved));
}

// -- moves ----------------------------------------------------------------------------------------

void entity_state::count_lost(std::uint64_t calls) {
  if (calls != 0) driver_.count_lost(calls);
}

bool entity_state::merge(moved_entity moved, bool is_busy) {
  if (moved.json.empty()) {
    wants_load = !exists() && kind_.stores_timers;
    return false;
  }
  const std::uint64_t stamp = kind_.has_copies ? moved.stamp : 0;
  if (stamp != 0) moved.copy.unsaved_calls = 0;
  // A state that has a record counts as changed against one from a node without copies.
  entity_copy present = copy_;
  if (exists() && stamp_ != 0 && present.unsaved_calls == 0) present.unsaved_calls = 1;
  // If the moved state has a record at the replicas, the present one stays until `restore` decides.
  if (exists() && (stamp != 0 || !replaces(moved.copy, present, kind_.has_store))) {
    copy_.fence = std::max(copy_.fence, moved.copy.fence);
    count_lost(moved.copy.unsaved_calls);
    return false;
  }
  if (is_busy) {
    arrived_.push_back(std::move(moved));
    return false;
  }
  if (exists()) moved.copy.fence = std::max(copy_.fence, moved.copy.fence);
  count_lost(present.unsaved_calls);
  replace(std::move(moved));
  // An unsaved state was changed by a node without copies, so it may overwrite any record.
  stamp_ = kind_.has_copies && is_unsaved() ? record_write::any_base : stamp;
  return true;
}

bool entity_state::merge_arrived() {
  bool is_replaced = false;
  for (moved_entity& arrival : std::exchange(arrived_, {}))
    is_replaced |= merge(std::move(arrival), /*is_busy=*/false);
  return is_replaced;
}

std::optional<moved_entity> entity_state::for_next_owner() const {
  if (exists()) return to_moved_entity();
  // An entity without JSON tells the next owner to load the state from the store.
  if (wants_load) return moved_entity{driver_.key(), {}, {}, {}};
  return std::nullopt;
}

// -- writes ---------------------------------------------------------------------------------------

std::optional<record_write> entity_state::begin_copy(std::uint64_t random,
                                                     std::uint64_t wall_microseconds) {
  GOSSAMER_CHECK(kind_.has_copies && is_unsaved());
  record_write write{
      {driver_.key(), random / 2 + 1}, stamp_, copy_.unsaved_calls, wall_microseconds};
  if (!is_erased_) {
    std::vector<moved_entity> snapshots;
    snapshots.push_back(to_moved_entity());
    write.value.content = write_entities(snapshots);
  }
  const bool fits = write.value.key.size() + write.value.content.size() <= record_node::bytes_max;
  next_stamp_ = fits ? write.value.stamp : stamp_;
  return fits ? std::optional(std::move(write)) : std::nullopt;
}

bool entity_state::take_result(write_result result) {
  GOSSAMER_CHECK(is_result_of_copy(result));
  restored_.reset();
  if (result.status == write_status::stored) return true;
  drop();
  restored_ = std::make_unique<record_value>(std::move(result.current));
  return false;
}

bool entity_state::end_write(bool is_confirmed) {
  if (is_confirmed || stamp_ != record_write::any_base) stamp_ = next_stamp_;
  copy_.unsaved_calls = 0;
  has_changed_ = false;
  if (!is_erased_) return false;
  forget();
  return true;
}

bool entity_state::restore(record_value value) {
  restored_ = value.stamp == stamp_ ? nullptr : std::make_unique<record_value>(std::move(value));
  return restored_ != nullptr;
}

bool entity_state::take_restored() {
  const auto value = std::move(restored_);
  if (value == nullptr || is_unsaved() || (value->content.empty() && stamp_ == 0)) return false;
  auto decoded = read_entities(value->content.view());
  if (decoded && decoded->size() == 1) {
    replace(std::move(decoded->front()));
  } else {
    drop();
  }
  copy_.unsaved_calls = 0;
  stamp_ = value->stamp;
  return true;
}

}  // namespace gossamer::entities
