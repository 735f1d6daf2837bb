// Holds the entities of one type on one lane: creates them for their calls, and hands them over
// when their shard moves.
//
//     call ──> [load] ──> handlers of all waiting calls ──> [save or copy] ──> answers ──> idle
//
// An entity's *fence* is the term in which it was loaded, by which the store refuses an earlier
// owner's saves. The built-in store raises it for each further load. The entity keeps its fence
// when it moves: the old node has stopped it before, so the store sees one writer.
//
// Runs on: its lane.
// Limits: `entities_max` in all lanes together. `sharding` bounds the calls that wait.
#pragma once

#include "actors/store/entity_store.hpp"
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

/// Encodes an event and its arguments for `entity_call::request`. An answer has an empty event.
[[nodiscard]] bytes write_request(std::string_view event, const args& arguments);
struct entity_request {
  std::string event;
  args values;
};
[[nodiscard]] std::optional<entity_request> read_request(const bytes& request);

class entity_table {
 public:
  /// The entity type, as its tables on all lanes see it. Runs on: any thread.
  class owner {
   public:
    virtual ~owner() = default;
    [[nodiscard]] virtual const entity_definition& definition() const = 0;
    /// Returns the event's handler, or null.
    [[nodiscard]] virtual std::shared_ptr<const entity_handler> handler(
        std::string_view event) const = 0;
    /// Begins a load or a save. Errors: as `blocking_pool::run`.
    [[nodiscard]] virtual error_code use_store(entity_access request) = 0;
    /// A closing table is done with an entity, which extends the time of the stop.
    virtual void on_entity_closed() = 0;
    // The next three functions reach their namesakes in `sharding`, in the order of the calls.
    virtual void on_executed(const entities::call_ticket& ticket, entities::call_status status,
                             bytes answer) = 0;
    virtual void on_stopped(shards::shard_index shard, std::vector<bytes> parts) = 0;
    virtual void renew(shards::shard_index shard, std::uint64_t term) = 0;
    /// Writes a state to the copies; call it only if `has_copies`. The result goes to `on_copied`.
    virtual void copy(shards::shard_index shard, entities::record_write write) = 0;
    using reply_handler = std::function<void(entities::call_status, const bytes& answer)>;
    /// Calls an entity. Unless an error is returned, `done` runs on the lane of the calling
    /// handler, or else on the first lane.
    [[nodiscard]] virtual error_code call(entities::entity_call outgoing, reply_handler done) = 0;
    [[nodiscard]] virtual bool has_copies() const = 0;
    /// False after this process was suspended, because other nodes may have taken its entities.
    /// Also false for stored timers of a stopping node, whose calls could find no other entity.
    [[nodiscard]] virtual bool may_fire_timers(time_point now) const = 0;

    /// True for a test server without other nodes, for which no time passes while it stops.
    std::atomic<bool> is_time_frozen{false};
    /// True while no other node could keep a copy, so that entities may defer their copies until
    /// `copy_deferred`.
    std::atomic<bool> is_alone{false};
    std::atomic<bool> has_coroutines{false};
    std::atomic<bool> has_start_hook{false};
    std::atomic<std::size_t> entities{0};
    /// The number of entities that a closing table has ended although the store lacks changes of
    /// answered calls.
    std::atomic<std::size_t> unsaved{0};
    /// The answered calls whose changes were given up because another node had run the entity too.
    std::atomic<std::uint64_t> lost_calls{0};
  };

  virtual ~entity_table() = default;
  virtual void execute(const entities::call_ticket& ticket, shards::shard_index shard,
                       entities::entity_call call) = 0;
  /// Returns whether the entity is in memory, or nothing if this node does not serve the shard.
  [[nodiscard]] virtual std::optional<bool> has(shards::shard_index shard,
                                                const std::string& key) const = 0;
  // See `sharding::driver` and `record_node::driver`.
  virtual void on_served(shards::shard_index shard, std::uint64_t term) = 0;
  virtual void on_reassigned(shards::shard_index shard) = 0;
  virtual void restore(shards::shard_index shard, std::vector<entities::record_value> records) = 0;
  virtual void suspend(shards::shard_index shard, bool is_blocked) = 0;
  virtual void on_copied(shards::shard_index shard, entities::write_result result) = 0;
  /// Passes all changes whose copies were deferred to `owner::copy`. Clear `is_alone` before.
  virtual void copy_deferred(shards::shard_index shard) = 0;
  /// Loads these entities for their timers, a few at a time. The keys replace those that the shard
  /// still has from an earlier call.
  virtual void wake(shards::shard_index shard, std::vector<std::string> keys) = 0;
  virtual void stop_shard(shards::shard_index shard) = 0;
  /// Adds entities from another node. Of two entities with one key, only one stays; see
  /// runtime/entities/entity_merge.hpp.
  virtual void import(shards::shard_index shard, const bytes& entities) = 0;
  /// Makes the shard's entities save and forget their states. The type must have a store.
  virtual void reload(shards::shard_index shard) = 0;
  /// Stops all entities, which saves them, and then calls `done`, unless `close` is called again.
  /// From now on an imported entity stops at once.
  virtual void close(std::function<void()> done) = 0;
  /// Ends the entities that are left, without saving.
  virtual void clear() = 0;
};

/// Creates a lane's table. Each entity keeps `type` alive, which must own the table.
/// Runs on: any thread.
[[nodiscard]] std::unique_ptr<entity_table> make_entity_table(
    std::weak_ptr<entity_table::owner> type, std::shared_ptr<lane> home);

}  // namespace gossamer::detail
