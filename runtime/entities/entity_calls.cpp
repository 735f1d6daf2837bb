#include "runtime/entities/entity_calls.hpp"

#include "runtime/base/check.hpp"

#include <utility>

namespace gossamer::entities {

void entity_calls::call(std::uint64_t number, std::string key, bytes request, time_point now,
                        std::vector<std::string> callers) {
  const std::size_t size = key.size() + request.size();
  if (calls_.size() >= limits_.calls_max || bytes_ + size > limits_.bytes_max) {
    return driver_.finished(number, call_status::overloaded, {});
  }
  const shard_index shard = shard_of(key);
  bytes_ += size;
  open_call& one = calls_[number];
  one = {{number, 0, std::move(key), std::move(request), std::move(callers)},
         shard,
         now + limits_.timeout};
  if (!try_send(one)) routes_[shard].waiting.insert(number);
}

bool entity_calls::try_send(open_call& one) {
  route& to = routes_[one.shard];
  const destination& target = one.is_nested() ? to.last : to.served;
  if (target.term == 0) return false;
  if (!one.is_nested()) {
    if (target.node != owners_.owner_of(one.shard)) return false;
    if (to.earlier.contains(one.what.key)) return false;
  }
  one.used = target;
  one.what.term = target.term;
  to.sent.insert(one.what.number);
  driver_.send(target.node, one.what);
  return true;
}

void entity_calls::send_waiting(shard_index shard) {
  std::erase_if(routes_[shard].waiting,
                [this](std::uint64_t number) { return try_send(calls_.at(number)); });
}

void entity_calls::set_served(route& to, const destination& served) {
  if (std::exchange(to.served, served) == served) return;
  to.earlier.clear();
  for (const std::uint64_t number : to.sent) {
    const open_call& one = calls_.at(number);
    if (!one.is_nested() && one.used != served) ++to.earlier[one.what.key];
  }
}

bool entity_calls::take_back(open_call& one) {
  route& to = routes_[one.shard];
  if (to.sent.erase(one.what.number) == 0) return false;
  if (std::exchange(one.used, {}) == to.served || one.is_nested()) return false;
  if (--to.earlier[one.what.key] != 0) return false;
  to.earlier.erase(one.what.key);
  return to.served.term != 0;
}

void entity_calls::finish(std::uint64_t number, call_status status, bytes answer) {
  GOSSAMER_CHECK(calls_.contains(number) && status != call_status::wrong_term);
  open_call one = std::move(calls_.extract(number).mapped());
  bytes_ -= one.what.key.size() + one.what.request.size();
  (void)take_back(one);
  routes_[one.shard].waiting.erase(number);
  driver_.finished(number, status, std::move(answer));
}

void entity_calls::on(const node_id& from, const shards_served& m) {
  for (const auto& [shard, term] : m.shards) {
    route& to = routes_[shard];
    const bool has_owner = to.served.term != 0 && to.served.node == owners_.owner_of(shard);
    if (has_owner && to.served.node != from && to.served.term > term) continue;
    set_served(to, to.last = {from, term});
    send_waiting(shard);
  }
}

void entity_calls::on(const node_id& from, entity_reply& m) {
  const auto found = calls_.find(m.number);
  if (found == calls_.end()) return;
  open_call& one = found->second;
  const destination used = one.used;
  if (used.term == 0 || used.node != from) return;
  const shard_index shard = one.shard;
  route& to = routes_[shard];
  const bool frees_others = take_back(one);
  if (m.status == call_status::wrong_term) {
    if (to.served == used) set_served(to, {});
    if (to.last == used && one.is_nested()) to.last = {};
    if (!one.is_nested() || !try_send(one)) to.waiting.insert(m.number);
  } else {
    const bool is_cycle = m.status == call_status::cycle && one.is_nested();
    finish(m.number, is_cycle ? m.status : std::min(m.status, call_status::unknown),
           std::move(m.answer));
  }
  if (frees_others) send_waiting(shard);
}

void entity_calls::end_unreachable(const node_id* lost) {
  const auto is_lost = [lost](const destination& at) {
    return lost != nullptr && at.node == *lost;
  };
  for (std::size_t i = 0; i < shard_count; ++i) {
    route& to = routes_[i];
    if (is_lost(to.served)) set_served(to, {});
    if (is_lost(to.last) || !owners_.is_provider(to.last.node)) to.last = {};
    if (to.served.term != 0 && owners_.is_provider(to.served.node)) to.last = to.served;
    for (const std::uint64_t number : std::set(to.sent)) {
      const destination& used = calls_.at(number).used;
      if (is_lost(used) || !owners_.is_provider(used.node)) finish(number, call_status::unknown);
    }
    send_waiting(static_cast<shard_index>(i));
  }
}

void entity_calls::on_left(const node_id& who) {
  for (std::size_t i = 0; i < shard_count; ++i) {
    route& to = routes_[i];
    if (owners_.owner_of(static_cast<shard_index>(i)) == who) continue;
    if (to.served.node == who) set_served(to, {});
    if (to.last.node == who) to.last = {};
  }
}

void entity_calls::reroute() {
  end_unreachable(nullptr);
}

void entity_calls::lost(const node_id& who) {
  end_unreachable(&who);
}

void entity_calls::tick(time_point now) {
  std::set<shard_index> freed;
  while (!calls_.empty() && calls_.begin()->second.until <= now) {
    const auto& [number, one] = *calls_.begin();
    const bool is_sent = one.used.term != 0;
    freed.insert(one.shard);
    finish(std::uint64_t{number}, is_sent ? call_status::unknown : call_status::unavailable);
  }
  for (const shard_index shard : freed) send_waiting(shard);
}

}  // namespace gossamer::entities
