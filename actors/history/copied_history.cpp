// Runs a room history that is replicated in memory. It passes new entries to each lane that has
// readers, and reports lost entries in logs and metrics.
#include "actors/history/copied_history.hpp"

#include "runtime/history/memory/reader_table.hpp"

#include <fmt/format.h>
#include <utility>

namespace gossamer::detail {

using room_history::reader_table;

copied_history::copied_history(history_options options, lane_group& lanes,
                               std::shared_ptr<cluster::service_channel> nodes)
    : history_driver(std::move(options), /*uses_store=*/false, lanes, std::move(nodes)),
      watched_(lanes.size()),
      core_(*this, limits_of(options_), kernel_random().next()) {
  set_awaited_count(shards::shard_count);
}

void copied_history::begin_call(room_history::request request, room_history::reply_handler done) {
  core().call(std::move(request), std::move(done));
}

void copied_history::begin_fetch(const room_history::request& request) {
  core().call(request,
              [this, index = request.lane, room = request.room](room_history::reply answer) {
                watched_[index].set(answer.shard);
                (void)readers_[index]->post<reader_table>(
                    [room, answer = std::move(answer)](reader_table& table) {
                      table.on_fetched(room, answer, lane::current()->now(), wall_microseconds());
                    });
              });
}

room_history::history_node& copied_history::core() {
  request_turn();
  notice_pause();
  core_.set_time(service_lane().now(), wall_microseconds());
  return core_;
}

time_point copied_history::turn(time_point now) {
  core_.set_time(now, wall_microseconds());
  time_point next = core_.tick();
  follow(core_.copies());
  if (next <= now) request_turn();
  if (!log_losses(now)) next = std::min(next, logged_at_ + seconds(1));
  const std::lock_guard lock(mutex_);
  status_.stored = core_.counts();
  status_.emptied = core_.copies().emptied_count();
  if (!std::exchange(have_shards_changed_, false)) return next;
  status_.shards = core_.copies().served_count();
  status_.underreplicated = core_.copies().underreplicated_count();
  status_.confined = core_.copies().confined_count();
  return next;
}

bool copied_history::log_losses(time_point now) {
  const logger& log = service_lane().log();
  if (core_.counts().evicted != 0 && !std::exchange(has_logged_eviction_, true))
    log.warn(
        "history: this node drops entries early, because it or a room has reached its bound of "
        "bytes");
  const std::uint64_t lost = core_.counts().lost - logged_lost_;
  const std::uint64_t emptied = core_.copies().emptied_count() - logged_emptied_;
  const std::uint64_t unreachable = core_.copies().unreachable_count() - logged_unreachable_;
  if (lost == 0 && emptied == 0 && unreachable == 0) return true;
  if (now < logged_at_ + seconds(1)) return false;
  logged_at_ = now;
  logged_lost_ += lost;
  logged_emptied_ += emptied;
  logged_unreachable_ += unreachable;
  if (lost != 0)
    log.warn(
        "history: discarded {} answered entries of a partition, because their rooms have passed "
        "their limits meanwhile",
        lost);
  if (emptied != 0)
    log.warn("history: {} shards begin empty, because all their holders have failed or are cut off",
             emptied);
  // New nodes may serve before they meet this node, and cannot know that the shards had content.
  if (unreachable != 0)
    log.warn(
        "history: {} shards have no reachable copy, and lose their entries unless a node with a "
        "copy remains",
        unreachable);
  return true;
}

void copied_history::on_other_limits(const room_history::shared_limits& peer_limits) {
  service_lane().log().warn(
      "history: another node has other options: size={} age={}ms bytes_max={} copies={}{}",
      peer_limits.size, peer_limits.age / 1000, peer_limits.bytes_max, peer_limits.copies,
      peer_limits.rules == limits_of(options_).digest_of_rules() ? "" : ", and other rules");
}

void copied_history::on_progress_report(const room_history::progress& message) {
  for (const auto& readers : readers_) {
    (void)readers->post<reader_table>(
        [message](reader_table& table) { table.on_progress_report(message); },
        message.shards.size() * sizeof(message.shards[0]), post_kind::data);
  }
}

void copied_history::on_roster(const cluster::roster& members) {
  core().set_roster(members);
  have_shards_changed_ = true;
  count_members_without(members);
}

void copied_history::on_message(const node_id& sender, bytes message) {
  core().receive(sender, message.view());
}

void copied_history::on_pause() {
  core().on_pause();
}

void copied_history::on_begin_leave() {
  set_leaving();
  core().leave();
}

std::optional<node::leftover> copied_history::left_over() const {
  const std::size_t count = core_.copies().last_item_count();
  if (count != 0) {
    const std::string items = fmt::format("{} rooms of the history of {}", count, options_.nsp);
    if (is_loss(items, core_.copies().roster())) return node::leftover{items, /*is_lost=*/true};
    service_lane().log().info("history: no other node stays to take its {} rooms", count);
  }
  if (has_left()) return std::nullopt;
  return node::leftover{"copies of the history"};
}

void copied_history::on_lost(const node_id& peer_id) {
  core().lost(peer_id);
}

void copied_history::send(const node_id& target, bytes encoded) {
  service_driver::send(target, std::move(encoded));
}

void copied_history::deliver(room_history::push message) {
  const auto shared_push = std::make_shared<const room_history::push>(std::move(message));
  for (std::size_t i = 0; i < readers_.size(); ++i) {
    if (((shared_push->lanes >> i) & 1U) == 0) continue;
    const post_result posted = readers_[i]->post<reader_table>(
        [shared_push](reader_table& table) { table.on_push(*shared_push, lane::current()->now()); },
        shared_push->cost_bytes(), post_kind::data);
    if (posted == post_result::full) interrupt(i, shards::shard_of(shared_push->room));
  }
}

void copied_history::on_interrupted(room_history::shard_index shard) {
  have_shards_changed_ = true;
  for (std::size_t i = 0; i < readers_.size(); ++i) interrupt(i, shard);
}

void copied_history::interrupt(std::size_t lane, room_history::shard_index shard) {
  if (!watched_[lane][shard]) return;
  watched_[lane].reset(shard);
  (void)readers_[lane]->post<reader_table>(
      [shard](reader_table& table) { table.on_interrupted(shard); });
}

}  // namespace gossamer::detail
