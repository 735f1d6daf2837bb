// Tracks each open call to an entity, so that the calls for a key keep their order when the entity
// moves to another node.
#include "runtime/entities/entity_calls.hpp"

#include "runtime/base/check.hpp"

#include <utility>

namespace gossamer::entities {
namespace {

/// Returns the status of a reply, or `unknown` if this release does not expect it for such a call.
call_status status_for_caller(call_status status, bool is_nested) {
  switch (status) {
    case call_status::done:
    case call_status::wrong_term:
    case call_status::unavailable:
    case call_status::no_majority:
    case call_status::owner_absent:
    case call_status::overloaded:
    case call_status::no_handler:
    case call_status::bad_arguments:
    case call_status::failed:
    case call_status::unknown: return status;
    case call_status::cycle: return is_nested ? status : call_status::unknown;
  }
  return call_status::unknown;
}

}  // namespace

void entity_calls::call(std::uint64_t number, std::string key, bytes request, time_point now,
                        std::vector<std::string> callers) {
  const std::size_t size = key.size() + request.size();
  if (calls_.size() >= limits_.calls_max || bytes_ + size > limits_.bytes_max) {
    return driver_.on_finished(number, call_status::overloaded, {});
  }
  const shard_index shard = shard_of(key);
  bytes_ += size;
  open_call& pending = calls_[number];
  pending = {{number, 0, std::move(key), std::move(request), std::move(callers)},
             shard,
             now + limits_.timeout};
  if (!try_send(pending)) routes_[shard].waiting.insert(number);
}

bool entity_calls::try_send(open_call& pending) {
  route& shard_route = routes_[pending.shard];
  const destination& target = pending.is_nested() ? shard_route.last : shard_route.served;
  if (target.term == 0) return false;
  if (!pending.is_nested()) {
    if (target.node != owners_.owner_of(pending.shard)) return false;
    if (shard_route.earlier.contains(pending.message.key)) return false;
  }
  pending.sent_to = target;
  pending.message.term = target.term;
  shard_route.sent.insert(pending.message.number);
  driver_.send(target.node, pending.message);
  return true;
}

void entity_calls::send_waiting(shard_index shard) {
  std::erase_if(routes_[shard].waiting,
                [this](std::uint64_t number) { return try_send(calls_.at(number)); });
}

// Changes the destination of a route. Calls that were sent elsewhere hold up later calls for their
// keys.
void entity_calls::set_served(route& shard_route, const destination& served) {
  if (std::exchange(shard_route.served, served) == served) return;
  shard_route.earlier.clear();
  for (const std::uint64_t number : shard_route.sent) {
    const open_call& pending = calls_.at(number);
    if (!pending.is_nested() && pending.sent_to != served)
      ++shard_route.earlier[pending.message.key];
  }
}

bool entity_calls::take_back(open_call& pending) {
  route& shard_route = routes_[pending.shard];
  if (shard_route.sent.erase(pending.message.number) == 0) return false;
  if (std::exchange(pending.sent_to, {}) == shard_route.served || pending.is_nested()) return false;
  if (--shard_route.earlier[pending.message.key] != 0) return false;
  shard_route.earlier.erase(pending.message.key);
  return shard_route.served.term != 0;
}

void entity_calls::finish(std::uint64_t number, call_status status, bytes answer) {
  GOSSAMER_CHECK(calls_.contains(number) && status != call_status::wrong_term);
  open_call pending = std::move(calls_.extract(number).mapped());
  bytes_ -= pending.message.key.size() + pending.message.request.size();
  (void)take_back(pending);
  routes_[pending.shard].waiting.erase(number);
  driver_.on_finished(number, status, std::move(answer));
}

void entity_calls::on(const node_id& sender, const shards_served& message) {
  for (const auto& [shard, term] : message.shards) {
    route& shard_route = routes_[shard];
    const bool has_owner =
        shard_route.served.term != 0 && shard_route.served.node == owners_.owner_of(shard);
    if (has_owner && shard_route.served.node != sender && shard_route.served.term > term) continue;
    set_served(shard_route, shard_route.last = {sender, term});
    send_waiting(shard);
  }
}

void entity_calls::on(const node_id& sender, entity_reply& message) {
  const auto entry = calls_.find(message.number);
  if (entry == calls_.end()) return;
  open_call& pending = entry->second;
  const destination sent_to = pending.sent_to;
  if (sent_to.term == 0 || sent_to.node != sender) return;
  const shard_index shard = pending.shard;
  route& shard_route = routes_[shard];
  const bool frees_others = take_back(pending);
  if (message.status == call_status::wrong_term) {
    if (shard_route.served == sent_to) set_served(shard_route, {});
    if (shard_route.last == sent_to && pending.is_nested()) shard_route.last = {};
    if (!pending.is_nested() || !try_send(pending)) shard_route.waiting.insert(message.number);
  } else {
    finish(message.number, status_for_caller(message.status, pending.is_nested()),
           std::move(message.answer));
  }
  if (frees_others) send_waiting(shard);
}

void entity_calls::end_unreachable(const node_id* lost_peer) {
  const auto is_lost = [lost_peer](const destination& target) {
    return lost_peer != nullptr && target.node == *lost_peer;
  };
  for (std::size_t i = 0; i < shard_count; ++i) {
    route& shard_route = routes_[i];
    if (is_lost(shard_route.served)) set_served(shard_route, {});
    if (is_lost(shard_route.last) || !owners_.is_provider(shard_route.last.node))
      shard_route.last = {};
    if (shard_route.served.term != 0 && owners_.is_provider(shard_route.served.node))
      shard_route.last = shard_route.served;
    for (const std::uint64_t number : std::set(shard_route.sent)) {
      const destination& sent_to = calls_.at(number).sent_to;
      if (is_lost(sent_to) || !owners_.is_provider(sent_to.node))
        finish(number, call_status::unknown);
    }
    send_waiting(static_cast<shard_index>(i));
  }
}

void entity_calls::on_left(const node_id& peer_id) {
  for (std::size_t i = 0; i < shard_count; ++i) {
    route& shard_route = routes_[i];
    if (owners_.owner_of(static_cast<shard_index>(i)) == peer_id) continue;
    if (shard_route.served.node == peer_id) set_served(shard_route, {});
    if (shard_route.last.node == peer_id) shard_route.last = {};
  }
}

void entity_calls::reroute() {
  end_unreachable(nullptr);
}

void entity_calls::lost(const node_id& peer_id) {
  end_unreachable(&peer_id);
}

void entity_calls::refuse_unrouted(call_status status) {
  const bool is_outnumbered = owners_.roster().votes.side == quorum::standing::outnumbered;
  for (const route& shard_route : routes_) {
    if (shard_route.last.term != 0 && !is_outnumbered) continue;
    for (const std::uint64_t number : std::set(shard_route.waiting)) finish(number, status);
  }
}

void entity_calls::tick(time_point now) {
  std::set<shard_index> freed_shards;
  while (!calls_.empty() && calls_.begin()->second.until <= now) {
    const auto& [number, pending] = *calls_.begin();
    const bool is_sent = pending.sent_to.term != 0;
    freed_shards.insert(pending.shard);
    finish(std::uint64_t{number}, is_sent ? call_status::unknown : call_status::unavailable);
  }
  for (const shard_index shard : freed_shards) send_waiting(shard);
}

}  // namespace gossamer::entities
