// Passes the results of replication on to the entities of one type, and reports lost calls and
// missing replicas in logs and metrics.
#include "actors/entities/entity_copies.hpp"

#include "actors/entities/entity_driver.hpp"
#include "runtime/base/check.hpp"

#include <utility>

namespace gossamer::detail {

entity_copies::entity_copies(entity_driver& type, lane_group& lanes,
                             std::shared_ptr<cluster::service_channel> nodes)
    : service_driver("copies " + type.definition().name, lanes, std::move(nodes)),
      type_(&type),
      core_(*this, type.definition().limits.copies, kernel_random().next(),
            type.definition().limits.needs_quorum) {}

entities::record_node& entity_copies::core() {
  request_turn();
  return core_;
}

void entity_copies::on_begin_leave() {
  is_leaving_ = true;
  set_leaving();
  core().leave();
}

void entity_copies::close() {
  type_ = nullptr;
  end_turns();
}

time_point entity_copies::turn(time_point now) {
  if (type_ == nullptr) return time_point::max();
  const time_point next = core_.tick(now);
  if (next <= now) request_turn();
  const std::string& name = type_->definition().name;
  for (const auto& [key, calls] : core_.take_losses()) {
    type_->lost_calls += calls;
    if (!limiter_.allows("lost", now)) continue;
    service_lane().log().warn(
        "entity {} has lost calls: key={} reason=it ran on two nodes, and the copy that gives way "
        "had {}",
        name, key, calls);
  }
  const std::uint64_t emptied = core_.copies().emptied_count();
  // One failure may empty shards in several turns, but a later failure needs a line of its own.
  if (emptied_count.exchange(emptied) != emptied && !is_leaving_ &&
      now >= emptied_logged_at_ + seconds(1)) {
    emptied_logged_at_ = now;
    service_lane().log().warn(
        "entities {}: shards begin empty, because all their holders have failed or are cut off",
        name);
  }
  // New nodes may serve before they meet this node, and cannot know that the shards had content.
  const std::uint64_t unreachable = core_.copies().unreachable_count() - logged_unreachable_count_;
  logged_unreachable_count_ += unreachable;
  if (unreachable != 0 && !is_leaving_)
    service_lane().log().warn(
        "entities {}: {} shards have no reachable copy, and lose their entities unless a node with "
        "a copy remains",
        name, unreachable);
  const std::uint64_t progress = type_->progress_count();
  type_->follow(core_.copies());
  underreplicated_count = core_.copies().underreplicated_count();
  if (std::exchange(has_roster_changed_, false) || progress != type_->progress_count())
    confined_count = core_.copies().confined_count();
  if (is_leaving_) type_->request_turn();
  return next;
}

void entity_copies::send(const node_id& target, bytes encoded) {
  service_driver::send(target, std::move(encoded));
}

void entity_copies::on_written(shards::shard_index shard, entities::write_result result) {
  if (type_ == nullptr) return;
  type_->post_to_table(shard, 0, [shard, result = std::move(result)](entity_table& table) mutable {
    table.on_copied(shard, std::move(result));
  });
}

void entity_copies::restore(shards::shard_index shard,
                            std::vector<entities::record_value> records) {
  GOSSAMER_CHECK(type_ != nullptr);  // Only `turn` restores shards, and not after `close`.
  type_->post_to_table(shard, 0,
                       [shard, records = std::move(records)](entity_table& table) mutable {
                         table.restore(shard, std::move(records));
                       });
}

void entity_copies::suspend(shards::shard_index shard, bool is_blocked) {
  if (type_ == nullptr) return;
  type_->post_to_table(
      shard, 0, [shard, is_blocked](entity_table& table) { table.suspend(shard, is_blocked); });
}

}  // namespace gossamer::detail
