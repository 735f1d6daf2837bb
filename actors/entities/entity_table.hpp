// The entities of one type on one lane.
//
//     call ──> [load] ──> handlers of all waiting calls ──> [save or copy] ──> answers ──> idle
//
// An entity keeps the fence that it was loaded with, also when it moves: the old node has stopped
// it before, so the store sees one writer.
//
// Runs on: its lane.
// Limits: `entities_max` in all lanes together. `sharding` bounds the calls that wait.
#pragma once

#include "gossamer/entities.hpp"
#include "runtime/entities/record_node.hpp"
#include "runtime/entities/sharding.hpp"
#include "runtime/lanes/lane.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <string_view>
#include <vector>

namespace gossamer::detail {

/// An event and its arguments as `entity_call::request`, and an answer without an event.
[[nodiscard]] bytes write_request(std::string_view event, const args& arguments);
struct entity_request {
  std::string event;
  args values;
};
[[nodiscard]] std::optional<entity_request> read_request(const bytes& request);

class entity_table {
 public:
  /// What the tables of a type share. Any thread.
  class owner {
   public:
    virtual ~owner() = default;
    [[nodiscard]] virtual const entity_definition& definition() const = 0;
    /// Null if there is none.
    [[nodiscard]] virtual std::shared_ptr<const entity_handler> handler(
        std::string_view event) const = 0;
    [[nodiscard]] virtual error_code run_blocking(std::function<void()> work) = 0;
    // To `sharding`, in order.
    virtual void on_executed(const entities::call_ticket& ticket, entities::call_status status,
                             bytes answer) = 0;
    virtual void on_stopped(shards::shard_index shard, std::vector<bytes> parts) = 0;
    virtual void renew(shards::shard_index shard, std::uint64_t term) = 0;
    /// Only if `has_copies`. The result goes to `copied`.
    virtual void copy(shards::shard_index shard, entities::record_write write) = 0;
    /// Unless this fails, `done` runs on the lane of the calling handler, or else on the first one.
    using reply_handler = std::function<void(entities::call_status, const bytes& answer)>;
    [[nodiscard]] virtual error_code call(entities::entity_call outgoing, reply_handler done) = 0;
    [[nodiscard]] virtual bool has_copies() const = 0;
    /// False after this process has stood still, because other nodes may have taken its entities.
    /// Also false for stored timers of a stopping node, whose calls could find no other entity.
    [[nodiscard]] virtual bool may_fire_timers(time_point now) const = 0;

    /// A test server without other nodes: no time passes while it stops.
    std::atomic<bool> is_time_frozen{false};
    std::atomic<bool> has_coroutines{false};
    std::atomic<bool> has_start_hook{false};
    std::atomic<std::size_t> entities{0};
    /// The entities that a closing table has ended with answered calls that the store lacks.
    std::atomic<std::size_t> unsaved{0};
    /// The answered calls whose changes were given up because another node had run the entity too.
    std::atomic<std::uint64_t> lost_calls{0};
  };

  virtual ~entity_table() = default;
  virtual void execute(const entities::call_ticket& ticket, shards::shard_index shard,
                       entities::entity_call call) = 0;
  // See `sharding::driver` and `record_node::driver`.
  virtual void on_served(shards::shard_index shard, std::uint64_t term) = 0;
  virtual void on_reassigned(shards::shard_index shard) = 0;
  virtual void restore(shards::shard_index shard, std::vector<entities::record_value> records) = 0;
  virtual void suspend(shards::shard_index shard, bool is_blocked) = 0;
  virtual void on_copied(shards::shard_index shard, entities::write_result result) = 0;
  /// Loads these entities for their timers, a few at a time. It replaces the shard's earlier list.
  virtual void wake(shards::shard_index shard, std::vector<std::string> keys) = 0;
  virtual void stop_shard(shards::shard_index shard) = 0;
  /// Of two entities with one key, one stays; see runtime/entities/entity_merge.hpp.
  virtual void import(shards::shard_index shard, const bytes& entities) = 0;
  /// Only for a type with a store. See `shard_ownership::driver`.
  virtual void reload(shards::shard_index shard) = 0;
  /// Stops all entities, which saves them, and then calls `done`, unless `close` is called again.
  /// From now on an imported entity stops at once.
  virtual void close(std::function<void()> done) = 0;
  /// Ends the entities that are left, without saving.
  virtual void clear() = 0;
};

/// Each entity keeps `type`, which must own the table. Any thread.
[[nodiscard]] std::unique_ptr<entity_table> make_entity_table(
    std::weak_ptr<entity_table::owner> type, std::shared_ptr<lane> home);

}  // namespace gossamer::detail
