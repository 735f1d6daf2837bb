#include "runtime/history/reader_table.hpp"

#include <algorithm>
#include <utility>

namespace gossamer::room_history {
namespace {

reader_state placed_at(const log_head& in, std::uint64_t offset) {
  return {.cursor = in.position_at(offset), .began = offset};
}

}  // namespace

void reader_table::move_to(list_of<reader>& list, reader& who) {
  who.unlink();
  list.push_back(who);
}

void reader_table::move_to(list_of<feed>& list, feed& which) {
  which.hook<feed>::unlink();
  list.push_back(which);
}

reader_table::feed* reader_table::find(const std::string& room) {
  auto& feeds = feeds_[shards::shard_of(room)];
  const auto found = feeds.find(room);
  return found == feeds.end() ? nullptr : &found->second;
}

void reader_table::add(reader& who, std::string_view room, wall_time now) {
  auto& [name, in] = *feeds_[shards::shard_of(room)].try_emplace(std::string(room)).first;
  in.room = &name;
  in.kept = limits_.of(room);
  ++in.reader_count;
  who.feed_ = &in;
  if (!who.state.has_start() && !who.state.cursor) {
    who.state = in.is_current() ? placed_at(in.head, in.head.end) : reader_state{.from_time = now};
  }
  restart(who, {});
}

void reader_table::restart(reader& who, const reader_state& from) {
  if (from.has_start()) who.lacks_entries = false;
  if (from.has_start())
    who.state = {from.since, from.last, from.from_time, who.state.cursor, who.state.began};
  who.fetch_ = feed_of(who).fetch_count + 1;
  move_to(ready_, who);
}

void reader_table::note_quiet_time(reader& who) const {
  const feed& in = feed_of(who);
  if (who.state.cursor != in.head.position_at(in.head.end)) return;
  who.state.quiet_until = in.is_current() ? progress_[shards::shard_of(*in.room)] : in.quiet_until;
  // An earlier time could fit the log of another branch, which a merge has given the same entries.
  if (in.head.end != 0 && who.state.quiet_until < in.head.time) who.state.quiet_until = 0;
}

void reader_table::remove(reader& who) {
  note_quiet_time(who);
  who.unlink();
  feed& in = feed_of(who);
  who.feed_ = nullptr;
  if (--in.reader_count == 0) move_to(due_, in);
}

// -- what the owner sends -------------------------------------------------------------------------

// The owner has evicted the log, or had none. Live readers have missed nothing by that.
void reader_table::follow_new_log(feed& in, const log_head& next) {
  if (next.born == in.head.born && next.has(in.head.position_at(in.head.end))) return;
  clear_cache(in);
  in.has_seen_first = false;
  for (reader& one : in.live) note_quiet_time(one);
  if (!in.is_current() || next.end > 1) return ready_.splice(ready_.end(), in.live);
  for (reader& one : in.live) one.state = placed_at(next, 0);
  in.head.end = 0;
}

void reader_table::store(feed& in, const log_slice& news, std::uint64_t last) {
  constexpr std::size_t overhead = 256;
  std::uint64_t offset = last - news.entries.size();
  const bool is_adjacent = news.entries.empty() || offset - in.before_cache() <= in.cache.size();
  if (!is_adjacent || news.head.base != in.head.base) clear_cache(in);
  for (const entry& one : news.entries) {
    ++offset;
    if (!in.cache.empty() && offset <= in.cache.back().at.offset) continue;
    in.cache.push_back({one, news.head.position_at(offset)});
    const std::size_t size = 2 * one.content.size() + overhead;  // with the driver's form of it
    in.cache_bytes += size;
    cache_bytes_ += size;
  }
  in.head = news.head;
}

void reader_table::keep_cache(feed& of, time_point until) {
  of.hook<cached_entry>::unlink();
  of.cached_until = until;
  if (!of.cache.empty()) cached_.push_back(of);
}

void reader_table::clear_cache(feed& of) {
  of.hook<cached_entry>::unlink();
  of.cache = std::vector<cached_entry>();
  cache_bytes_ -= std::exchange(of.cache_bytes, 0);
  if (of.reader_count == 0) move_to(due_, of);
}

void reader_table::pushed(const push& what, time_point now) {
  feed* const in = find(what.room);
  if (in == nullptr) return driver_.unwatch(what.room);
  if (!in->is_current()) return;  // The answer to its fetch comes later, and has the entry.
  const log_head& next = what.news.head;
  follow_new_log(*in, next);
  const std::uint64_t gap = in->head.gap;  // Only the reply to a fetch has it.
  if (next.end != in->head.end + 1 || next.base == next.end) ready_.splice(ready_.end(), in->live);
  if (std::exchange(in->is_provisional, false)) ready_.splice(ready_.end(), in->blocked);
  in->has_seen_first = in->has_seen_first || next.end == 1;
  // The cache may have an earlier part of the log, which a replay needs.
  const bool is_behind =
      in->before_cache() + in->cache.size() != in->head.end && next.base == in->head.base;
  is_behind ? void(in->head = next) : store(*in, what.news, next.end);
  in->head.gap = gap;
  cached_entry uncached{what.news.entries.back(), next.position_at(next.end)};
  receivers_.clear();
  for (reader& one : in->live) receivers_.push_back(&one);
  if (!receivers_.empty())
    driver_.send(what.room, is_behind ? uncached : in->cache.back(), receivers_);
  if (in->hook<cached_entry>::is_linked()) return;
  receivers_.size() < in->reader_count ? keep_cache(*in, now + pause_time) : clear_cache(*in);
}

void reader_table::fetched(const std::string& room, const reply& what, time_point now,
                           wall_time wall) {
  feed& in = *find(room);  // A feed does not end while it fetches.
  in.is_fetching = false;
  if (what.status >= reply_status::overloaded) {
    receivers_.clear();
    for (reader& one : in.blocked) receivers_.push_back(&one);
    for (reader* const one : receivers_) {
      if (!one->is_removed()) driver_.settled(room, *one, what.status);
    }
    return move_to(retrying_, in);
  }
  const auto& [next, entries] = what.found;
  follow_new_log(in, next);
  if (next.end != in.head.end) ready_.splice(ready_.end(), in.live);
  ready_.splice(ready_.begin(), in.blocked);
  store(in, what.found, what.last);
  // The owner decides about the age of entries, so the cache ends when its oldest one may expire.
  const wall_time expiry = in.cache.empty() ? wall : in.cache.front().value.time + in.kept.age;
  const milliseconds left(
      std::min<wall_time>((expiry - std::min(expiry, wall)) / 1000, cache_time.count()));
  keep_cache(in, now + std::max(left, pause_time));
  in.answered = in.fetch_count;
  in.lag = what.lag;
  in.is_provisional = what.status == reply_status::provisional;
  // The readers say again what they still lack.
  in.wanted.reset();
  move_to(due_, in);
}

void reader_table::interrupted(shard_index shard) {
  for (auto& [room, in] : feeds_[shard]) {
    if (in.is_current()) in.quiet_until = progress_[shard];
    // The answer to a fetch that is under way follows the missed pushes too.
    in.current_from = in.fetch_count + (in.is_fetching ? 0 : 1);
    wanted_entries& wanted = want(in);
    if (!in.live.empty()) wanted.after = std::min(wanted.after, in.head.end);
  }
}

void reader_table::progressed(const progress& what) {
  for (const shard_progress& one : what.shards) progress_[one.shard] = one.time;
}

// -- fetching -------------------------------------------------------------------------------------

reader_table::wanted_entries& reader_table::want(feed& of) {
  move_to(due_, of);
  return of.wanted ? *of.wanted : of.wanted.emplace(wanted_entries{});
}

void reader_table::block(reader& who) {
  feed& in = feed_of(who);
  move_to(in.blocked, who);
  auto& [after, count, from_time] = want(in);
  const reader_state& state = who.state;
  if (state.since) after = std::min(after, state.since->offset);
  if (state.cursor && !state.has_start()) after = std::min(after, state.cursor->offset);
  count = std::max(count, std::min<std::uint64_t>(state.last.value_or(0), feed_of(who).kept.size));
  from_time = std::min(from_time, state.from_time.value_or(request::none));
}

void reader_table::fetch_or_end(feed& which, wall_time wall) {
  which.hook<feed>::unlink();
  if (which.is_fetching) return;
  if (which.reader_count == 0) {
    // Otherwise a client that joins and leaves in a loop would cause a fetch each time.
    if (!which.cache.empty()) return;
    driver_.unwatch(*which.room);
    auto& feeds = feeds_[shards::shard_of(*which.room)];
    feeds.erase(feeds.find(*which.room));
  } else if (const auto wanted = std::exchange(which.wanted, std::nullopt)) {
    which.is_fetching = true;
    ++which.fetch_count;
    driver_.fetch({operation::fetch,
                   *which.room,
                   {},
                   {0, wanted->after},
                   wanted->count,
                   wanted->from_time,
                   wall});
  } else if (!which.blocked.empty()) {
    retrying_.push_back(which);
  }
}

// -- one reader -----------------------------------------------------------------------------------

void reader_table::reset(reader& who, std::uint64_t offset, reply_status why) {
  who.state = placed_at(feed_of(who).head, offset);
  driver_.reset(*feed_of(who).room, who, why);
}

// A position that the lane does not know may come from a node that is ahead of it. It may
// also be made up, so the lane asks only for the head.
bool reader_table::is_decided(reader& who, const position& at) {
  if (feed_of(who).head.has(at) || feed_of(who).answered >= who.fetch_) return true;
  move_to(feed_of(who).blocked, who);
  want(feed_of(who));
  return false;
}

bool reader_table::resolve_time(reader& who) {
  const feed& in = feed_of(who);
  const wall_time from = *who.state.from_time - in.lag;
  const auto older = std::ranges::count_if(
      in.cache, [from](const cached_entry& one) { return one.value.time < from; });
  const std::uint64_t start = in.before_cache() + static_cast<std::uint64_t>(older);
  if (in.head.time < from) {
    who.state = placed_at(in.head, in.head.end);
  } else if (in.continues(start) &&
             (older != 0 || (start < in.head.first && in.head.removed < from))) {
    who.state = placed_at(in.head, start);
  } else {
    in.head.removed < from ? block(who) : reset(who, in.head.end, reply_status::entries_removed);
    return false;
  }
  return true;
}

bool reader_table::resolve(reader& who) {
  reader_state& state = who.state;
  const log_head& head = feed_of(who).head;
  if (state.from_time) return resolve_time(who);
  if (state.since && !is_decided(who, *state.since)) return false;
  if (state.cursor && !is_decided(who, *state.cursor)) return false;
  if (state.since && !head.has(*state.since)) {
    reset(who, head.end, reply_status::unknown_position);
    return false;
  }
  const std::uint64_t oldest = head.before_last(feed_of(who).kept.size);
  who.lacks_entries =
      state.last &&
      head.spans_gap(head.end, std::min<std::uint64_t>(*state.last, feed_of(who).kept.size));
  const std::uint64_t start =
      state.since ? state.since->offset : std::max(oldest, head.before_last(*state.last));
  if (state.cursor && head.has(*state.cursor) && start >= state.began &&
      (state.last || start <= state.cursor->offset)) {
    state = {.cursor = state.cursor, .began = state.began};
  } else if (start < oldest || (state.since && head.precedes_gap(start))) {
    reset(who, head.end, reply_status::entries_removed);
    return false;
  } else if (!feed_of(who).continues(start)) {
    block(who);  // Entries may have expired, which changes the start.
    return false;
  } else if (state.cursor && start < state.began && state.cursor->offset > state.began) {
    reset(who, start, reply_status::ok);
    return false;
  } else {
    state = placed_at(head, start);
  }
  return true;
}

bool reader_table::check_cursor(reader& who) {
  feed& in = feed_of(who);
  const log_head& head = in.head;
  const position cursor = *who.state.cursor;
  if (!is_decided(who, cursor)) return false;
  if (!head.has(cursor) && head.evicted != 0 && head.has({who.state.quiet_until, 0})) {
    who.state = placed_at(head, 0);
  } else if (!head.has(cursor) && in.is_provisional) {
    move_to(in.blocked, who);
    move_to(due_, in);
    driver_.settled(*in.room, who, reply_status::ok);
  } else if (!head.has(cursor)) {
    reset(who, in.has_seen_first && head.first == 1 ? 0 : head.end, reply_status::unknown_position);
  } else if (cursor.offset >= head.base && in.continues(cursor.offset)) {
    return true;
  } else if (cursor.offset + 1 < head.first) {
    reset(who, head.base + 1 == head.first ? head.base : head.end, reply_status::entries_removed);
  } else {
    block(who);
  }
  return false;
}

// The reader stays the first of `ready_` until this moves it.
void reader_table::advance(reader& who, time_point now) {
  feed& in = feed_of(who);
  if (in.cached_until < now) clear_cache(in);
  if (!in.is_current()) return block(who);
  if (!driver_.is_writable(who)) return move_to(paused_, who);
  if ((who.state.has_start() && !resolve(who)) || !check_cursor(who)) return;
  who.fetch_ = who.state.quiet_until = 0;
  const std::array<reader*, 1> one{&who};
  for (std::uint64_t offset = who.state.cursor->offset; offset < in.head.end; ++offset) {
    if (!in.continues(offset)) return;
    driver_.send(*in.room, in.cache[offset - in.before_cache()], one);
    if (++steps_ >= steps_max || who.is_removed() || who.state.has_start() ||
        !driver_.is_writable(who))
      return;
  }
  who.state.cursor = in.head.position_at(in.head.end);
  move_to(in.live, who);
  driver_.settled(*in.room, who, reply_status::ok);
}

time_point reader_table::run(time_point now, wall_time wall) {
  constexpr std::size_t steps_per_call = 10;
  if (now >= resume_at_) ready_.splice(ready_.end(), paused_);
  while (now >= retry_at_ && !retrying_.empty()) want(retrying_.front());
  for (steps_ = 0; steps_ < steps_max && !ready_.empty(); steps_ += steps_per_call)
    advance(ready_.front(), now);
  for (steps_ = 0; steps_ < steps_max && !due_.empty(); steps_ += steps_per_call)
    fetch_or_end(due_.front(), wall);
  for (steps_ = 0; steps_ < 4 * steps_max && !cached_.empty(); steps_ += steps_per_call) {
    feed& oldest = cached_.front();
    // One room may be larger than the bound, and its readers must still share it.
    const std::size_t bound = cache_bytes_max * (&oldest == &cached_.back() ? 4 : 1);
    if (oldest.cached_until > now && cache_bytes_ <= bound) break;
    steps_ += oldest.cache.size();
    clear_cache(oldest);
  }
  const auto plan = [now](time_point& at, bool is_needed, duration pause) {
    at = !is_needed ? time_point::max() : at <= now ? now + pause : std::min(at, now + pause);
  };
  plan(resume_at_, !paused_.empty(), pause_time);
  plan(retry_at_, !retrying_.empty(), retry_time);
  if (!ready_.empty() || !due_.empty()) return now;
  return std::min(
      {resume_at_, retry_at_, cached_.empty() ? time_point::max() : cached_.front().cached_until});
}

}  // namespace gossamer::room_history
