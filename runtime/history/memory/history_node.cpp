// Dispatches the messages of a history in memory to its parts. Messages to this node itself wait
// for `tick`, so that no part is re-entered.
#include "runtime/history/memory/history_node.hpp"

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
      logs_(limits, random_),
      copies_(*this, logs_, random_, limits.copies),
      server_(copies_, logs_, limits, std::bind_front(&history_node::transmit, this)),
      calls_(copies_, std::bind_front(&history_node::transmit, this)) {
  logs_.set_sender_clock([this](time_point remote) { return driver_.to_local(sender_, remote); });
}

void history_node::set_time(time_point now, wall_time wall) {
  now_ = now;
  logs_.set_time(now, wall);
}

void history_node::transmit(const node_id& target, message outgoing) {
  if (target == copies_.roster().self) return to_self_.push_back(std::move(outgoing));
  driver_.send(target, encode(outgoing));
}

void history_node::send(const node_id& target, const shards::message& outgoing) {
  std::visit([&](const auto& content) { transmit(target, content); }, outgoing);
}

void history_node::on_route(shard_index shard) {
  driver_.on_interrupted(shard);
  calls_.on_route(shard, now_);
}

void history_node::on_loss(const node_id& peer_id) {
  owed_credit_.erase(peer_id);
  server_.on_loss(peer_id);
  if (copies_.is_provider(peer_id)) transmit(peer_id, limits_);
}

void history_node::receive(const node_id& sender, std::string_view encoded) {
  // Messages from a node that is not known to have this service are dropped. Once it is known, that
  // node is told that its messages were lost.
  if (!copies_.is_provider(sender)) return;
  sender_ = sender;
  if (auto decoded = decode(encoded)) dispatch(sender, *decoded);
}

void history_node::dispatch(const node_id& sender, message& incoming) {
  std::visit(
      [&](auto& content) {
        using kind = std::decay_t<decltype(content)>;
        if constexpr (std::is_constructible_v<shards::message, kind>) {
          copies_.receive(sender, std::move(content));
        } else if constexpr (std::is_same_v<kind, reply>) {
          calls_.on(sender, std::move(content), now_);
        } else if constexpr (std::is_same_v<kind, push>) {
          take_push(sender, std::move(content));
        } else if constexpr (std::is_same_v<kind, progress>) {
          std::erase_if(content.shards, [this](const shard_progress& report) {
            return copies_.route_of(report.shard).term != report.term;
          });
          driver_.on_progress_report(content);
        } else if constexpr (std::is_same_v<kind, shared_limits>) {
          shared_limits expected = limits_;
          expected.bytes_max = content.bytes_max;  // It follows the memory of each node.
          if (content != expected) driver_.on_other_limits(content);
        } else if constexpr (std::is_same_v<kind, pushes_skipped>) {
          for (std::size_t i = 0; i < shard_count; ++i) {
            const auto shard = static_cast<shard_index>(i);
            if (copies_.route_of(shard).owner == sender) driver_.on_interrupted(shard);
          }
        } else {
          if constexpr (std::is_same_v<kind, request>)
            content.new_entry.called_at = time_of_call(sender, content);
          server_.on(sender, std::move(content));
        }
      },
      incoming);
}

// Returns when a request was first made, by this node's steady clock.
time_point history_node::time_of_call(const node_id& sender, const request& query) const {
  const time_point began(bounded_microseconds(query.began));
  const time_point local_time =
      sender == copies_.roster().self ? began : driver_.to_local(sender, began);
  return local_time != time_point() ? local_time
                                    : now_ - bounded_microseconds(query.repeated_after);
}

// Confirms received bytes now and then, so that the sender goes on, and drops entries of an earlier
// owner.
void history_node::take_push(const node_id& sender, push incoming) {
  std::size_t& owed = owed_credit_[sender];
  owed += incoming.cost_bytes();
  if (owed > log_server::pushed_bytes_max / 16)
    transmit(sender, push_credit{std::exchange(owed, 0)});
  if (copies_.route_of(shards::shard_of(incoming.room)).term == incoming.term)
    driver_.deliver(std::move(incoming));
}

void history_node::call(request query, reply_handler done) {
  if (query.op == operation::append) {
    if (query.new_entry.id == 0) {
      query.new_entry.id = random_.next();
    } else {
      query.new_entry.call = random_.next();
    }
  }
  calls_.call(std::move(query), std::move(done), now_);
}

void history_node::end_watch(unwatch notice) {
  const node_id& owner = copies_.route_of(shards::shard_of(notice.room)).owner;
  transmit(owner, std::move(notice));
}

time_point history_node::tick() {
  constexpr int own_messages_max = 256;
  constexpr seconds progress_interval{5};
  copies_.tick(now_);
  calls_.tick(now_);
  if (now_ >= progress_at_) {
    progress_at_ = now_ + progress_interval;
    server_.send_progress();
  }
  for (int i = 0; i < own_messages_max && !to_self_.empty(); ++i) {
    dispatch(copies_.roster().self, to_self_.front());
    to_self_.pop_front();
  }
  const bool has_expired = logs_.sweep();
  if (server_.sweep() || has_expired || !to_self_.empty()) return now_;
  const bool is_idle = counts().rooms == 0 && copies_.roster().peers.empty();
  return std::min({copies_.wake(), calls_.wake(), is_idle ? time_point::max() : now_ + seconds(1)});
}

}  // namespace gossamer::room_history
