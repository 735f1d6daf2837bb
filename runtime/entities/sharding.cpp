// Dispatches the messages of one entity type. Messages to this node itself are queued and handled
// at the end of each call, so that no part is re-entered.
#include "runtime/entities/sharding.hpp"

#include "runtime/base/check.hpp"

#include <type_traits>
#include <utility>

namespace gossamer::entities {

sharding::sharding(sharding::driver& owner, const call_limits& limits, bool is_durable)
    : driver_(owner), limits_(limits), owners_(*this, is_durable), calls_(*this, owners_, limits) {}

void sharding::send(const node_id& target, const entity_message& message) {
  if (target == self_) return to_self_.push_back(message);
  driver_.send(target, message);
}

void sharding::import(shard_index shard, bytes entities) {
  driver_.import(shard, std::move(entities));
}

void sharding::on_finished(std::uint64_t number, call_status status, bytes answer) {
  driver_.on_finished(number, status, std::move(answer));
}

void sharding::deliver_own(time_point now) {
  while (!to_self_.empty()) {
    auto message = std::move(to_self_.front());
    to_self_.pop_front();
    dispatch(self_, message, now);
  }
}

void sharding::dispatch(const node_id& sender, entity_message& message, time_point now) {
  std::visit(
      [&](auto& content) {
        using kind = std::decay_t<decltype(content)>;
        if constexpr (std::is_same_v<kind, entity_call>) {
          run(sender, std::move(content));
        } else if constexpr (std::is_same_v<kind, entity_reply>) {
          calls_.on(sender, content);
        } else if constexpr (std::is_same_v<kind, shards_served>) {
          for (const auto& served : content.shards) {
            owners_.note_term(served.term);
            owners_.note_served(served.shard);
            // If another node serves a shard that this node owns, a new claim must fetch that copy.
            const std::uint64_t own_term = owners_.term_of(served.shard);
            if (sender == self_ && own_term == served.term)
              driver_.on_served(served.shard, own_term);
            if (sender != self_ && owners_.owner_of(served.shard) == self_)
              owners_.renew(served.shard, own_term, now);
          }
          calls_.on(sender, content);
        } else {
          if constexpr (std::is_same_v<kind, leave_notice>) {
            if (!content.is_answer) calls_.on_left(sender);
          }
          owners_.on(sender, content, now);
        }
      },
      message);
}

void sharding::run(const node_id& sender, entity_call call) {
  const shard_index shard = shard_of(call.key);
  const bool is_late = !call.callers.empty() && owners_.is_stopping(shard);
  if (is_closed_ || call.term == 0 || (call.term != owners_.term_of(shard) && !is_late)) {
    return send(sender, entity_reply{call.number, call_status::wrong_term});
  }
  const call_ticket ticket{sender, call.number, call.key.size() + call.request.size(), is_late};
  if (running_ / 2 >= limits_.calls_max ||
      (running_bytes_ + ticket.size_bytes) / 2 > limits_.bytes_max) {
    return send(sender, entity_reply{call.number, call_status::overloaded});
  }
  ++running_;
  running_bytes_ += ticket.size_bytes;
  driver_.execute(ticket, shard, std::move(call));
}

// Runs after the owners may have changed: announces the shards that will move away, and reroutes
// calls.
void sharding::follow_owners() {
  for (std::size_t i = 0; i < shard_count; ++i) {
    const auto shard = static_cast<shard_index>(i);
    if (owners_.term_of(shard) != 0 && owners_.owner_of(shard) != self_)
      driver_.on_reassigned(shard);
  }
  calls_.reroute();
}

void sharding::set_roster(const cluster::roster& members, time_point now) {
  self_ = members.self;
  if (!members.is_provider && calls_.size() != 0) ask_at_ = std::min(ask_at_, now + ask_interval);
  owners_.set_roster(members, now);
  refuse_at_ = owners_.is_barred() ? now + barred_wait : time_point::max();
  follow_owners();
  deliver_own(now);
}

void sharding::lost(const node_id& peer_id, time_point now) {
  calls_.lost(peer_id);
  owners_.lost(peer_id, now);
  deliver_own(now);
}

void sharding::receive(const node_id& sender, entity_message message, time_point now) {
  dispatch(sender, message, now);
  deliver_own(now);
}

void sharding::call(std::uint64_t number, std::string key, bytes request, time_point now,
                    std::vector<std::string> callers) {
  if (is_closed_ || !owners_.may_have_provider())
    return driver_.on_finished(number, call_status::unavailable, {});
  if (owners_.roster().votes.side == quorum::standing::outnumbered)
    return driver_.on_finished(number, call_status::no_majority, {});
  if (owners_.is_barred()) refuse_at_ = std::min(refuse_at_, now + barred_wait);
  if (!owners_.roster().is_provider) ask_at_ = std::min(ask_at_, now + ask_interval);
  calls_.call(number, std::move(key), std::move(request), now, std::move(callers));
  deliver_own(now);
}

void sharding::on_executed(const call_ticket& ticket, call_status status, bytes answer,
                           time_point now) {
  GOSSAMER_CHECK(running_ != 0 && running_bytes_ >= ticket.size_bytes);
  --running_;
  running_bytes_ -= ticket.size_bytes;
  // Another node may have taken over, and would not have this call.
  if (status == call_status::done && !owners_.roster().votes.may_keep()) {
    status = call_status::unknown;
    answer = {};
  }
  send(ticket.caller, entity_reply{ticket.number, status, std::move(answer)});
  deliver_own(now);
}

void sharding::on_stopped(shard_index shard, const std::vector<bytes>& parts, time_point now) {
  owners_.on_stopped(shard, parts, now);
  deliver_own(now);
}

void sharding::renew(shard_index shard, std::uint64_t term, time_point now) {
  owners_.renew(shard, term, now);
  deliver_own(now);
}

void sharding::leave(time_point now) {
  owners_.leave(now);
  follow_owners();
  deliver_own(now);
}

void sharding::close(time_point now) {
  is_closed_ = true;
  owners_.close(now);
  calls_.tick(time_point::max());
  deliver_own(now);
}

void sharding::tick(time_point now) {
  owners_.tick(now);
  calls_.tick(now);
  if (now >= refuse_at_) {
    calls_.refuse_unrouted(refusal_by(owners_.roster().votes));
    refuse_at_ = calls_.size() == 0 ? time_point::max() : now + barred_wait;
  }
  // A node that has taken a caller for dead tells it nothing by itself.
  if (now >= ask_at_) {
    const bool is_calling = !owners_.roster().is_provider && calls_.size() != 0;
    ask_at_ = is_calling ? now + ask_interval : time_point::max();
    if (is_calling && calls_.has_waiting()) owners_.claim(now);
  }
  deliver_own(now);
}

}  // namespace gossamer::entities
