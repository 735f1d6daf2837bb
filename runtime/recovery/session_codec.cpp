// Lists the wire fields of the messages that move recoverable sessions between nodes. Each `fields`
// function serves both writing and reading, and newer fields come last.
#include "runtime/recovery/session_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::session_recovery {
namespace {

/// A time travels as microseconds of its clock.
void time_field(wire::field_writer& writer, time_point time) {
  const auto count = std::chrono::floor<std::chrono::microseconds>(time.time_since_epoch()).count();
  writer(static_cast<std::uint64_t>(count));
}
void time_field(wire::field_reader& reader, time_point& time) {
  // Times beyond 142 years are read as empty, so that adding a clock's offset cannot overflow.
  constexpr std::uint64_t count_max = std::uint64_t{1} << 52U;
  std::uint64_t count = 0;
  reader(count);
  time = time_point(std::chrono::microseconds(count > count_max ? 0 : count));
}

}  // namespace

template <class Io>
void fields(Io& io, cursor_place& place) {
  io(place.origin, place.after, place.through, place.had_later);
}

template <class Io>
void fields(Io& io, origin_cut& cut) {
  io(cut.origin, cut.serial, cut.has_barrier);
}

template <class Io>
void fields(Io& io, session_claim& claim) {
  io(claim.nsp, claim.pid, claim.offset);
}

template <class Io>
void fields(Io& io, offered_session& session) {
  io(session.pid, session.id, session.rooms, session.left_ms);
}

template <class Io>
void fields(Io& io, session_batch& batch) {
  io(batch.nsp, batch.sessions);
}

template <class Io>
void fields(Io& io, session_states::frame& frame) {
  io(frame.is_binary, frame.payload);
}

template <class Io>
void fields(Io& io, session_states::event& event) {
  io(event.offset, event.may_compress, event.frames);
}

template <class Io>
void fields(Io& io, session_states::run& run) {
  io(run.first, run.count);
}

template <class Io>
void fields(Io& io, session_states::value& value) {
  io(value.type, value.json, value.attachments);
}

template <class Io>
void fields(Io& io, session_states::session& session) {
  io(session.is_whole, session.has_base, session.base, session.events, session.data);
}

template <class Io>
void fields(Io& io, find_session& message) {
  io(message.target_number, message.claim);
  time_field(io, message.claim.presented_at);
  time_field(io, message.sent_at);
}

template <class Io>
void fields(Io& io, no_session& message) {
  io(message.number, message.try_later);
}

template <class Io>
void fields(Io& io, session_offer& message) {
  io(message.number, message.source_number, message.is_asked_for, message.batch);
  // Release 0.8 leaves these flags out if none is set.
  for (auto& session : message.batch.sessions) wire::later_fields(io, session.has_left_own_room);
}

template <class Io>
void fields(Io& io, offer_accepted& message) {
  bool knows_cursors = true;  // Release 0.8 uses no cursors with a target that does not say this.
  io(message.number, message.target_number, message.origins, knows_cursors);
}

template <class Io>
void fields(Io& io, transfer_cancelled& message) {
  io(message.number, message.try_later);
}

template <class Io>
void fields(Io& io, transfer_committed& message) {
  io(message.number, message.states.events, message.states.sessions, message.cuts);
  for (auto& session : message.states.sessions)
    io(session.is_from_start, session.unsent_count, session.cursors);
}

template <class Io>
void fields(Io& io, session_events& message) {
  io(message.events);
}

template <class Io>
void fields(Io& io, transfer_done& message) {
  io(message.number);
}

template <class Io>
void fields(Io& io, barriers_seen& message) {
  io(message.number, message.origins);
}

bytes encode(const session_message& message) {
  return wire::write_message(message);
}

std::optional<session_message> decode_session_message(std::string_view input) {
  auto message = wire::read_message<session_message>(input);
  const auto* const committed = message ? std::get_if<transfer_committed>(&*message) : nullptr;
  if (committed == nullptr) return message;
  for (const auto& session : committed->states.sessions) {
    for (const auto& run : session.events) {
      if (std::size_t{run.first} + run.count > committed->states.events.size()) return {};
    }
  }
  return message;
}

std::optional<std::uint64_t> number_in(std::string_view input) {
  constexpr char find_kind = 0;
  constexpr char events_kind = 7;
  if (input.empty() || input.front() == find_kind || input.front() == events_kind)
    return std::nullopt;
  return wire::read_fields<std::uint64_t>(input.substr(1));
}

}  // namespace gossamer::session_recovery
