#include "runtime/history/log_server.hpp"

#include <algorithm>

namespace gossamer::room_history {
namespace {

std::uint64_t bit_of(std::uint8_t lane) {
  return std::uint64_t{1} << (lane % 64U);
}

}  // namespace

void log_server::on(const node_id& from, request m) {
  const shard_index shard = shards::shard_of(m.room);
  if (m.term == 0 || m.term != copies_.term_of(shard)) return;
  if (m.op == operation::fetch) shards_[shard].watchers[from][m.room] |= bit_of(m.lane);
  reply made = m.op <= operation::find    ? append(shard, m)
               : m.op == operation::fetch ? fetch(shard, m)
                                          : read(shard, m);
  complete(shard, made.found.head);
  const bool is_retry = made.status == reply_status::repeated && m.added.call != 0 &&
                        made.found.entries.front().call == m.added.call;
  made.number = m.number;
  made.shard = shard;
  shards_[shard].held.push(copies_.written(shard),
                           {from, std::move(m.room), m.op, std::move(made), is_retry});
  on_confirmed(shard);
}

// A merge may have shown that the shard is older than it was when this log began.
void log_server::complete(shard_index shard, log_head& head) const {
  head.origin = store_.times_of(shard).origin;
  if (head.gap == 0 && store_.has_lost(shard)) head.gap = 1;
}

reply log_server::append(shard_index shard, request& m) {
  if (m.added.digest != 0 || m.repeated_after != 0 || m.op == operation::find) {
    const room_log& log = store_.find(shard, m.room);
    if (const auto offset = log.find(m.added.id)) {
      if (m.op == operation::append && log.at(*offset).digest != m.added.digest)
        return {reply_status::key_reused};
      return {reply_status::repeated, log.slice(*offset - 1, *offset), *offset};
    }
    if (m.op == operation::find) return {reply_status::not_found};
    const wall_time dropped = log.head().dropped;
    if (m.repeated_after != 0 && dropped != 0 &&
        dropped + m.repeated_after + wall_second >= store_.time())
      return {reply_status::outcome_unknown};
  }
  const bool keeps_all = store_.time() - shards_[shard].began < catch_up_time;
  shard_data write;
  write.rooms.push_back({m.room, store_.append(shard, m.room, std::move(m.added), keeps_all)});
  log_slice& news = write.rooms.front().log;
  write.times.newest = news.head.time;
  copies_.write(shard, encode(write, store_.now()));
  const std::uint64_t offset = news.head.end;
  return {reply_status::ok, std::move(news), offset};
}

reply log_server::read(shard_index shard, const request& m) {
  const room_log& log = store_.find(shard, m.room);
  log_head head = log.head();
  complete(shard, head);
  const bool is_known = m.op == operation::read_last || head.has(m.at);
  auto status = is_known ? reply_status::ok : reply_status::unknown_position;
  const std::uint64_t size = limits_.of(m.room).size;
  std::uint64_t after = head.before_last(size);
  std::uint64_t last = head.end;
  if (m.op == operation::read_since) {
    if (is_known && (m.at.offset < after || head.precedes_gap(m.at.offset)))
      status = reply_status::entries_removed;
    if (is_known) after = std::max(after, m.at.offset);
    last = after + std::min(m.count, last - after);
  } else {
    if (m.op == operation::read_before) last = is_known && m.at.offset != 0 ? m.at.offset - 1 : 0;
    const std::uint64_t wanted = std::max(head.base, last - std::min(last, m.count));
    if (m.op == operation::read_before && wanted < std::min(after, last))
      status = reply_status::entries_removed;
    if (is_known && head.spans_gap(last, std::min<std::uint64_t>(m.count, size)))
      status = reply_status::entries_removed;
    after = std::max(after, wanted);
  }
  return {status, log.slice(after, last), last};
}

reply log_server::fetch(shard_index shard, const request& m) {
  const room_log& log = store_.find(shard, m.room);
  const log_head& head = log.head();
  const wall_time lag = m.asked_at - std::min(m.asked_at, store_.time());
  std::uint64_t after = std::clamp(m.at.offset, head.first - 1, head.before_last(m.count));
  // One entry from before that time shows the lane that it has all later ones.
  const auto time_after = [&] { return after == head.end ? head.time : log.at(after + 1).time; };
  while (after >= head.first && time_after() + lag >= m.from_time) --after;
  std::uint64_t last = std::min(after + 1, head.end);
  for (std::size_t size = 0; last < head.end && size < limits_.fetch_bytes;)
    size += log.at(++last).content.size();
  const bool is_provisional = head.end == 0 && head.evicted == 0 &&
                              store_.times_of(shard).began_at > store_.now() - provisional_time;
  return {is_provisional ? reply_status::provisional : reply_status::ok, log.slice(after, last),
          last, lag};
}

void log_server::on_confirmed(shard_index shard) {
  shards_[shard].held.release(copies_.confirmed(shard), [&](held_reply& one) {
    auto& [to, room, op, what, is_retry] = one;
    if (op <= operation::find && !what.found.entries.empty()) {
      store_.set_answered(shard, room, what.found.head.position_at(what.last));
      if (what.status == reply_status::ok) push_entry(shard, room, what.found);
      what.found.entries.front().content = {};
      if (is_retry) what.status = reply_status::ok;
    }
    send_(to, std::move(what));
  });
}

// -- watchers -------------------------------------------------------------------------------------

void log_server::push_entry(shard_index shard, const std::string& room, const log_slice& news) {
  shards_[shard].untold = news.head.time;
  for (const auto& [node, rooms] : shards_[shard].watchers) {
    const auto found = rooms.find(room);
    if (found == rooms.end()) continue;
    push_window& window = windows_[node];
    window.skips = window.skips || window.size_bytes > pushed_bytes_max;
    if (window.skips) continue;
    push made{room, copies_.term_of(shard), found->second, news};
    window.size_bytes += made.cost_bytes();
    send_(node, std::move(made));
  }
}

void log_server::tell_progress() {
  std::map<node_id, progress> all;
  for (std::size_t i = 0; i < shard_count; ++i) {
    const auto shard = static_cast<shard_index>(i);
    const wall_time time = std::exchange(shards_[i].untold, 0);
    for (const auto& [node, rooms] : shards_[i].watchers) {
      if (time != 0 && !rooms.empty() && !windows_[node].skips)
        all[node].shards.push_back({shard, copies_.term_of(shard), time});
    }
  }
  for (auto& [node, made] : all) send_(node, std::move(made));
}

void log_server::on(const node_id& from, const push_credit& m) {
  push_window& window = windows_[from];
  window.size_bytes -= std::min(window.size_bytes, m.size_bytes);
  if (window.size_bytes < pushed_bytes_max / 2 && std::exchange(window.skips, false))
    send_(from, pushes_skipped{});
}

void log_server::on(const node_id& from, const unwatch& m) {
  lanes_by_room& rooms = shards_[shards::shard_of(m.room)].watchers[from];
  if ((rooms[m.room] &= ~bit_of(m.lane)) == 0) rooms.erase(m.room);
}

void log_server::on_term(shard_index shard) {
  for (auto& [node, rooms] : shards_[shard].watchers) ended_.push_back(std::move(rooms));
  shards_[shard] = {{}, {}, store_.time()};
}

void log_server::on_loss(const node_id& who) {
  windows_.erase(who);
  if (copies_.is_provider(who)) return;
  for (shard_state& one : shards_) {
    if (auto gone = one.watchers.extract(who)) ended_.push_back(std::move(gone.mapped()));
  }
}

bool log_server::sweep() {
  if (!ended_.empty()) ended_.pop_back();
  return !ended_.empty();
}

}  // namespace gossamer::room_history
