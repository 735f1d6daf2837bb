#include "runtime/history/history_codec.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::room_history {

template <class Io>
void fields(Io& io, entry& m) {
  io(m.time, m.id, m.digest, m.number, m.content, m.call);
}

template <class Io>
void fields(Io& io, epoch& m) {
  io(m.id, m.first);
}

template <class Io>
void fields(Io& io, log_head& m) {
  io(m.first, m.end, m.answered, m.base, m.number, m.origin, m.evicted, m.born, m.time, m.forgotten,
     m.removed, m.dropped, m.epochs);
}

template <class Io>
void fields(Io& io, log_slice& m) {
  io(m.head, m.entries);
}

template <class Io>
void fields(Io& io, request& m) {
  io(m.op, m.room, m.added, m.at.epoch, m.at.offset, m.count, m.from_time, m.asked_at, m.lane,
     m.number, m.term, m.repeated_after);
  wire::later_fields(io, m.began);
}

template <class Io>
void fields(Io& io, reply& m) {
  io(m.status, m.found, m.last, m.lag, m.number, m.shard);
  wire::later_fields(io, m.found.head.gap);
}

template <class Io>
void fields(Io& io, push& m) {
  io(m.room, m.term, m.lanes, m.news);
}

template <class Io>
void fields(Io& io, unwatch& m) {
  io(m.room, m.lane);
}

template <class Io>
void fields(Io& io, push_credit& m) {
  io(m.size_bytes);
}

template <class Io>
void fields(Io& io, named_slice& m) {
  io(m.room, m.log);
}

template <class Io>
void fields(Io& io, shard_data& m) {
  io(m.times.origin, m.times.evicted, m.times.newest, m.has_whole_logs, m.rooms);
}

template <class Io>
void fields(Io& io, stored_event& m) {
  io(m.json, m.attachments, m.except);
}

template <class Io>
void fields(Io&, pushes_skipped&) {}

template <class Io>
void fields(Io& io, shard_progress& m) {
  io(m.shard, m.term, m.time);
}

template <class Io>
void fields(Io& io, progress& m) {
  io(m.shards);
}

template <class Io>
void fields(Io& io, shared_limits& m) {
  io(m.size, m.age, m.bytes_max, m.copies);
  wire::later_fields(io, m.rules);
}

std::size_t push::cost_bytes() const {
  constexpr std::size_t overhead = 256;
  return overhead + room.size() + (news.entries.empty() ? 0 : news.entries.back().content.size());
}

bytes encode(const message& what) {
  return wire::write_message(what);
}

std::optional<message> decode(std::string_view input) {
  auto read = wire::read_message<message>(input);
  if (!read) return read;
  const auto* const answer = std::get_if<reply>(&*read);
  const auto* const pushed = std::get_if<push>(&*read);
  if ((answer != nullptr &&
       (!answer->found.is_consistent() || answer->last > answer->found.head.end ||
        answer->last < answer->found.entries.size())) ||
      (pushed != nullptr && (!pushed->news.is_consistent() || pushed->news.entries.size() != 1)))
    read.reset();
  return read;
}

namespace {

/// Calls `visit(steady, wall)` for each time that travels as an age.
template <class Data, class Visit>
void each_time(Data& in, const Visit& visit) {
  visit(in.times.began_at, in.times.origin);
  for (auto& [room, log] : in.rooms) {
    visit(log.head.born_at, log.head.born);
    visit(log.head.written_at, log.head.time);
    visit(log.head.forgotten_at, log.head.forgotten);
    visit(log.head.dropped_at, log.head.dropped);
    for (auto& one : log.entries) visit(one.called_at, one.time);
  }
}

void read_ages(wire::field_reader& in, shard_data& into, const local_clocks& at) {
  if (in.is_at_end()) {
    return each_time(into, [&at](time_point& steady, wall_time wall) {
      if (wall != 0) steady = at.now - bounded_microseconds(at.wall - std::min(at.wall, wall));
    });
  }
  std::uint64_t sent = 0;
  in(sent, into.times.is_lost);
  for (auto& one : into.rooms) in(one.log.head.gap);
  time_point sent_at =
      at.to_local ? at.to_local(time_point(bounded_microseconds(sent))) : time_point();
  if (sent_at == time_point()) sent_at = at.now;
  each_time(into, [&](time_point& steady, wall_time) {
    std::uint64_t age = 0;
    in(age);
    if (age != 0) steady = sent_at - bounded_microseconds(age - 1);
  });
}

}  // namespace

bytes encode(const shard_data& what, time_point now) {
  constexpr std::chrono::microseconds unit(1);
  wire::field_writer out;
  out(what, now.time_since_epoch() / unit, what.times.is_lost);
  for (const auto& one : what.rooms) out(one.log.head.gap);
  each_time(what, [&](time_point steady, wall_time) {
    out(steady == no_time ? 0 : 1 + (now - std::min(now, steady)) / unit);
  });
  return bytes(out.text);
}

std::optional<shard_data> decode_shard_data(std::string_view input, const local_clocks& at) {
  wire::field_reader in(input);
  std::optional<shard_data> read = shard_data();
  in(*read);
  read_ages(in, *read, at);
  const auto is_log = [](const named_slice& one) {
    return !one.room.empty() && one.log.head.end != 0 && one.log.is_consistent();
  };
  if (in.failed() || !std::ranges::all_of(read->rooms, is_log)) read.reset();
  return read;
}

bytes encode(const stored_event& what) {
  return wire::write_fields(what);
}

std::optional<stored_event> decode_event(std::string_view input) {
  return wire::read_fields<stored_event>(input);
}

}  // namespace gossamer::room_history
