#include "actors/history/history_driver.hpp"

#include "actors/table/callback_scope.hpp"
#include "actors/table/nsp_core.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::detail {

using room_history::reader_table;

history_driver::history_driver(history_options how, lane_group& lanes,
                               std::shared_ptr<cluster::service_channel> nodes)
    : service_driver("history " + how.nsp, lanes, std::move(nodes)),
      how_(std::move(how)),
      lanes_(&lanes),
      core_(*this, limits_of(how_), kernel_random().next()) {
  set_awaited_count(shards::shard_count);
  lane_readers::source& from = *this;
  const auto replay_rates =
      std::make_shared<rate_table>((how_.replay_bytes_per_second_max + 1023) / 1024);
  for (std::size_t i = 0; i < lanes.size(); ++i)
    parts_.push_back({std::make_shared<lane_readers>(lanes.at(i), from, how_, replay_rates)});
}

history_status history_driver::status() const {
  const std::lock_guard lock(mutex_);
  history_status now = status_;
  for (const auto& one : parts_) now.resets += one.readers->reset_count();
  return now;
}

lane_readers& history_driver::here() const {
  return *parts_[static_cast<std::size_t>(lane::current()->index())].readers;
}

lane_readers* history_driver::readers_of(const socket_core* socket) const {
  return socket != nullptr && socket->nsp.observer == this ? &here() : nullptr;
}

template <class Step>
void history_driver::post(Step step) {
  (void)service_lane().post(
      [self = shared_from_this(), step = std::move(step)]() mutable { step(); });
}

void history_driver::call(room_history::request what, room_history::reply_handler done) {
  std::unique_lock lock(mutex_);
  if (is_closed_) {
    lock.unlock();
    return done({room_history::reply_status::unavailable});
  }
  lane& home = (lane::current_group() == lanes_ ? here() : *parts_.front().readers).home();
  const std::size_t cost = sizeof(what) + what.room.size() + what.added.content.size();
  auto step = [this, self = shared_from_this(), &home, what = std::move(what), done]() mutable {
    core().call(
        std::move(what), [&home, done = std::move(done)](room_history::reply answer) mutable {
          (void)home.post([&home, done = std::move(done), answer = std::move(answer)]() mutable {
            const callback_scope scope(home);
            done(std::move(answer));
          });
        });
  };
  if (service_lane().post(std::move(step), cost, post_kind::data) != post_result::full) return;
  lock.unlock();
  done({room_history::reply_status::overloaded});
}

void history_driver::fetch(room_history::request what) {
  post([this, what = std::move(what)] {
    ++fetch_count_;
    core().call(what, [&part = parts_[what.lane], room = what.room](room_history::reply answer) {
      part.watched.set(answer.shard);
      (void)part.readers->post([room, answer = std::move(answer)](reader_table& table) {
        table.fetched(room, answer, lane::current()->now(), wall_microseconds());
      });
    });
  });
}

void history_driver::end_watch(room_history::unwatch what) {
  post([this, what = std::move(what)] { core().end_watch(what); });
}

void history_driver::close() {
  const std::lock_guard lock(mutex_);
  is_closed_ = true;
  post([this] { core_.end_calls(); });
  end_turns();
  for (const auto& one : parts_) {
    (void)one.readers->home().post(
        [self = shared_from_this(), readers = one.readers] { readers->close(); });
  }
}

// -- the service lane -----------------------------------------------------------------------------

room_history::history_node& history_driver::core() {
  request_turn();
  notice_pause();
  core_.set_time(service_lane().now(), wall_microseconds());
  return core_;
}

time_point history_driver::turn(time_point now) {
  core_.set_time(now, wall_microseconds());
  time_point next = core_.tick();
  follow(core_.copies());
  if (next <= now) request_turn();
  if (!log_losses(now)) next = std::min(next, logged_at_ + seconds(1));
  const std::lock_guard lock(mutex_);
  status_.stored = core_.counts();
  status_.fetches = fetch_count_;
  status_.emptied = core_.copies().emptied_count();
  if (!std::exchange(have_shards_changed_, false)) return next;
  status_.shards = core_.copies().served_count();
  status_.underreplicated = core_.copies().underreplicated_count();
  status_.confined = core_.copies().confined_count();
  return next;
}

