// Passes writes and their results between the entities of one type and the replication, and reports
// lost calls and missing replicas in logs and metrics.
#include "actors/entities/entity_copies.hpp"

#include "actors/entities/entity_driver.hpp"
#include "runtime/base/check.hpp"
#include "runtime/entities/moved_entities.hpp"

#include <algorithm>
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

void entity_copies::write(shards::shard_index shard, entities::record_write change) {
  if (change.base == entities::record_write::any_base) transfer_stamps_.insert(change.value.stamp);
  core().write(shard, std::move(change));
}

void entity_copies::on_given(const node_id& target, const entities::shard_part& part) {
  const auto* const peer = members_.find(target);
  if (peer == nullptr || peer->state != cluster::service_state::absent) return;
  const auto given = entities::read_entities(part.entities.view());
  GOSSAMER_CHECK(given.has_value());  // This node has encoded them.
  for (const entities::moved_entity& moved : *given) {
    if (moved.stamp == 0) continue;
    // The deletion names its base, so it cannot remove a state that has come back meanwhile.
    const std::uint64_t stamp = service_lane().random().next() / 2 + 1;
    transfer_stamps_.insert(stamp);
    has_given_records_ = true;
    core().write(part.shard,
                 {{moved.key, stamp}, moved.stamp, 0, service_lane().read_wall_clock()});
  }
}

void entity_copies::on_roster(const cluster::roster& members) {
  members_ = type_ == nullptr ? members : type_->adapted(members);
  if (type_ == nullptr || deferring_shard_count_ != 0) return;
  if (type_->is_alone.exchange(false) && type_->entities != 0) return copy_deferred();
  apply_roster();
}

// Each table posts its writes before its report, so all are in the records when the roster applies.
void entity_copies::copy_deferred() {
  const auto self = std::static_pointer_cast<entity_copies>(shared_from_this());
  deferring_shard_count_ = shards::shard_count;
  for (std::size_t i = 0; i < shards::shard_count; ++i) {
    const auto shard = static_cast<shards::shard_index>(i);
    type_->post_to_table(shard, 0, [self, shard](entity_table& table) {
      table.copy_deferred(shard);
      (void)self->service_lane().post([self] {
        if (--self->deferring_shard_count_ == 0 && self->type_ != nullptr) self->apply_roster();
      });
    });
  }
}

void entity_copies::apply_roster() {
  core().set_roster(members_);
  has_roster_changed_ = true;
  // With `needs_quorum`, it is the write that fails if the quorum is missing.
  type_->is_alone = !type_->definition().limits.needs_quorum && members_.votes.is_agreed() &&
                    std::ranges::none_of(members_.peers, &cluster::roster::peer::serves);
}

bool entity_copies::has_left() const {
  return deferring_shard_count_ == 0 && core_.copies().has_left() &&
         !(has_transfers() && members_.any(cluster::service_state::present));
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
  // With an outdated roster, `tick` would restore shards of which a peer may have newer records.
  if (type_ == nullptr || deferring_shard_count_ != 0) return time_point::max();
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
  if (transfer_stamps_.erase(result.stamp) != 0 && !has_transfers()) type_->request_turn();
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
