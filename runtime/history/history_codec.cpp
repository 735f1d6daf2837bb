// Encodes the messages of room history, and rejects those whose offsets contradict each other. The
// order of the fields is the wire format.
#include "runtime/history/history_codec.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::room_history {

template <class Io>
void fields(Io& io, entry& value) {
  io(value.time, value.id, value.digest, value.number, value.content, value.call);
}

template <class Io>
void fields(Io& io, epoch& value) {
  io(value.id, value.first);
}

template <class Io>
void fields(Io& io, log_head& value) {
  io(value.first, value.end, value.answered, value.base, value.number, value.origin, value.evicted,
     value.born, value.time, value.forgotten, value.removed, value.dropped, value.epochs);
}

template <class Io>
void fields(Io& io, log_slice& value) {
  io(value.head, value.entries);
}

template <class Io>
void fields(Io& io, request& value) {
  io(value.op, value.room, value.new_entry, value.read_position.epoch, value.read_position.offset,
     value.count, value.from_time, value.asked_at, value.lane, value.number, value.term,
     value.repeated_after, value.began);
}

template <class Io>
void fields(Io& io, reply& value) {
  io(value.status, value.slice, value.last, value.lag, value.number, value.shard,
     value.slice.head.gap);
}

template <class Io>
void fields(Io& io, push& value) {
  io(value.room, value.term, value.lanes, value.slice);
}

template <class Io>
void fields(Io& io, unwatch& value) {
  io(value.room, value.lane);
}

template <class Io>
void fields(Io& io, push_credit& value) {
  io(value.size_bytes);
}

template <class Io>
void fields(Io& io, named_slice& value) {
  io(value.room, value.log);
}

template <class Io>
void fields(Io& io, shard_data& value) {
  io(value.times.origin, value.times.evicted, value.times.newest, value.has_whole_logs,
     value.rooms);
}

template <class Io>
void fields(Io& io, stored_event& value) {
  io(value.json, value.attachments, value.except);
}

template <class Io>
void fields(Io&, pushes_skipped&) {}

template <class Io>
void fields(Io& io, shard_progress& value) {
  io(value.shard, value.term, value.time);
}

template <class Io>
void fields(Io& io, progress& value) {
  io(value.shards);
}

template <class Io>
void fields(Io& io, shared_limits& value) {
  io(value.size, value.age, value.bytes_max, value.copies, value.rules);
}

std::size_t push::cost_bytes() const {
  constexpr std::size_t overhead = 256;
  return overhead + room.size() + (slice.entries.empty() ? 0 : slice.entries.back().content.size());
}

bytes encode(const message& outgoing) {
  return wire::write_message(outgoing);
}

std::optional<message> decode(std::string_view input) {
  auto decoded = wire::read_message<message>(input);
  if (!decoded) return decoded;
  const auto* const answer = std::get_if<reply>(&*decoded);
  const auto* const incoming_push = std::get_if<push>(&*decoded);
  if ((answer != nullptr &&
       (!answer->slice.is_consistent() || answer->last > answer->slice.head.end ||
        answer->last < answer->slice.entries.size())) ||
      (incoming_push != nullptr &&
       (!incoming_push->slice.is_consistent() || incoming_push->slice.entries.size() != 1)))
    decoded.reset();
  return decoded;
}

namespace {

/// Calls `visit(time)` for each steady time in the data. Steady clocks differ between nodes, so
/// these times are sent as ages.
template <class Data, class Visit>
void each_time(Data& data, const Visit& visit) {
  visit(data.times.began_at);
  for (auto& [room, log] : data.rooms) {
    visit(log.head.born_at);
    visit(log.head.written_at);
    visit(log.head.forgotten_at);
    visit(log.head.dropped_at);
    for (auto& log_entry : log.entries) visit(log_entry.called_at);
  }
}

void read_ages(wire::field_reader& reader, shard_data& data, const local_clocks& clocks) {
  std::uint64_t sender_clock = 0;
  reader(sender_clock, data.times.is_lost);
  for (auto& room_slice : data.rooms) reader(room_slice.log.head.gap);
  time_point sent_at = clocks.to_local
                           ? clocks.to_local(time_point(bounded_microseconds(sender_clock)))
                           : time_point();
  if (sent_at == time_point()) sent_at = clocks.now;
  each_time(data, [&](time_point& steady) {
    std::uint64_t age = 0;
    reader(age);
    if (age != 0) steady = sent_at - bounded_microseconds(age - 1);
  });
}

}  // namespace

bytes encode(const shard_data& data, time_point now) {
  constexpr std::chrono::microseconds unit(1);
  wire::field_writer writer;
  writer(data, now.time_since_epoch() / unit, data.times.is_lost);
  for (const auto& room_slice : data.rooms) writer(room_slice.log.head.gap);
  each_time(data, [&](time_point steady) {
    writer(steady == no_time ? 0 : 1 + (now - std::min(now, steady)) / unit);
  });
  return bytes(writer.text);
}

std::optional<shard_data> decode_shard_data(std::string_view input, const local_clocks& clocks) {
  wire::field_reader reader(input);
  std::optional<shard_data> decoded = shard_data();
  reader(*decoded);
  read_ages(reader, *decoded, clocks);
  const auto is_log = [](const named_slice& room_slice) {
    return !room_slice.room.empty() && room_slice.log.head.end != 0 &&
           room_slice.log.is_consistent();
  };
  if (reader.failed() || !std::ranges::all_of(decoded->rooms, is_log)) decoded.reset();
  return decoded;
}

bytes encode(const stored_event& event) {
  return wire::write_fields(event);
}

std::optional<stored_event> decode_event(std::string_view input) {
  return wire::read_fields<stored_event>(input);
}

}  // namespace gossamer::room_history
