#include "runtime/history/stored_feeds.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::room_history {

/// A push, or the credit for so many bytes of pushes.
using feed_message = std::variant<stored_push, std::uint64_t>;

template <class Io>
void fields(Io& io, stored_push& m) {
  io(m.room, m.row.id.time, m.row.id.offset, m.row.previous_time, m.row.number, m.row.replaces.time,
     m.row.replaces.offset, m.row.content, m.row.original.time, m.row.original.offset);
}

void stored_feeds::watch(const std::string& room, std::uint8_t lane, time_point now) {
  const auto [at, is_new] = rooms_.try_emplace(room);
  at->second = {at->second.lanes | std::uint64_t{1} << lane};
  // A time that is rounded up gathers the rooms of a storm in few queries.
  if (is_new)
    new_rooms_.emplace_back(now - now.time_since_epoch() % new_room_delay + 2 * new_room_delay,
                            room);
}

void stored_feeds::end_watch(const unwatch& what) {
  if ((rooms_[what.room].lanes &= ~(std::uint64_t{1} << what.lane)) == 0) rooms_.erase(what.room);
}

void stored_feeds::deliver(const stored_push& news) {
  const auto found = rooms_.find(news.room);
  if (found == rooms_.end()) return;
  found->second.told.reset();
  driver_.deliver(found->second.lanes, news);
}

void stored_feeds::publish(const stored_push& news) {
  deliver(news);
  if (peers_.empty()) return;
  bytes encoded;
  for (const node_id& id : driver_.nodes_with(news.room)) {
    const auto peer = peers_.find(id);
    if (peer == peers_.end() || peer->second.sent_bytes > pushed_bytes_max) continue;
    if (encoded.empty()) encoded = wire::write_message(feed_message(news));
    peer->second.sent_bytes += encoded.size();
    driver_.send(id, encoded);
  }
}

void stored_feeds::receive(const node_id& from, std::string_view encoded) {
  const auto peer = peers_.find(from);
  const auto read = wire::read_message<feed_message>(encoded);
  if (peer == peers_.end() || !read) return;
  auto& [sent_bytes, owed_bytes] = peer->second;
  if (const auto* const credit = std::get_if<std::uint64_t>(&*read)) {
    sent_bytes -= std::min(sent_bytes, *credit);
    return;
  }
  deliver(std::get<stored_push>(*read));
  if ((owed_bytes += encoded.size()) > pushed_bytes_max / 16)
    driver_.send(from, wire::write_message(feed_message(std::exchange(owed_bytes, 0))));
}

void stored_feeds::set_roster(const cluster::roster& now) {
  const auto gone_count = std::erase_if(peers_, [&now](const auto& one) {
    return now.find(one.first) == nullptr || !now.find(one.first)->serves();
  });
  if (gone_count != 0) compare_at_ = {};
  std::erase_if(without_store_, [&now](const node_id& id) {
    return !now.has_silent || !std::ranges::binary_search(now.absent, id);
  });
  for (const auto& one : now.peers) {
    if (one.serves()) peers_.try_emplace(one.id);
    if (one.has_original) without_store_.insert(one.id);
  }
}

void stored_feeds::lost(const node_id& who) {
  if (const auto peer = peers_.find(who); peer != peers_.end()) peer->second = {};
  compare_at_ = {};
}

std::vector<storage::log_range> stored_feeds::begin_compare(time_point now) {
  std::vector<storage::log_range> all;
  if (now < wake()) return all;
  if (!next_room_ && now >= compare_at_) {
    next_room_.emplace();
    compare_at_ = now + compare_interval;
  }
  for (; !new_rooms_.empty() && new_rooms_.front().first <= now && all.size() < compared_rooms_max;
       new_rooms_.pop_front())
    all.push_back({std::move(new_rooms_.front().second)});
  if (next_room_) {
    auto next = rooms_.lower_bound(*next_room_);
    for (; next != rooms_.end() && all.size() < compared_rooms_max; ++next)
      all.push_back({next->first});
    next_room_ = next == rooms_.end() ? std::nullopt : std::optional(next->first);
  }
  for (const auto& one : all) comparing_.push_back(one.room);
  return all;
}

void stored_feeds::end_compare(std::span<const storage::log_part> parts) {
  for (std::size_t i = 0; i < parts.size(); ++i) {
    const auto found = rooms_.find(comparing_.at(i));
    const position newest = position_of(parts[i].head.newest);
    if (found != rooms_.end() && std::exchange(found->second.told, newest) != newest)
      driver_.compared(found->second.lanes, found->first, newest);
  }
  comparing_.clear();
}

time_point stored_feeds::wake() const {
  constexpr time_point never = time_point::max();
  if (!comparing_.empty()) return never;
  if (next_room_) return {};
  return std::min(rooms_.empty() ? never : compare_at_,
                  new_rooms_.empty() ? never : new_rooms_.front().first);
}

}  // namespace gossamer::room_history
