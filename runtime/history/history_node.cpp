#include "runtime/history/history_node.hpp"

#include <algorithm>
#include <functional>
#include <type_traits>
#include <utility>

namespace gossamer::room_history {

history_node::history_node(history_node::driver& owner, const log_limits& limits,
                           std::uint64_t seed)
    : driver_(owner),
      random_(seed),
      limits_{limits.size, limits.age, limits.bytes_max, limits.copies, limits.digest_of_rules()},
      store_(limits, random_),
      copies_(*this, store_, random_, limits.copies),
      server_(copies_, store_, limits, std::bind_front(&history_node::transmit, this)),
      calls_(copies_, std::bind_front(&history_node::transmit, this)) {
  store_.set_sender_clock([this](time_point remote) { return driver_.to_local(sender_, remote); });
}

void history_node::set_time(time_point now, wall_time wall) {
  now_ = now;
  store_.set_time(now, wall);
}

void history_node::transmit(const node_id& to, message what) {
  if (to == copies_.roster().self) return to_self_.push_back(std::move(what));
  driver_.send(to, encode(what));
}

void history_node::send(const node_id& to, const shards::message& what) {
  std::visit([&](const auto& m) { transmit(to, m); }, what);
}

void history_node::on_route(shard_index shard) {
  driver_.interrupted(shard);
  calls_.on_route(shard, now_);
}

void history_node::on_loss(const node_id& who) {
  owed_credit_.erase(who);
  server_.on_loss(who);
  if (copies_.is_provider(who)) transmit(who, limits_);
}

void history_node::receive(const node_id& from, std::string_view encoded) {
  // A node that becomes a provider later is told that its messages were lost.
  if (!copies_.is_provider(from)) return;
  sender_ = from;
  if (auto read = decode(encoded)) dispatch(from, *read);
}

void history_node::dispatch(const node_id& from, message& what) {
  std::visit(
      [&](auto& m) {
        using kind = std::decay_t<decltype(m)>;
        if constexpr (std::is_constructible_v<shards::message, kind>) {
          copies_.receive(from, std::move(m));
        } else if constexpr (std::is_same_v<kind, reply>) {
          calls_.on(from, std::move(m), now_);
        } else if constexpr (std::is_same_v<kind, push>) {
          take_push(from, std::move(m));
        } else if constexpr (std::is_same_v<kind, progress>) {
          std::erase_if(m.shards, [this](const shard_progress& one) {
            return copies_.route_of(one.shard).term != one.term;
          });
          driver_.progressed(m);
        } else if constexpr (std::is_same_v<kind, shared_limits>) {
          if (m != limits_) driver_.differs(m);
        } else if constexpr (std::is_same_v<kind, pushes_skipped>) {
          for (std::size_t i = 0; i < shard_count; ++i) {
            const auto shard = static_cast<shard_index>(i);
            if (copies_.route_of(shard).owner == from) driver_.interrupted(shard);
          }
        } else {
          if constexpr (std::is_same_v<kind, request>) m.added.called_at = time_of_call(from, m);
          server_.on(from, std::move(m));
        }
      },
      what);
}

time_point history_node::time_of_call(const node_id& from, const request& m) const {
  const time_point began(bounded_microseconds(m.began));
  const time_point here = from == copies_.roster().self ? began : driver_.to_local(from, began);
  return here != time_point() ? here : now_ - bounded_microseconds(m.repeated_after);
}

void history_node::take_push(const node_id& from, push news) {
  std::size_t& owed = owed_credit_[from];
  owed += news.cost_bytes();
  if (owed > log_server::pushed_bytes_max / 16) transmit(from, push_credit{std::exchange(owed, 0)});
  if (copies_.route_of(shards::shard_of(news.room)).term == news.term)
    driver_.deliver(std::move(news));
}

void history_node::call(request what, reply_handler done) {
  if (what.op == operation::append)
    (what.added.id == 0 ? what.added.id : what.added.call) = random_.next();
  calls_.call(std::move(what), std::move(done), now_);
}

void history_node::end_watch(unwatch what) {
  const node_id& owner = copies_.route_of(shards::shard_of(what.room)).owner;
  transmit(owner, std::move(what));
}

time_point history_node::tick() {
  constexpr int own_messages_max = 256;
  constexpr seconds progress_interval{5};
  copies_.tick(now_);
  calls_.tick(now_);
  if (now_ >= progress_at_) {
    progress_at_ = now_ + progress_interval;
    server_.tell_progress();
  }
  for (int i = 0; i < own_messages_max && !to_self_.empty(); ++i) {
    dispatch(copies_.roster().self, to_self_.front());
    to_self_.pop_front();
  }
  const bool has_expired = store_.sweep();
  if (server_.sweep() || has_expired || !to_self_.empty()) return now_;
  const bool is_idle = counts().rooms == 0 && copies_.roster().peers.empty();
  return std::min({copies_.wake(), calls_.wake(), is_idle ? time_point::max() : now_ + seconds(1)});
}

}  // namespace gossamer::room_history
