#include "tests/simulation/history_ledger.hpp"

#include <algorithm>
#include <array>
#include <fmt/format.h>

namespace gossamer::simulation {
namespace {

using room_history::log_slice;
using room_history::reply_status;

/// Two nodes agree on the age of an entry only within the delay of their link.
constexpr milliseconds age_tolerance{50};

std::string short_text(const std::optional<room_history::position>& at) {
  return at ? fmt::format("{}@{}", at->offset, at->epoch % 1'000'000'000) : "no position";
}

std::multiset<std::uint64_t> ids_in(const log_slice& log) {
  std::multiset<std::uint64_t> ids;
  for (const auto& one : log.entries) ids.insert(one.id);
  return ids;
}

}  // namespace

// -- publishers -----------------------------------------------------------------------------------

std::uint64_t history_ledger::called(write what) {
  const std::uint64_t id = writes_.size() + 1;
  what.called_at = world_.now();
  rooms_[what.room].ids.push_back(id);
  writes_[id] = std::move(what);
  return id;
}

void history_ledger::answered(std::uint64_t id, const room_history::reply& answer) {
  write& one = writes_.at(id);
  if (!has_receipt(answer.status)) {
    const bool lacks_receipt = promised_.evicts && answer.status == reply_status::outcome_unknown;
    if (!is_unserved(answer.status) || (promised_.is_lossless && !lacks_receipt))
      wrong(fmt::format("{}: #{} fails with {}", one.room, id, static_cast<int>(answer.status)));
    return;
  }
  if (answer.slice.entries.at(0).id != id) wrong(fmt::format("#{} gets another's answer", id));
  one.answered_at = world_.now();
  one.born = answer.slice.head.born;
  one.first_offset = answer.last;
  world_.trace(fmt::format("{}: {} #{} of {:.3f} is at {}", one.room,
                           one.forgets ? "forget" : "publish", id, world_.at_seconds(one.called_at),
                           short_text(answer.slice.head.position_at(answer.last))));
}

void history_ledger::saw(const std::string& room, const log_slice& what, std::uint64_t last) {
  room_record& in = rooms_[room];
  in.end = std::max(in.end, what.head.end);
  in.base = std::max(in.base, what.head.base);
  std::uint64_t offset = last - what.entries.size();
  for (const auto& one : what.entries) {
    const known_entry seen{one.id, one.time, what.head.position_at(offset)};
    const position at = what.head.position_at(++offset);
    const known_entry& known = in.entries.try_emplace({offset, at.epoch}, seen).first->second;
    write& cause = writes_.at(one.id);
    if (known.id != seen.id || known.before != seen.before || cause.room != room)
      wrong(fmt::format("{}: {} has two entries or predecessors", room, short_text(at)));
    if (std::exchange(cause.at, at).value_or(at) != at && promised_.is_lossless &&
        !may_repeat(one.id))
      wrong(fmt::format("{}: #{} is applied twice", room, one.id));
    in.by_time[one.time] = at;
  }
}

const history_ledger::known_entry* history_ledger::find(const std::string& room,
                                                        const position& at) {
  const auto& entries = rooms_[room].entries;
  const auto found = entries.find({at.offset, at.epoch});
  return found == entries.end() ? nullptr : &found->second;
}

// A key lasts as long as its entry, and after a trim for five minutes of the owner's wall clock.
bool history_ledger::may_repeat(std::uint64_t id) const {
  const bool may_expire = promised_.trims && !promised_.has_true_clocks;
  return (promised_.evicts || may_expire) && writes_.at(id).is_keyed;
}

// -- readers --------------------------------------------------------------------------------------

void history_ledger::wrong_for(const history_reader& who, const std::string& what) const {
  wrong(fmt::format("{}: reader {} at {} {}", who.room, who.number, short_text(who.got.at), what));
}

void history_ledger::continue_from(history_reader& who, const position& from) {
  const auto& at = who.got.at;
  if (at == from) return;
  const known_entry* const passed = find(who.room, at.value_or(from));
  if (!at) {
    if (!who.got.last && promised_.has_true_clocks && passed != nullptr &&
        writes_.at(passed->id).called_at > who.got.joined_at)
      wrong_for(who, fmt::format("misses #{}, which followed its join", passed->id));
  } else if (from.offset != 0 || (at->offset != 0 && !promised_.evicts)) {
    wrong_for(who, "continues from " + short_text(from));
  } else if (at->offset == 0 || passed != nullptr) {
    rooms_[who.room].skipped.emplace(at->offset == 0 ? at->epoch : passed->time, from.epoch);
  }
  who.got.at = from;
}

void history_ledger::delivered(history_reader& who,
                               const room_history::reader_table::cached_entry& what) {
  ++delivered_count_;
  const std::uint64_t id = what.value.id;
  const known_entry* const known = find(who.room, what.place);
  if (known == nullptr || known->id != id ||
      !what.value.content.view().starts_with(std::to_string(id)))
    return wrong_for(who, "gets a wrong entry at " + short_text(what.place));
  continue_from(who, known->before);
  if (!who.got.ids.insert(id).second && !may_repeat(id))
    wrong_for(who, fmt::format("gets #{} twice", id));
  who.got.at = what.place;
}

void history_ledger::reset(history_reader& who, reply_status why) {
  world_.trace(fmt::format("{}: reader {} at {} is reset to {}", who.room, who.number,
                           short_text(who.got.at), short_text(who.state.cursor)));
  room_record& in = rooms_[who.room];
  if (who.got.live_since) in.reset_live_since = std::min(in.reset_live_since, *who.got.live_since);
  const std::uint64_t offset = who.got.at.value_or(position{}).offset;
  const bool has_kept_up = who.got.live_since > who.slow_until + seconds(1);
  const bool has_cause =
      why == reply_status::entries_removed &&
      (offset < in.base || (!has_kept_up && offset + promised_.limits.size < in.end));
  if (promised_.is_lossless && !promised_.evicts && !has_cause)
    wrong_for(who, fmt::format("gets a needless reset with {}", static_cast<int>(why)));
  who.got = {.at = who.state.cursor};
}

void history_ledger::settled(history_reader& who, reply_status how) {
  if (how != reply_status::ok) {
    if (promised_.is_lossless) wrong_for(who, "cannot fetch");
    return;
  }
  continue_from(who, who.state.cursor.value());
  if (!who.got.live_since) who.got.live_since = world_.now();
  const std::uint64_t end = who.got.at->offset;
  const auto due =
      std::min<std::uint64_t>({std::exchange(who.got.last, std::nullopt).value_or(0),
                               promised_.limits.size, end - std::min(end, rooms_[who.room].base)});
  if (promised_.is_lossless && !promised_.evicts && who.got.ids.size() < due)
    wrong_for(who, fmt::format("has {} of the last {} entries", who.got.ids.size(), due));
}

// -- the end --------------------------------------------------------------------------------------

void history_ledger::check_end(const history_reader& who, const room_history::log_head& head) {
  const position end = head.position_at(head.end);
  // The readers of a room that is gone learn this with its next entry.
  const bool may_be_gone =
      promised_.evicts || !(promised_.is_lossless || promised_.keeps_processes);
  if (who.got.at && (end.offset == 0 ? may_be_gone || who.got.at->offset == 0 : who.got.at == end))
    return;
  wrong_for(who, "has not reached " + short_text(end));
}

bool history_ledger::may_be_forgotten(const write& what) {
  return std::ranges::any_of(rooms_[what.room].ids, [&](std::uint64_t id) {
    const write& one = writes_.at(id);
    return one.forgets &&
           one.answered_at.value_or(time_point::max()) >= what.called_at - age_tolerance;
  });
}

void history_ledger::check_single_branch(const std::string& room, const log_slice& log) {
  const room_record& in = rooms_[room];
  position before;
  for (const auto& [time, at] : in.by_time) {
    const bool follows = at.offset == before.offset + 1 && at.offset != 1
                             ? find(room, at)->before == before
                             : at.offset > before.offset;
    if (!follows && !promised_.evicts)
      wrong(fmt::format("{}: {} follows {}", room, short_text(at), short_text(before)));
    before = at;
  }
  for (const auto& [from, to] : in.skipped) {
    const auto next = in.by_time.upper_bound(from);
    if (next != in.by_time.end() && next->first <= to)
      wrong(fmt::format("{}: a reader has skipped {}", room, short_text(next->second)));
  }
  const auto due = std::min<std::uint64_t>(promised_.limits.size, in.end - in.base);
  if (!promised_.evicts && (log.head.end != in.end || log.entries.size() != due))
    wrong(fmt::format("{}: has {} entries up to {}, not {} up to {}", room, log.entries.size(),
                      log.head.end, due, in.end));
}

std::size_t history_ledger::check_log(const std::string& room, const log_slice& log) {
  if (promised_.is_lossless) check_single_branch(room, log);
  const auto kept = ids_in(log);
  time_point forgotten_at;
  for (const std::uint64_t id : rooms_[room].ids) {
    if (const write& one = writes_.at(id); one.forgets && one.answered_at)
      forgotten_at = one.called_at;
  }
  const bool must_forget = promised_.is_lossless || promised_.keeps_processes;
  if (!promised_.is_lossless) forgotten_at -= age_tolerance;
  std::size_t lost_count = 0;
  for (const std::uint64_t id : rooms_[room].ids) {
    const write& one = writes_.at(id);
    if (kept.count(id) > 1 && !may_repeat(id)) wrong(fmt::format("{}: has #{} twice", room, id));
    if (!one.answered_at || one.forgets) continue;
    if (must_forget && kept.contains(id) && !one.is_keyed && one.answered_at < forgotten_at)
      wrong(fmt::format("{}: #{} has outlasted a forget", room, id));
    if (kept.contains(id) || promised_.trims || promised_.evicts || may_be_forgotten(one)) continue;
    world_.trace(fmt::format("{}: #{} is lost", room, id));
    ++lost_count;
  }
  return lost_count;
}

void history_ledger::check_branches(const std::string& room, const log_slice& log,
                                    time_point split_at) {
  std::array<std::uint64_t, 2> last_offsets{};
  std::set<wall_time> births;
  std::set<std::size_t> sides;
  bool has_past = false;
  for (const auto& kept : log.entries) {
    const write& one = writes_.at(kept.id);
    if (!one.answered_at) continue;
    births.insert(one.born);
    if (one.side) sides.insert(*one.side);
    has_past |= !one.side;
    if (!one.side || one.answered_at > healed_at || one.answered_at < apart_at) continue;
    if (std::exchange(last_offsets.at(*one.side), one.first_offset) >= one.first_offset)
      wrong(fmt::format("{}: #{} has left the order of its side", room, kept.id));
  }
  const bool has_only_grown =
      sides.empty() || (sides.size() == 1 && has_past && births.size() == 1);
  if (has_only_grown && rooms_[room].base == 0 && rooms_[room].reset_live_since < split_at)
    wrong(room + ": has one branch, but a connected reader got a reset");
}

}  // namespace gossamer::simulation
