#include "runtime/entities/sharding.hpp"

#include "runtime/base/check.hpp"

#include <type_traits>
#include <utility>

namespace gossamer::entities {

sharding::sharding(sharding::driver& owner, const call_limits& limits)
    : driver_(owner), limits_(limits), owners_(*this), calls_(*this, owners_, limits) {}

void sharding::send(const node_id& to, const entity_message& message) {
  if (to == self_) return to_self_.push_back(message);
  driver_.send(to, message);
}

void sharding::import(shard_index shard, bytes entities) {
  driver_.import(shard, std::move(entities));
}

void sharding::finished(std::uint64_t number, call_status status, bytes answer) {
  driver_.finished(number, status, std::move(answer));
}

void sharding::deliver_own(time_point now) {
  while (!to_self_.empty()) {
    auto message = std::move(to_self_.front());
    to_self_.pop_front();
    dispatch(self_, message, now);
  }
}

void sharding::dispatch(const node_id& from, entity_message& message, time_point now) {
  std::visit(
      [&](auto& m) {
        using kind = std::decay_t<decltype(m)>;
        if constexpr (std::is_same_v<kind, entity_call>) {
          run(from, std::move(m));
        } else if constexpr (std::is_same_v<kind, entity_reply>) {
          calls_.on(from, m);
        } else if constexpr (std::is_same_v<kind, shards_served>) {
          for (const auto& one : m.shards) {
            owners_.heard_term(one.term);
            owners_.heard_served(one.shard);
            // Another node serves it too, so a new round must fetch that copy.
            const std::uint64_t own = owners_.term_of(one.shard);
            if (from == self_ && own == one.term) driver_.on_served(one.shard, own);
            if (from != self_ && owners_.owner_of(one.shard) == self_)
              owners_.renew(one.shard, own, now);
          }
          calls_.on(from, m);
        } else {
          if constexpr (std::is_same_v<kind, leave_notice>) {
            if (!m.is_answer) calls_.on_left(from);
          }
          owners_.on(from, m, now);
        }
      },
      message);
}

void sharding::run(const node_id& from, entity_call call) {
  const shard_index shard = shard_of(call.key);
  const bool is_late = !call.callers.empty() && owners_.is_stopping(shard);
  if (is_closed_ || call.term == 0 || (call.term != owners_.term_of(shard) && !is_late)) {
    return send(from, entity_reply{call.number, call_status::wrong_term});
  }
  const call_ticket ticket{from, call.number, call.key.size() + call.request.size(), is_late};
  if (running_ / 2 >= limits_.calls_max ||
      (running_bytes_ + ticket.size_bytes) / 2 > limits_.bytes_max) {
    return send(from, entity_reply{call.number, call_status::overloaded});
  }
  ++running_;
  running_bytes_ += ticket.size_bytes;
  driver_.execute(ticket, shard, std::move(call));
}

void sharding::follow_owners() {
  for (std::size_t i = 0; i < shard_count; ++i) {
    const auto shard = static_cast<shard_index>(i);
    if (owners_.term_of(shard) != 0 && owners_.owner_of(shard) != self_)
      driver_.on_reassigned(shard);
  }
  calls_.reroute();
}

void sharding::set_roster(const cluster::roster& now, time_point time) {
  self_ = now.self;
  owners_.set_roster(now, time);
  follow_owners();
  deliver_own(time);
}

void sharding::lost(const node_id& who, time_point now) {
  calls_.lost(who);
  owners_.lost(who, now);
  deliver_own(now);
}

void sharding::receive(const node_id& from, entity_message message, time_point now) {
  dispatch(from, message, now);
  deliver_own(now);
}

void sharding::call(std::uint64_t number, std::string key, bytes request, time_point now,
                    std::vector<std::string> callers) {
  if (is_closed_) return driver_.finished(number, call_status::unavailable, {});
  calls_.call(number, std::move(key), std::move(request), now, std::move(callers));
  deliver_own(now);
}

void sharding::executed(const call_ticket& ticket, call_status status, bytes answer,
                        time_point now) {
  GOSSAMER_CHECK(running_ != 0 && running_bytes_ >= ticket.size_bytes);
  --running_;
  running_bytes_ -= ticket.size_bytes;
  send(ticket.caller, entity_reply{ticket.number, status, std::move(answer)});
  deliver_own(now);
}

void sharding::stopped(shard_index shard, const std::vector<bytes>& parts, time_point now) {
  owners_.stopped(shard, parts, now);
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
  deliver_own(now);
}

}  // namespace gossamer::entities
