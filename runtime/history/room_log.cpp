#include "runtime/history/room_log.hpp"

#include <algorithm>
#include <tuple>
#include <unordered_set>
#include <utility>

namespace gossamer::room_history {
namespace {

/// True if the second log began empty, on a node that took the shard after the first log's end.
bool precedes(const log_head& earlier, const log_head& later) {
  return earlier.time <= later.origin;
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
  remove_before(head_.end + 1);
}

void room_log::set_answered(std::uint64_t offset) {
  head_.answered = std::clamp(offset, head_.answered, head_.end);
}

void room_log::remove_first() {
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
  entries_.pop_front();
  if (entries_.size() <= entries_.capacity() / 3) entries_.set_capacity(entries_.size() * 3 / 2);
}

void room_log::adopt(log_slice from, bool is_whole) {
  log_head& next = from.head;
  next.answered = next.end;
  if (is_whole || head_.end == 0 || head_.end + from.entries.size() != next.end ||
      !next.has(head_.position_at(head_.end))) {
    if (!is_whole && next.end > 1) next.removed = next.dropped = next.time - 1;
    *this = room_log(std::move(from));
    return;
  }
  const std::uint64_t first = std::exchange(next.first, head_.first);
  next.removed = std::max(next.removed, head_.removed);
  next.dropped = std::max(next.dropped, head_.dropped);
  head_ = std::move(next);
  for (entry& one : from.entries) push(std::move(one));
  remove_before(first);
}

bool room_log::beats(const room_log& other) const {
  const log_head& a = head_;
  const log_head& b = other.head_;
  if (a.born != b.born) {
    // The later log's entries can follow those of the earlier one only if it still has them all.
    if (precedes(a, b)) return b.first == 1;
    if (precedes(b, a)) return a.first != 1;
    const auto rank = [](const log_head& own, const log_head& rival) {
      const bool has_past = own.born <= rival.origin;
      return std::tuple(own.answered != 0, has_past, own.answered, rival.born);
    };
    return rank(a, b) > rank(b, a);
  }
  const std::uint64_t fork = a.fork_with(b);
  return std::tuple(std::max(a.answered, fork), a.end, a.time, b.first) >
         std::tuple(std::max(b.answered, fork), b.end, b.time, a.first);
}

std::uint64_t room_log::take_from(const room_log& loser, std::uint64_t epoch_id) {
  const log_head& lost = loser.head_;
  const std::uint64_t fork = head_.fork_with(lost);
  set_answered(std::min(fork, lost.answered));
  const bool is_outdated =
      head_.born == lost.born ? lost.end < head_.epochs.front().first : precedes(lost, head_);
  if (fork == lost.end || is_outdated) return 0;
  // A caller repeats an unanswered request at the next owner, so both branches may have it.
  std::unordered_set<std::uint64_t> ids;
  for (const entry& one : entries_) ids.insert(one.id);
  if (precedes(head_, lost) && lost.first == 1) {
    for (const entry& one : loser.entries_) {
      if (!ids.contains(one.id)) append(one, epoch_id);
    }
    set_answered(head_.end);
    return 0;
  }
  const std::uint64_t after = std::max(fork, lost.base);
  std::uint64_t count = std::max(lost.answered, after) - after;
  for (std::uint64_t i = std::max(after + 1, loser.begin()); i <= lost.answered; ++i)
    count -= ids.count(loser.at(i).id);
  return count;
}

// Readers learn of a `forget` only from its offset, so the entries after it get new positions.
void room_log::insert_forget(wall_time time, const call_set& forgotten, std::uint64_t epoch_id) {
  std::vector<entry> later;
  for (; head_.end >= head_.first && entries_.back().time >= time; --head_.end) {
    content_bytes_ -= entries_.back().content.size();
    later.push_back(std::move(entries_.back()));
    entries_.pop_back();
  }
  std::erase_if(head_.epochs, [this](const epoch& one) { return one.first > head_.end; });
  const wall_time forget_time = later.empty() ? std::max(time, head_.time) : time;
  const auto stays = [&](const entry& one) { return !forgotten.contains(call_of(one)); };
  std::stable_partition(later.begin(), later.end(), stays);
  for (; !later.empty() && !stays(later.back()); later.pop_back()) {
    later.back().time = time;
    append(std::move(later.back()), epoch_id);
  }
  append({.time = forget_time}, epoch_id);
  for (; !later.empty(); later.pop_back()) append(std::move(later.back()), epoch_id);
  set_answered(std::max(head_.answered + 1, head_.base));
}

std::uint64_t room_log::merge(room_log other, std::uint64_t epoch_id) {
  if (other.beats(*this)) std::swap(*this, other);
  const std::uint64_t lost_count = take_from(other, epoch_id);
  // A `forget` that was repeated on this branch, or never answered, must not remove later entries.
  if (other.head_.base > other.head_.answered) return lost_count;
  const wall_time latest = std::max(head_.forgotten, other.head_.forgotten);
  // A request may reach its first owner long after the next owner has stored and forgotten it.
  call_set forgotten;
  for (std::uint64_t i = other.begin(); i < other.head_.base; ++i)
    forgotten.insert(call_of(other.at(i)));
  const auto has_forgotten_entry = [&] {
    for (std::uint64_t i = head_.first; i <= head_.end; ++i) {
      if (forgotten.contains(call_of(at(i)))) return true;
    }
    return false;
  };
  if (latest > std::max(head_.forgotten, head_.born)) {
    insert_forget(latest, forgotten, epoch_id);
  } else if (has_forgotten_entry()) {
    insert_forget(at(head_.first).time, forgotten, epoch_id);
  }
  head_.forgotten = latest;
  return lost_count;
}

}  // namespace gossamer::room_history
