#include "runtime/history/stored_calls.hpp"

#include "runtime/base/check.hpp"

#include <algorithm>
#include <tuple>

namespace gossamer::room_history {
namespace {

constexpr std::size_t call_overhead_bytes = 1024;
/// The receipts of a commit must fit into a socket's buffer, or a node that pauses would keep
/// locks.
constexpr std::size_t commit_calls_max = 256;
constexpr std::size_t commit_bytes_max = std::size_t{4} << 20U;
constexpr std::size_t query_ranges_max = 512;
constexpr std::size_t query_rows_max = 100'000;

std::size_t cost_of_write(const request& one) {
  return call_overhead_bytes + one.room.size() + one.added.content.size();
}

bool is_join(const request& one) {
  return one.op == operation::fetch || one.op == operation::resume;
}

reply_status status_of(const request& what, const storage::log_receipt& got) {
  using storage::write_status;
  if (got.status == write_status::not_found) return reply_status::not_found;
  if (got.status == write_status::already_replaced) return reply_status::already_replaced;
  if (got.call == what.added.call) return reply_status::ok;
  return what.op == operation::append && got.digest != what.added.digest ? reply_status::key_reused
                                                                         : reply_status::repeated;
}

}  // namespace

void stored_calls::call(request what, reply_handler done, time_point now) {
  const bool is_write = what.op <= operation::find;
  if ((is_write ? write_bytes_ : reads_.size() * call_overhead_bytes) > bytes_max ||
      (is_write && write_bytes_ > locked_bytes_max && locked_rooms_.contains(what.room) &&
       written_rooms_.contains(what.room)))
    return done({.status = reply_status::overloaded, .cause = "too many calls wait for the store"});
  open_call made{std::move(what), std::move(done), now, ++last_number_};
  const std::string& room = made.what.room;
  if (is_write) {
    // The hashes of publishers' keys are odd. Ids that follow each other share pages of the index.
    made.what.added.call = (seed_ + made.number) << 1U;
    write_bytes_ += cost_of_write(made.what);
    room_writes& pending = written_rooms_[room];
    if (pending.count++ == 0) pending.ended_number = made.number - 1;
    pending.last_number = made.number;
    return writes_.push_back(std::move(made));
  }
  // Readers get the entries of these writes as pushes.
  if (const auto pending = written_rooms_.find(room);
      pending != written_rooms_.end() && made.what.op < operation::resume)
    made.awaited_write = pending->second.last_number;
  made.range = range_for(made.what, limits_.of(room), entry_bytes_max_);
  reads_.push_back(std::move(made));
}

void stored_calls::answer(open_call& one, reply with) {
  if (one.done) std::exchange(one.done, nullptr)(std::move(with));
}

void stored_calls::fail(open_call& one, storage::fault why) {
  const bool is_unknown = one.may_be_applied && one.what.op == operation::append;
  answer(one, {.status = is_unknown ? reply_status::outcome_unknown : reply_status::unavailable,
               .cause = storage::text_of(why)});
}

// -- writes ---------------------------------------------------------------------------------------

bool stored_calls::follows_read(const open_call& write) const {
  if (!write.what.added.content.empty() && write.what.at.offset == 0) return false;
  return std::ranges::any_of(reads_, [&write](const open_call& one) {
    return one.number < write.number && !is_join(one.what) && one.what.room == write.what.room;
  });
}

std::vector<storage::log_write> stored_calls::begin_write(time_point now) {
  std::vector<storage::log_write> batch;
  if (!commit_.empty() || now < write_at_) return batch;
  std::size_t size_bytes = 0;
  for (auto write = writes_.begin(); write != writes_.end(); ++write) {
    const request& change = write->what;
    const auto locked = locked_rooms_.find(change.room);
    const bool was_locked = locked != locked_rooms_.end();
    if (was_locked && now < locked->second) continue;
    if (follows_read(*write)) break;
    // Only the first write of a locked room is tried.
    if (was_locked) locked->second = now + retry_pause;
    const entry& added = change.added;
    batch.push_back({.room = change.room,
                     .key = added.id != 0 ? added.id : added.call,
                     .digest = added.digest,
                     .call = added.call,
                     .number_min = added.number,
                     .replaces = {change.at.epoch, change.at.offset},
                     .content = added.content,
                     .may_repeat = added.id != 0 || write->may_be_applied,
                     .only_finds = change.op == operation::find,
                     .is_deletion = change.is_deletion,
                     .was_locked = was_locked});
    write->is_committing = true;
    commit_.push_back(write);
    size_bytes += added.content.size();
    if (write->number <= alone_until_ || batch.size() == commit_calls_max ||
        size_bytes >= commit_bytes_max)
      break;
  }
  return batch;
}

void stored_calls::erase_write(call_list::iterator write) {
  write_bytes_ -= cost_of_write(write->what);
  const auto pending = written_rooms_.find(write->what.room);
  pending->second.ended_number = std::max(pending->second.ended_number, write->number);
  if (--pending->second.count == 0) written_rooms_.erase(pending);
  writes_.erase(write);
}

void stored_calls::expire_writes(time_point began_by, storage::fault cause, bool only_locked) {
  for (auto next = writes_.begin(); next != writes_.end() && next->began <= began_by;) {
    const auto write = next++;
    if (only_locked && !locked_rooms_.contains(write->what.room)) continue;
    write->may_be_applied |= write->is_committing;
    fail(*write, cause);
    if (!write->is_committing) erase_write(write);
  }
}

std::vector<stored_push> stored_calls::end_write(std::vector<storage::log_receipt> receipts,
                                                 time_point now) {
  constexpr seconds lock_memory{60};
  GOSSAMER_CHECK(receipts.size() == commit_.size());
  std::vector<stored_push> pushes;
  bool has_met_lock = false;
  for (std::size_t i = 0; i < receipts.size(); ++i) {
    storage::log_receipt& receipt = receipts[i];
    const auto write = commit_[i];
    const request& change = write->what;
    if (receipt.status == storage::write_status::locked) {
      write->is_committing = false;
      locked_rooms_[change.room] = now + retry_pause;
      has_met_lock = true;
      continue;
    }
    locked_rooms_.erase(change.room);
    const reply_status status = status_of(change, receipt);
    answer(*write, {.status = status,
                    .page = std::make_shared<const stored_page>(stored_page{{receipt.row}})});
    // An entry of an earlier attempt may have been erased since.
    if (receipt.status == storage::write_status::added) receipt.row.content = change.added.content;
    receipt.row.replaces = {change.at.epoch, change.at.offset};
    if (status <= reply_status::repeated) pushes.push_back({change.room, std::move(receipt.row)});
    erase_write(write);
  }
  commit_.clear();
  if (has_met_lock) {
    expire_writes(now - retry_time_max, storage::fault::locked, true);
    std::erase_if(locked_rooms_, [&](const auto& room) { return room.second + lock_memory < now; });
  }
  return pushes;
}

void stored_calls::fail_write(storage::fault why, time_point now) {
  const bool tries_each = why == storage::fault::rejected && commit_.size() > 1;
  if (tries_each) alone_until_ = commit_.back()->number;
  for (const auto write : std::exchange(commit_, {})) {
    write->is_committing = false;
    write->may_be_applied |= why == storage::fault::interrupted;
    if (!is_transient(why) && !tries_each) fail(*write, why);
    if (!write->done) erase_write(write);
  }
  if (!is_transient(why)) return;
  write_at_ = now + retry_pause;
  expire_writes(now - retry_time_max, why);
}

// -- reads ----------------------------------------------------------------------------------------

bool stored_calls::follows_write(const open_call& read) const {
  if (read.awaited_write == 0) return false;
  const auto pending = written_rooms_.find(read.what.room);
  return pending != written_rooms_.end() && pending->second.ended_number < read.awaited_write;
}

bool stored_calls::is_due(time_point now) const {
  if (is_reading_ || now < read_at_) return false;
  return now >= join_at_ || reads_.size() >= query_ranges_max / 2 ||
         !std::ranges::all_of(reads_, is_join, &open_call::what);
}

std::vector<storage::log_range> stored_calls::begin_read(time_point now) {
  std::vector<storage::log_range> all;
  if (!is_due(now)) return all;
  std::map<std::tuple<operation, std::uint64_t, storage::log_range>, std::size_t> places;
  std::size_t size_bytes = 0;
  std::size_t row_count = 0;
  bool has_only_joins = true;
  for (open_call& one : reads_) {
    if (follows_write(one)) continue;
    const auto [place, is_new] =
        places.try_emplace({one.what.op, one.what.at.epoch, one.range}, all.size());
    if (is_new) {
      if (all.size() == query_ranges_max || size_bytes >= bytes_max || row_count >= query_rows_max)
        break;
      all.push_back(one.range);
      size_bytes += one.range.bytes_max;
      row_count += one.range.count;
    }
    one.part = place->second;
    has_only_joins &= is_join(one.what);
  }
  is_reading_ = !all.empty();
  if (is_reading_ && has_only_joins)
    join_at_ = std::clamp(join_at_, now - join_burst * join_interval, now) + join_interval;
  return all;
}

void stored_calls::drop_answered_reads() {
  reads_.remove_if([](const open_call& one) { return !one.done; });
}

void stored_calls::end_read(std::vector<storage::log_part> parts) {
  is_reading_ = false;
  std::map<std::size_t, std::pair<storage::log_range, std::optional<reply>>> results;
  for (open_call& one : reads_) {
    if (!one.part) continue;
    const auto [found, is_new] =
        results.try_emplace(*std::exchange(one.part, std::nullopt), one.range, std::nullopt);
    auto& [next, made] = found->second;
    if (is_new) made = reply_to(one.what, next, std::move(parts.at(found->first)));
    made ? answer(one, *made) : void(one.range = next);
  }
  drop_answered_reads();
}

void stored_calls::fail_read(storage::fault why, time_point now) {
  is_reading_ = false;
  read_at_ = now + retry_pause;
  for (open_call& one : reads_) {
    if ((std::exchange(one.part, std::nullopt) && !is_transient(why)) ||
        one.began + retry_time_max <= now)
      fail(one, why);
  }
  drop_answered_reads();
}

time_point stored_calls::tick(time_point now) {
  constexpr milliseconds check_interval{250};
  expire_writes(now - timeout, storage::fault::interrupted);
  for (; !reads_.empty() && reads_.front().began + timeout <= now; reads_.pop_front())
    fail(reads_.front(), storage::fault::interrupted);
  if (now == time_point::max() || (writes_.empty() && reads_.empty())) return time_point::max();
  time_point next = now + (locked_rooms_.empty() ? check_interval : retry_pause);
  for (const time_point one : {write_at_, read_at_, join_at_}) {
    if (one > now) next = std::min(next, one);
  }
  return next;
}

}  // namespace gossamer::room_history
