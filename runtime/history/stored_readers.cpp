#include "runtime/history/stored_readers.hpp"

#include <algorithm>
#include <array>

namespace gossamer::room_history {
namespace {

constexpr std::size_t steps_per_reader = 10;

reader_set::cached_entry cached_form(const storage::log_row& row) {
  return {
      entry_of(row), position_of(row.id), {}, position_of(row.replaces), position_of(row.original)};
}

/// It includes the driver's form of the entry.
std::size_t cost_of_recent(const reader_set::cached_entry& one) {
  constexpr std::size_t overhead = 256;
  return 2 * one.value.content.size() + overhead;
}

}  // namespace

void stored_readers::move_to(list_of<reader>& list, reader& who) {
  who.unlink();
  list.push_back(who);
}

void stored_readers::add(reader& who, std::string_view room, wall_time now) {
  auto& [name, in] = *feeds_.try_emplace(std::string(room)).first;
  in.room = &name;
  ++in.reader_count;
  who.feed_ = &in;
  if (!who.state.has_start() && !who.state.cursor) who.state.from_time = now;
  restart(who, {});
}

void stored_readers::restart(reader& who, const reader_state& from) {
  if (from.has_start())
    who.state = {from.since, from.last, from.from_time, who.state.cursor, who.state.began};
  who.fetch_ = 0;
  move_to(ready_, who);
}

void stored_readers::remove(reader& who) {
  feed& in = feed_of(who);
  who.unlink();
  who.feed_ = nullptr;
  if (--in.reader_count == 0) plan_check(in, now_);
}

// -- live readers ---------------------------------------------------------------------------------

void stored_readers::pushed(const stored_push& what, time_point now) {
  const auto found = feeds_.find(what.room);
  if (found == feeds_.end()) return;
  feed& in = found->second;
  in.newest = std::max(in.newest, what.row.id.time);
  recent_entry news{position_of(what.row.previous()), cached_form(what.row)};
  std::vector<reader*> receivers;
  std::size_t served_count = 0;
  for (recent_entry* next = &news; !next->entry.value.content.empty();) {
    receivers.clear();
    for (reader& one : in.live) {
      if (one.state.cursor == next->previous) receivers.push_back(&one);
    }
    if (receivers.empty()) break;
    if (next == &news) served_count = receivers.size();
    driver_.send(what.room, next->entry, receivers);
    const auto following = in.recent.find(next->entry.at.offset + 1);
    if (following == in.recent.end()) break;
    next = &following->second;
  }
  if (served_count == in.reader_count) return;
  plan_check(in, now);
  if (!what.row.content.empty() && recent_bytes_ < recent_bytes_max &&
      in.recent.try_emplace(what.row.id.offset, news).second)
    recent_bytes_ += cost_of_recent(news.entry);
}

// A reader that is ahead has had a push since the query, or an entry that the store has lost.
void stored_readers::compared(const std::string& room, const position& newest, time_point now) {
  const auto found = feeds_.find(room);
  if (found == feeds_.end()) return;
  feed& in = found->second;
  in.newest = std::max(in.newest, newest.epoch);
  in.live.remove_and_dispose_if(
      [&newest](const reader& one) { return one.state.cursor->epoch > newest.epoch; },
      [this](reader* one) { ready_.push_back(*one); });
  plan_check(in, now);
}

void stored_readers::plan_check(feed& in, time_point now) {
  if (in.is_linked()) return;
  in.expected = in.newest;
  in.check_at = now + hole_time;
  checked_.push_back(in);
}

// A fetch that is sent from now on gets all entries that have been pushed so far. Those that are
// under way may need the pushes, but a room with a constant stream of them must not keep all.
void stored_readers::check(feed& in, time_point now) {
  in.unlink();
  in.live.remove_and_dispose_if(
      [&in](const reader& one) { return one.state.cursor->epoch < in.expected; },
      [this](reader* one) { ready_.push_back(*one); });
  const bool ends = in.reader_count + in.fetch_count == 0;
  std::erase_if(in.recent, [&](const auto& one) {
    const wall_time time = one.second.entry.at.epoch;
    const bool goes =
        ends || time > in.newest || time + (in.fetch_count == 0 ? 0 : wall_second) <= in.expected;
    if (goes) recent_bytes_ -= cost_of_recent(one.second.entry);
    return goes;
  });
  if (ends) {
    driver_.unwatch(*in.room);
    feeds_.erase(feeds_.find(*in.room));
  } else if (in.newest != in.expected) {
    plan_check(in, now);
  }
}

// -- fetches --------------------------------------------------------------------------------------

stored_readers::fetch_key stored_readers::key_of(const feed& in, const request& what) {
  return {&in, what.op, what.at.epoch, what.at.offset, what.count, what.from_time};
}

void stored_readers::fetch_for(reader& who) {
  if (!driver_.is_writable(who)) return move_to(paused_, who);
  feed& in = feed_of(who);
  const reader_state& state = who.state;
  request what{.op = operation::fetch,
               .room = *in.room,
               .at = state.since.value_or(position()),
               .count = state.last.value_or(0),
               .from_time = state.from_time.value_or(0)};
  if (!state.has_start()) {
    what.op = who.fetch_ == 0 ? operation::resume : operation::catch_up;
    what.at = *state.cursor;
  }
  open_fetch*& shared = unsent_[key_of(in, what)];
  if (shared == nullptr) {
    what.number = ++last_number_;
    shared = &fetches_[last_number_];
    shared->of = &in;
    shared->what = std::move(what);
    ++in.fetch_count;
  }
  move_to(shared->readers, who);
}

// A fetch that waits for its turn gathers further readers, and ends if they have all gone.
void stored_readers::send_fetches() {
  for (auto next = fetches_.upper_bound(last_sent_); next != fetches_.end();) {
    auto& [number, one] = *next++;
    if (!one.readers.empty() && fetches_.size() - unsent_.size() >= fetches_max) return;
    last_sent_ = number;
    unsent_.erase(key_of(*one.of, one.what));
    one.newest = one.of->newest;
    one.readers.empty() ? answered_.push_back(number) : driver_.fetch(one.what);
  }
}

void stored_readers::fetched(std::uint64_t number, reply what) {
  answered_.push_back(number);
  open_fetch& one = fetches_.at(number);
  one.answer = std::move(what);
  const auto& page = one.answer.page;
  if (page == nullptr) {
    // The readers that wait for their turn must not wait for one timeout after the other.
    for (const auto& [key, other] : unsent_) one.readers.splice(one.readers.end(), other->readers);
    return;
  }
  // The store may have lost what was known before the query.
  feed& in = *one.of;
  in.newest =
      in.newest == one.newest ? page->newest.epoch : std::max(in.newest, page->newest.epoch);
  in.expected = std::min(in.expected, in.newest);
  auto& shared = shared_entries_[page.get()];
  one.entries = shared.lock();
  if (one.entries != nullptr) return;
  shared = one.entries = std::make_shared<std::vector<cached_entry>>();
  for (const auto& row : page->rows) one.entries->push_back(cached_form(row));
}

bool stored_readers::place(reader& who, const reply& answer) {
  const reader_state before = who.state;
  const position start = answer.page->start;
  const bool is_ok = answer.status == reply_status::ok;
  if (is_ok && !before.has_start()) return true;
  // A reader that now asks for all entries since a position needs the deletions as well.
  const std::uint64_t began = std::max(before.began, before.last ? 0 : who.last_skipped_);
  if (is_ok && before.cursor && start.offset >= began &&
      (before.last || start.offset <= before.cursor->offset)) {
    who.state = {.cursor = before.cursor, .began = before.began};
    if (!before.last) who.first_page_end_ = 0;
    return false;
  }
  who.state = {.cursor = start, .began = start.offset};
  who.first_page_end_ = before.last ? answer.page->newest.offset : 0;
  who.last_skipped_ = 0;
  if (is_ok && !(before.cursor && start.offset < began && before.cursor->offset > before.began))
    return true;
  driver_.reset(*feed_of(who).room, who, answer.status);
  return false;
}

// The reader fetches again unless it gets to the end. The driver may restart it meanwhile.
void stored_readers::advance(reader& who, open_fetch& from, time_point now) {
  feed& in = feed_of(who);
  if (from.answer.page == nullptr) {
    if (retrying_.empty()) retry_at_ = now + retry_time;
    move_to(retrying_, who);
    return driver_.settled(*in.room, who, from.answer.status);
  }
  move_to(ready_, who);
  who.fetch_ = from.what.number;
  const auto is_interrupted = [&who] { return who.is_removed() || who.state.has_start(); };
  const auto send = [&](cached_entry& what) {
    ++steps_;
    driver_.send(*in.room, what, std::array{&who});
    return !is_interrupted() && driver_.is_writable(who);
  };
  const auto& rows = from.answer.page->rows;
  const std::size_t row_count = place(who, from.answer) ? rows.size() : 0;
  for (std::size_t i = 0; i < row_count; ++i) {
    const storage::log_row& row = rows[i];
    if (row.is_deletion && row.id.offset <= who.first_page_end_) {
      ++steps_;
      who.state.cursor = position_of(row.id);
      who.last_skipped_ = row.id.offset;
    } else if (!send((*from.entries)[i])) {
      return;
    }
  }
  if (is_interrupted() || who.state.cursor != from.answer.page->newest) return;
  for (auto next = in.recent.find(who.state.cursor->offset + 1);
       next != in.recent.end() && next->second.previous == who.state.cursor &&
       next->second.entry.at.epoch <= in.newest;
       ++next) {
    if (!send(next->second.entry)) return;
  }
  move_to(in.live, who);
  driver_.settled(*in.room, who, reply_status::ok);
}

void stored_readers::take_answers(time_point now) {
  for (steps_ = 0; steps_ < steps_max && !answered_.empty(); steps_ += steps_per_reader) {
    open_fetch& first = fetches_.at(answered_.front());
    if (!first.readers.empty()) {
      advance(first.readers.front(), first, now);
      continue;
    }
    --first.of->fetch_count;
    plan_check(*first.of, now);
    if (first.entries.use_count() == 1) shared_entries_.erase(first.answer.page.get());
    fetches_.erase(answered_.front());
    answered_.pop_front();
  }
}

time_point stored_readers::run(time_point now, wall_time /*wall*/) {
  now_ = now;
  take_answers(now);
  for (steps_ = 0; steps_ < steps_max && !checked_.empty() && checked_.front().check_at <= now;
       steps_ += steps_per_reader)
    check(checked_.front(), now);
  if (now >= retry_at_) ready_.splice(ready_.end(), retrying_);
  if (now >= resume_at_) {
    resume_at_ = now + pause_time;
    ready_.splice(ready_.end(), paused_);
  }
  for (steps_ = 0; steps_ < steps_max && !ready_.empty(); ++steps_) fetch_for(ready_.front());
  send_fetches();
  if (!ready_.empty() || !answered_.empty()) return now;
  constexpr time_point never = time_point::max();
  return std::min({paused_.empty() ? never : resume_at_, retrying_.empty() ? never : retry_at_,
                   checked_.empty() ? never : checked_.front().check_at});
}

}  // namespace gossamer::room_history
