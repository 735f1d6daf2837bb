// One run of an entity's handler. It implements the `entity&` that the handler gets, and records
// which entity the handler awaits, so that cycles of calls can be found.
//
// Runs on: the handler's thread, which a coroutine may change. Any thread may use the awaited call.
#pragma once

#include "actors/entities/entity_table.hpp"
#include "runtime/entities/entity_timers.hpp"

#include <memory>
#include <mutex>
#include <string>

namespace gossamer::detail {

class entity_actor;

/// Returns an entity's name for `entity_call::callers`, such as `account("ada")`.
[[nodiscard]] std::string name_of(const entity_table::owner& type, const std::string& key);
/// Reads the answer of a `call_status::cycle`, and shows it as `a -> b -> a`.
[[nodiscard]] std::string cycle_text(const bytes& answer);
/// Calls an entity. If an entity's handler awaits the task, its run records the call meanwhile.
[[nodiscard]] task<result<args>> await_entity(std::shared_ptr<entity_table::owner> type,
                                              std::string key, std::string event, args values);

class entity_run : public entity {
 public:
  struct awaited_call {
    std::shared_ptr<entity_table::owner> type;
    std::string key;
  };

  /// All arguments must outlive the run.
  entity_run(entity_actor& running_actor, const std::string& key,
             const entity_table::owner& shared_type, const lane& home_lane)
      : entity(key), actor(running_actor), type(shared_type), home(home_lane) {}

  [[nodiscard]] bool wants_stop() const { return wants_stop_; }
  [[nodiscard]] bool wants_erase() const { return wants_erase_; }
  /// Returns the call that the handler waits for, or null. Each call has its own object.
  [[nodiscard]] std::shared_ptr<const awaited_call> awaited() const {
    const std::lock_guard lock(mutex_);
    return awaited_;
  }
  void set_awaited(std::shared_ptr<const awaited_call> call) {
    const std::lock_guard lock(mutex_);
    awaited_.swap(call);
    has_awaited_ = true;
  }
  [[nodiscard]] bool has_awaited() const { return has_awaited_; }

  entity_actor& actor;
  const entity_table::owner& type;
  const lane& home;
  entities::entity_timers timers;
  bool has_changed_timers = false;

 private:
  std::atomic<bool> has_awaited_{false};
  mutable std::mutex mutex_;
  std::shared_ptr<const awaited_call> awaited_;
};

}  // namespace gossamer::detail
