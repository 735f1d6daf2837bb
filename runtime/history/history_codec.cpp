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
}

template <class Io>
void fields(Io& io, reply& m) {
  io(m.status, m.found, m.last, m.lag, m.number, m.shard);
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

bytes encode(const shard_data& what) {
  return wire::write_fields(what);
}

std::optional<shard_data> decode_shard_data(std::string_view input) {
  auto read = wire::read_fields<shard_data>(input);
  const auto is_log = [](const named_slice& one) {
    return !one.room.empty() && one.log.head.end != 0 && one.log.is_consistent();
  };
  if (read && !std::ranges::all_of(read->rooms, is_log)) read.reset();
  return read;
}

bytes encode(const stored_event& what) {
  return wire::write_fields(what);
}

std::optional<stored_event> decode_event(std::string_view input) {
  return wire::read_fields<stored_event>(input);
}

}  // namespace gossamer::room_history
