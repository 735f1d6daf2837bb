// Keeps the states of one entity type on several nodes, so that they survive a crash. It connects
// the pure `record_node` to the cluster and to the type's tables of entities.
//
// A *lone* node has no peer with this service, and its entities defer their copies. The
// `record_node` learns of a changed roster only when those are written, so a new node gets them
// before it is ready.
//
// Nodes without copies may host the same type, as in a roll that changes `copies`. A *transfer* is
// the write that follows an entity's move from such a node, or the deletion of its record when it
// moves to one.
//
// Runs on: the service lane, except where marked.
#pragma once

#include "runtime/entities/entity_codec.hpp"
#include "runtime/entities/record_node.hpp"
#include "runtime/lanes/log_limiter.hpp"
#include "runtime/node/service_driver.hpp"

#include <atomic>
#include <memory>
#include <string>
#include <unordered_set>
#include <vector>

namespace gossamer::detail {

class entity_driver;

class entity_copies final : public node::service_driver, private entities::record_node::driver {
 public:
  /// `type` must live until `close`. Runs on: any thread.
  entity_copies(entity_driver& type, lane_group& lanes,
                std::shared_ptr<cluster::service_channel> nodes);

  /// Returns the `record_node`, and requests a call of `turn` in which its `tick` follows up on the
  /// caller.
  [[nodiscard]] entities::record_node& core();
  void write(shards::shard_index shard, entities::record_write change);
  /// Deletes the records of entities that move to `target`, if that node keeps no copies. Such a
  /// record would bring back an entity that is erased there.
  void on_given(const node_id& target, const entities::shard_part& part);
  /// True once `on_given` has deleted a record.
  [[nodiscard]] bool has_given_records() const { return has_given_records_; }
  /// True while the replicas have not confirmed a transfer.
  [[nodiscard]] bool has_transfers() const { return !transfer_stamps_.empty(); }
  void on_begin_leave() override;
  [[nodiscard]] bool has_left() const override;
  [[nodiscard]] std::size_t last_item_count() const { return core_.copies().last_item_count(); }
  void close() override;
  // Any thread may read these counts of shards, which `shard_replication` describes.
  std::atomic<std::size_t> underreplicated_count{0};
  std::atomic<std::size_t> confined_count{0};
  std::atomic<std::uint64_t> emptied_count{0};

 private:
  [[nodiscard]] time_point turn(time_point now) override;
  void on_roster(const cluster::roster& members) override;
  void copy_deferred();
  void apply_roster();
  void on_message(const node_id& sender, bytes message) override {
    core().receive(sender, message.view());
  }
  void on_lost(const node_id& peer_id) override { core().lost(peer_id); }
  void on_pause() override { core().on_pause(); }
  void on_progress() override { core().on_progress(); }
  [[nodiscard]] bool is_relayed() const override { return true; }
  [[nodiscard]] bool follows_votes() const override { return true; }
  void suspend(shards::shard_index shard, bool is_blocked) override;
  void send(const node_id& target, bytes encoded) override;
  void on_written(shards::shard_index shard, entities::write_result result) override;
  void restore(shards::shard_index shard, std::vector<entities::record_value> records) override;

  entity_driver* type_;  // Null after `close`.
  entities::record_node core_;
  cluster::roster members_;                // The latest roster, which `core_` may not have yet.
  std::size_t deferring_shard_count_ = 0;  // The shards that have not ended `copy_deferred`.
  std::unordered_set<std::uint64_t> transfer_stamps_;  // At most one for each moved entity.
  log_limiter limiter_;
  time_point emptied_logged_at_ = time_point::min();
  std::uint64_t logged_unreachable_count_ = 0;
  bool is_leaving_ = false;
  bool has_roster_changed_ = false;
  bool has_given_records_ = false;
};

}  // namespace gossamer::detail
