#include "runtime/history/stored_page.hpp"

#include <algorithm>
#include <tuple>

namespace gossamer::room_history {
namespace {

using storage::log_part;
using storage::log_range;
using storage::log_row;

bool is_for_readers(const request& what) {
  return what.op == operation::fetch || what.op >= operation::resume;
}

bool is_kept(const log_row& row, const log_range& range, const storage::room_head& head) {
  return row.id.offset > head.forgotten && row.ordinal + range.size > head.ordinal &&
         row.id.time + range.age > head.now;
}

// The next entry names its predecessor, so a position outlives its own entry.
reply_status status_after(const position& at, const log_range& range, const log_part& found) {
  if (at == position_of(found.head.newest)) return reply_status::ok;
  if (at.offset >= found.head.newest.offset ||
      (found.anchor && position_of(found.anchor->previous()) != at))
    return reply_status::unknown_position;
  return found.anchor && is_kept(*found.anchor, range, found.head) ? reply_status::ok
                                                                   : reply_status::entries_removed;
}

std::pair<reply_status, position> start_by_time(const log_part& found) {
  const auto& [newest, ordinal, forgotten, now] = found.head;
  // The database's clock has been set back, so the times tell nothing. Only a reader that is
  // joining right now can do without them.
  if (newest.time > now + wall_second)
    return {
        found.anchor_time + wall_second > now ? reply_status::ok : reply_status::unknown_position,
        position_of(newest)};
  if (found.anchor && found.anchor->previous_time < found.anchor_time)
    return {reply_status::ok, position_of(found.anchor->previous())};
  return {newest.time < found.anchor_time ? reply_status::ok : reply_status::entries_removed,
          position_of(newest)};
}

/// Leaves only the rows that the room keeps.
reply_status status_before(const position& at, const log_range& range, log_part& found) {
  const bool is_known = found.anchor
                            ? position_of(found.anchor->id) == at
                            : at == position() || (at.offset != 0 && at.offset < found.oldest);
  const auto hidden = std::erase_if(found.rows, [&](const log_row& one) {
    return !is_known || !is_kept(one, range, found.head);
  });
  if (!is_known) return reply_status::unknown_position;
  const bool has_deleted = std::min(found.oldest, at.offset) > found.head.forgotten + 1;
  return hidden != 0 || (found.rows.size() < range.count && has_deleted)
             ? reply_status::entries_removed
             : reply_status::ok;
}

}  // namespace

log_range range_for(const request& what, const retention& kept, std::size_t entry_bytes_max) {
  constexpr std::uint64_t fetch_entries_max = 500;
  constexpr std::uint64_t fetch_bytes_max = std::uint64_t{64} << 10U;
  constexpr std::uint64_t entry_overhead = 256;
  log_range made{.room = what.room,
                 .count = std::min(what.count, page_entries_max + (is_for_readers(what) ? 0 : 1)),
                 .size = kept.size,
                 .age = kept.age};
  made.bytes_max = is_for_readers(what)
                       ? fetch_bytes_max
                       : std::min(page_bytes_max, made.count * (entry_bytes_max + entry_overhead));
  const std::uint64_t offset = std::min(what.at.offset, unlimited);
  if (what.from_time != 0) {
    made.anchor_time = what.from_time;
    made.bytes_max = 0;
  } else if (what.op == operation::read_last || (what.op == operation::fetch && what.count != 0)) {
    made.before = unlimited;
    made.skips_deletions = true;
  } else if (what.op == operation::read_before) {
    made.anchor_offset = made.before = offset;
    made.skips_deletions = true;
  } else if (what.op == operation::read_at) {
    made.before = offset + 1;
  } else {
    made.anchor_offset = made.from = offset + 1;
    if (is_for_readers(what)) made.count = fetch_entries_max;
    // A burst must not reset a reader that is under way, while the store still has its entries.
    if (what.op >= operation::resume) made.size = unlimited;
  }
  return made;
}

std::optional<reply> reply_to(const request& what, log_range& range, log_part found) {
  const position newest = position_of(found.head.newest);
  auto& rows = found.rows;
  const auto is_cut = [](const log_row& one) { return one.content.empty(); };
  // The entries may be from a time with a higher `entry_bytes_max`.
  if (!is_for_readers(what) && std::ranges::any_of(rows, is_cut) &&
      std::exchange(range.bytes_max, page_bytes_max) != page_bytes_max)
    return std::nullopt;
  position start = newest;
  auto status = reply_status::ok;
  if (range.anchor_time != 0) {
    std::tie(status, start) = start_by_time(found);
  } else if (range.from != 0) {
    status = status_after(what.at, range, found);
    if (status == reply_status::unknown_position && what.op == operation::read_since &&
        std::exchange(range.from, 1) != 1)
      return std::nullopt;
    if (status == reply_status::ok) start = what.at;
    // A member continues right after a `forget`, so it gets what has been published since.
    if (what.op >= operation::resume && what.at.offset < found.head.forgotten && !rows.empty())
      start = position_of(rows.front().previous());
    if (status != reply_status::ok && is_for_readers(what)) rows.clear();
  } else if (what.op == operation::read_before) {
    status = status_before(what.at, range, found);
  } else {
    std::erase_if(rows, [&](const log_row& one) {
      return !is_kept(one, range, found.head) ||
             (what.op == operation::read_at && position_of(one.id) != what.at);
    });
    if (!rows.empty()) start = position_of(rows.front().previous());
    // A reader gets a page with gaps by reading forwards, and so learns which ones are deletions.
    if (is_for_readers(what) && !rows.empty() &&
        (is_cut(rows.front()) || rows.back().id.offset - start.offset != rows.size()))
      rows.clear();
  }
  // Somebody has deleted or erased the newest rows by hand, so the reader would never get further.
  if (is_for_readers(what) && range.from != 0 && status == reply_status::ok && rows.empty() &&
      std::exchange(start, newest) != newest)
    status = reply_status::entries_removed;
  // The range has one row more than a page takes, to show whether there are more.
  if (rows.size() > page_entries_max) (range.from != 0 ? rows.back() : rows.front()).content = {};
  const bool has_more = std::erase_if(rows, is_cut) != 0;
  return reply{.status = status,
               .page = std::make_shared<const stored_page>(
                   stored_page{std::move(rows), newest, start, has_more})};
}

}  // namespace gossamer::room_history