bool history_driver::log_losses(time_point now) {
  const logger& log = service_lane().log();
  if (core_.counts().evicted != 0 && !std::exchange(has_logged_eviction_, true))
    log.warn(
        "history: this node drops entries early, because it or a room has reached its bound of "
        "bytes");
  const std::uint64_t lost = core_.counts().lost - logged_lost_;
  const std::uint64_t emptied = core_.copies().emptied_count() - logged_emptied_;
  if (lost == 0 && emptied == 0) return true;
  if (now < logged_at_ + seconds(1)) return false;
  logged_at_ = now;
  logged_lost_ += lost;
  logged_emptied_ += emptied;
  if (lost != 0)
    log.warn(
        "history: discarded {} answered entries of a partition, because their rooms have passed "
        "their limits meanwhile",
        lost);
  if (emptied != 0)
    log.warn("history: {} shards begin empty, because all their holders have failed or are cut off",
             emptied);
  return true;
}

void history_driver::differs(const room_history::shared_limits& other) {
  service_lane().log().warn(
      "history: another node has other options: size={} age={}ms bytes_max={} copies={}",
      other.size, other.age / 1000, other.bytes_max, other.copies);
}

void history_driver::progressed(const room_history::progress& what) {
  for (const auto& one : parts_) {
    (void)one.readers->post([what](reader_table& table) { table.progressed(what); },
                            what.shards.size() * sizeof(what.shards[0]), post_kind::data);
  }
}

void history_driver::on_roster(const cluster::roster& now) {
  core().set_roster(now);
  have_shards_changed_ = true;
  const std::lock_guard lock(mutex_);
  status_.members_without = static_cast<std::size_t>(
      std::ranges::count(now.peers, false, &cluster::roster::peer::serves));
}

void history_driver::on_message(const node_id& from, bytes message) {
  core().receive(from, message.view());
}

void history_driver::on_pause() {
  core().on_pause();
}

void history_driver::on_begin_leave() {
  set_leaving();
  core().leave();
}

std::optional<node::leftover> history_driver::left_over() const {
  const std::size_t count = core_.copies().last_item_count();
  if (count != 0 && core_.copies().roster().others_stay())
    return node::leftover{fmt::format("{} rooms of the history of {}", count, how_.nsp), true};
  if (count != 0)
    service_lane().log().info("history: no other node stays to take its {} rooms", count);
  if (has_left()) return std::nullopt;
  return node::leftover{"copies of the history"};
}

void history_driver::on_lost(const node_id& who) {
  core().lost(who);
}

void history_driver::send(const node_id& to, bytes encoded) {
  service_driver::send(to, std::move(encoded));
}

void history_driver::deliver(room_history::push news) {
  const auto shared = std::make_shared<const room_history::push>(std::move(news));
  for (std::size_t i = 0; i < parts_.size(); ++i) {
    if (((shared->lanes >> i) & 1U) == 0) continue;
    const post_result posted = parts_[i].readers->post(
        [shared](reader_table& table) { table.pushed(*shared, lane::current()->now()); },
        shared->cost_bytes(), post_kind::data);
    if (posted == post_result::full) interrupt(parts_[i], shards::shard_of(shared->room));
  }
}

void history_driver::interrupted(room_history::shard_index shard) {
  have_shards_changed_ = true;
  for (auto& one : parts_) interrupt(one, shard);
}

void history_driver::interrupt(lane_part& part, room_history::shard_index shard) {
  if (!part.watched[shard]) return;
  part.watched.reset(shard);
  (void)part.readers->post([shard](reader_table& table) { table.interrupted(shard); });
}

}  // namespace gossamer::detail
