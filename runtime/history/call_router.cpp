#include "runtime/history/call_router.hpp"

#include <algorithm>

namespace gossamer::room_history {
namespace {

constexpr milliseconds timeout_check_interval{250};

std::size_t bytes_of(const request& one) {
  constexpr std::size_t overhead = 512;
  return overhead + one.room.size() + one.added.content.size();
}

/// The reply to a read may be large.
std::size_t units_of(const request& one) {
  constexpr std::size_t unit_bytes = 4096;
  return one.op <= operation::find ? 1 + one.added.content.size() / unit_bytes
                                   : call_router::window / 4;
}

}  // namespace

void call_router::call(request what, reply_handler done, time_point now) {
  const shard_index shard = shards::shard_of(what.room);
  shard_calls& calls = shards_[shard];
  if (size_bytes_ > bytes_max && calls.size_bytes > bytes_max / shard_count)
    return done({reply_status::overloaded});
  size_bytes_ += bytes_of(what);
  calls.size_bytes += bytes_of(what);
  if (what.op == operation::append) ++write_count_;
  what.began = static_cast<std::uint64_t>(now.time_since_epoch() / std::chrono::microseconds(1));
  const std::size_t units = units_of(what);
  calls.open.push({std::move(what), std::move(done), now}, units);
  check_at_ = std::min(check_at_, now + timeout_check_interval);
  send_waiting(shard, now);
}

void call_router::send_waiting(shard_index shard, time_point now) {
  const auto& route = copies_.route_of(shard);
  shards_[shard].open.send_waiting(route, [&](auto& next) {
    request& what = next.call.what;
    if (next.attempt_count > 1)
      what.repeated_after =
          1 + static_cast<std::uint64_t>((now - next.call.began) / std::chrono::microseconds(1));
    what.term = route.term;
    what.number = ++last_number_;
    send_(route.owner, what);
  });
}

void call_router::finish(shard_calls& in, open_call& one, reply answer) {
  GOSSAMER_CHECK(in.size_bytes >= bytes_of(one.what));
  size_bytes_ -= bytes_of(one.what);
  in.size_bytes -= bytes_of(one.what);
  if (one.what.op == operation::append) --write_count_;
  std::exchange(one.done, nullptr)(std::move(answer));
}

void call_router::on(const node_id& from, reply m, time_point now) {
  const shard_index shard = m.shard;
  shard_calls& calls = shards_[shard];
  if (copies_.route_of(shard).owner != from) return;
  auto found = calls.open.take([&m](const open_call& one) { return one.what.number == m.number; });
  if (found) finish(calls, found->call, std::move(m));
  send_waiting(shard, now);
}

void call_router::on_route(shard_index shard, time_point now) {
  shards_[shard].open.reroute();
  send_waiting(shard, now);
}

void call_router::tick(time_point now) {
  if (now < check_at_) return;
  for (shard_calls& calls : shards_) {
    calls.open.abandon_while([&](auto& oldest) {
      open_call& one = oldest.call;
      if (one.began + timeout > now) return false;
      const bool may_be_applied = one.what.op == operation::append && one.what.term != 0;
      finish(calls, one,
             {may_be_applied ? reply_status::outcome_unknown : reply_status::unavailable});
      return true;
    });
  }
  check_at_ = size_bytes_ == 0 ? time_point::max() : now + timeout_check_interval;
}

}  // namespace gossamer::room_history
