#include "runtime/handover/entity_calls.hpp"

#include <utility>

namespace gossamer::handover {

void entity_calls::call(std::uint64_t number, std::string key, bytes request, time_point now) {
  const std::size_t size = key.size() + request.size();
  if (calls_.size() >= limits_.calls_max || bytes_ + size > limits_.bytes_max) {
    return host_.finished(number, call_status::overloaded, {});
  }
  const shard_index shard = shard_of(key);
  bytes_ += size;
  calls_.emplace(number,
                 open_call{std::move(key), std::move(request), shard, now + limits_.timeout});
  routes_[shard].waiting.insert(number);
  send_waiting(shard);
}

// Calls of an earlier term may still come back, and must go first.
void entity_calls::send_waiting(shard_index shard) {
  route& to = routes_[shard];
  if (to.served.term == 0 || to.served.node != owners_.owner_of(shard)) return;
  if (!to.sent.empty() && to.used != to.served) return;
  to.used = to.served;
  for (const std::uint64_t number : to.waiting) {
    const open_call& one = calls_.at(number);
    host_.send(to.used.node, entity_call{number, to.used.term, one.key, one.request});
  }
  to.sent.merge(to.waiting);
}

void entity_calls::finish(std::uint64_t number, call_status status, bytes answer) {
  const open_call one = std::move(calls_.extract(number).mapped());
  bytes_ -= one.key.size() + one.request.size();
  routes_[one.shard].sent.erase(number);
  routes_[one.shard].waiting.erase(number);
  host_.finished(number, status, std::move(answer));
}

void entity_calls::on(const node_id& from, const shards_served& m) {
  for (const auto& [shard, term] : m.shards) {
    destination& served = routes_[shard].served;
    const bool has_owner = served.term != 0 && served.node == owners_.owner_of(shard);
    if (has_owner && served.node != from && served.term > term) continue;
    served = {from, term};
    send_waiting(shard);
  }
}

void entity_calls::on(const node_id& from, entity_reply& m) {
  const auto found = calls_.find(m.number);
  if (found == calls_.end()) return;
  const shard_index shard = found->second.shard;
  route& to = routes_[shard];
  if (to.used.node != from || !to.sent.contains(m.number)) return;
  if (m.status == call_status::wrong_term) {
    to.waiting.insert(to.sent.extract(m.number));
    if (to.served == to.used) to.served = {};
  } else {
    finish(m.number, std::min(m.status, call_status::unknown), std::move(m.answer));
  }
  send_waiting(shard);
}

void entity_calls::reroute() {
  for (std::size_t i = 0; i < shard_count; ++i) {
    route& to = routes_[i];
    while (!to.sent.empty() && !owners_.is_host(to.used.node)) {
      finish(*to.sent.begin(), call_status::unknown);
    }
    send_waiting(static_cast<shard_index>(i));
  }
}

void entity_calls::lost(const node_id& who) {
  for (route& to : routes_) {
    if (to.served.node == who) to.served = {};
    while (!to.sent.empty() && to.used.node == who) finish(*to.sent.begin(), call_status::unknown);
  }
  reroute();
}

void entity_calls::tick(time_point now) {
  std::set<shard_index> freed;
  while (!calls_.empty() && calls_.begin()->second.until <= now) {
    const auto& [number, one] = *calls_.begin();
    const bool is_sent = routes_[one.shard].sent.contains(number);
    freed.insert(one.shard);
    finish(std::uint64_t{number}, is_sent ? call_status::unknown : call_status::unavailable);
  }
  for (const shard_index shard : freed) send_waiting(shard);
}

}  // namespace gossamer::handover
