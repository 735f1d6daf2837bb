#include "runtime/history/room_log.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <set>
#include <tuple>
#include <unordered_set>
#include <utility>

namespace gossamer::room_history {
namespace {

/// Ages are off by the delays of the links that they have crossed.
constexpr milliseconds age_error{100};

/// True if the second log began after the end of the first, and has already removed entries.
bool has_passed(const log_head& earlier, const log_head& later) {
  return earlier.written_at < later.born_at && later.first != 1;
}

/// A publisher may use its key again, so only this number tells one call from all others.
std::uint64_t call_of(const entry& one) {
  return one.call != 0 ? one.call : one.id;
}

}  // namespace

room_log::room_log(log_slice from) : head_(std::move(from.head)), entries_(from.entries.size()) {
  for (entry& one : from.entries) push(std::move(one));
  head_.first = std::max(head_.first, begin());
}

std::optional<std::uint64_t> room_log::find(std::uint64_t id) const {
  const auto found = std::find_if(entries_.begin(), entries_.end(),
                                  [id](const entry& one) { return one.id == id; });
  if (found == entries_.end()) return std::nullopt;
  return begin() + static_cast<std::uint64_t>(found - entries_.begin());
}

log_slice room_log::slice(std::uint64_t after, std::uint64_t last) const {
  log_slice made{head_};
  made.entries.reserve(last - std::min(last, after));
  while (after < last) made.entries.push_back(at(++after));
  return made;
}

std::size_t room_log::heap_bytes() const {
  constexpr std::size_t per_block = 16;
  constexpr std::size_t per_content = 40;
  return content_bytes_ + (head_.end + 1 - head_.first) * per_content + 2 * per_block +
         entries_.capacity() * sizeof(entry) + head_.epochs.capacity() * sizeof(epoch);
}

void room_log::push(entry added) {
  if (entries_.full()) entries_.set_capacity(entries_.size() * 3 / 2 + 1);
  content_bytes_ += added.content.size();
  entries_.push_back(std::move(added));
}

void room_log::append(entry added, std::uint64_t epoch_id) {
  // The epochs of removed entries show that a copy which has missed some terms is only shorter.
  constexpr std::size_t past_epochs_max = 8;
  auto& epochs = head_.epochs;
  if (++head_.end == 1) head_.born = added.time;
  if (head_.born_at == no_time) head_.born_at = added.called_at;
  head_.written_at = std::max(head_.written_at, added.called_at);
  if (epochs.empty() || epochs.back().id != epoch_id) epochs.push_back({epoch_id, head_.end});
  while (epochs.size() > past_epochs_max && epochs[past_epochs_max].first < begin())
    epochs.erase(epochs.begin());
  const bool forgets = added.content.empty();
  head_.time = added.time;
  head_.number = added.number = forgets ? 0 : std::max(head_.number + 1, added.number);
  push(std::move(added));
  if (!forgets) return;
  head_.base = head_.end;
  head_.forgotten = head_.time;
  head_.forgotten_at = std::max(head_.forgotten_at, entries_.back().called_at);
  remove_before(head_.end + 1);
}

void room_log::set_answered(std::uint64_t offset) {
  head_.answered = std::clamp(offset, head_.answered, head_.end);
}

void room_log::remove_first() {
  GOSSAMER_CHECK(head_.first >= begin() && head_.first <= head_.end);
  entry& oldest = entries_[head_.first++ - begin()];
  content_bytes_ -= std::exchange(oldest.content, {}).size();
  head_.removed = std::max(head_.removed, oldest.time);
}

void room_log::remove_before(std::uint64_t offset) {
  while (head_.first < offset) remove_first();
  while (begin() < head_.first) {
    const entry& oldest = entries_.front();
    const wall_time until = oldest.time + (oldest.digest == 0 ? receipt_time : keyed_receipt_time);
    if (head_.first - begin() <= receipts_max && until > head_.time) return;
    drop_front();
  }
}

void room_log::drop_front() {
  if (begin() == head_.first) remove_first();
  head_.dropped = std::max(head_.dropped, entries_.front().time);
  head_.dropped_at = std::max(head_.dropped_at, entries_.front().called_at);
  entries_.pop_front();
  if (entries_.size() <= entries_.capacity() / 3) entries_.set_capacity(entries_.size() * 3 / 2);
}

void room_log::adopt(log_slice from, bool is_whole) {
  log_head& next = from.head;
  next.answered = next.end;
  if (is_whole || head_.end == 0 || head_.end + from.entries.size() != next.end ||
      !next.has(head_.position_at(head_.end))) {
    if (!is_whole && next.end > 1) {
      next.removed = next.dropped = next.time - 1;
      next.dropped_at = next.written_at;
    }
    *this = room_log(std::move(from));
    return;
  }
  const std::uint64_t first = std::exchange(next.first, head_.first);
  next.removed = std::max(next.removed, head_.removed);
  next.dropped = std::max(next.dropped, head_.dropped);
  next.dropped_at = std::max(next.dropped_at, head_.dropped_at);
  head_ = std::move(next);
  for (entry& one : from.entries) push(std::move(one));
  remove_before(first);
}

bool room_log::beats(const room_log& other) const {
  const log_head& a = head_;
  const log_head& b = other.head_;
  if (a.born != b.born) {
    if (has_passed(a, b) || has_passed(b, a)) return has_passed(b, a);
    return std::tuple(a.answered != 0, b.born_at, b.born) >
           std::tuple(b.answered != 0, a.born_at, a.born);
  }
  const std::uint64_t fork = a.fork_with(b);
  return std::tuple(std::max(a.answered, fork), a.end, a.time, b.first) >
         std::tuple(std::max(b.answered, fork), b.end, b.time, a.first);
}

bool room_log::has_forget_of(const room_log& other) const {
  return other.head_.base >= other.begin() && other.at(other.head_.base).id != 0 &&
         find(other.at(other.head_.base).id);
}

// Readers learn of a `forget` only from its offset, so the entries after it get new positions.
void room_log::insert_forget(entry forget, const call_set& forgotten, std::uint64_t epoch_id) {
  const auto goes = [&](const entry& one) { return forgotten.contains(call_of(one)); };
  std::uint64_t first_kept = head_.first;
  while (first_kept <= head_.end && goes(at(first_kept))) ++first_kept;
  std::vector<entry> later = slice(first_kept - 1, head_.end).entries;
  for (; head_.end >= first_kept; --head_.end, entries_.pop_back())
    content_bytes_ -= entries_.back().content.size();
  std::erase_if(head_.epochs, [this](const epoch& one) { return one.first > head_.end; });
  const wall_time time = forget.time =
      later.empty() ? std::max(forget.time, head_.time) : later.front().time;
  const auto kept = std::stable_partition(later.begin(), later.end(), goes);
  std::for_each(later.begin(), kept, [time](entry& one) { one.time = time; });
  later.insert(kept, std::move(forget));
  for (entry& one : later) append(std::move(one), epoch_id);
  set_answered(std::max(head_.answered + 1, head_.base));
}

void room_log::take_forget(const room_log& loser, std::uint64_t fork, std::uint64_t epoch_id) {
  const log_head& other = loser.head_;
  // A `forget` that this branch has too, or that was never answered, must not remove later entries.
  if (other.forgotten_at == no_time || other.base > other.answered ||
      (other.base != 0 && other.base <= fork))
    return;
  const bool is_new = other.forgotten_at > head_.forgotten_at && !has_forget_of(loser);
  // A request may reach its first owner long after the next owner has stored and forgotten it.
  call_set before;
  for (std::uint64_t i = loser.begin(); i < other.base; ++i) before.insert(call_of(loser.at(i)));
  call_set forgotten;
  for (std::uint64_t i = head_.first; i <= head_.end; ++i) {
    const bool is_older =
        i <= fork ? other.base != 0 : is_new && at(i).called_at < other.forgotten_at;
    if (is_older || before.contains(call_of(at(i)))) forgotten.insert(call_of(at(i)));
  }
  if (is_new) head_.forgotten_at = other.forgotten_at;
  if (forgotten.empty() && !(is_new && other.base != 0 && other.forgotten_at > head_.born_at))
    return;
  entry forget = is_new && other.base >= loser.begin() ? loser.at(other.base) : entry{};
  forget.called_at = head_.forgotten_at;
  insert_forget(std::move(forget), forgotten, epoch_id);
}

std::uint64_t room_log::take_entries(const room_log& loser, std::uint64_t fork,
                                     time_point forgotten_at, std::uint64_t epoch_id) {
  const log_head& other = loser.head_;
  // A caller repeats an unanswered request at the next owner, so both branches may have it.
  std::set<std::pair<std::uint64_t, std::uint64_t>> known;
  for (const entry& one : entries_) known.emplace(one.id, one.digest);
  const time_point known_after = begin() - 1 > fork && head_.dropped_at > head_.forgotten_at
                                     ? head_.dropped_at + age_error
                                     : no_time;
  const std::uint64_t end = head_.end;
  const std::uint64_t after = std::max(fork, other.base);
  std::uint64_t lost_count =
      other.dropped_at < forgotten_at
          ? 0
          : std::max(std::min(loser.begin() - 1, other.answered), after) - after;
  for (std::uint64_t i = std::max(after + 1, loser.begin()); i <= other.answered; ++i) {
    entry one = loser.at(i);
    if (known.contains({one.id, one.digest}) || one.called_at < forgotten_at) continue;
    if (one.content.empty() || one.called_at < known_after || one.time <= head_.evicted) {
      ++lost_count;
      continue;
    }
    one.time = std::max(one.time, head_.time + 1);
    append(std::move(one), epoch_id);
    set_answered(head_.end);
  }
  if (lost_count != 0 || (other.gap > after && head_.end != end)) head_.gap = end + 1;
  return lost_count;
}

std::uint64_t room_log::merge(room_log other, std::uint64_t epoch_id) {
  if (other.beats(*this)) std::swap(*this, other);
  const log_head& lost = other.head_;
  const std::uint64_t fork = head_.fork_with(lost);
  set_answered(std::min(fork, lost.answered));
  if (fork == lost.end) head_.gap = std::max(head_.gap, lost.gap);
  const bool is_outdated =
      head_.born == lost.born ? lost.end < head_.epochs.front().first : has_passed(lost, head_);
  const bool is_forget_shared =
      (head_.base != 0 && head_.base <= fork) || other.has_forget_of(*this);
  const time_point forgotten_at = is_forget_shared ? no_time : head_.forgotten_at;
  take_forget(other, fork, epoch_id);
  return fork == lost.end || is_outdated ? 0 : take_entries(other, fork, forgotten_at, epoch_id);
}

}  // namespace gossamer::room_history
