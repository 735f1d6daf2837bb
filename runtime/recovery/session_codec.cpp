#include "runtime/recovery/session_codec.hpp"

#include "runtime/base/field_codec.hpp"

namespace gossamer::session_recovery {
namespace {

/// Whether a message has the fields that release 0.3 lacks.
bool has_later_fields(const wire::field_writer&, bool are_set) {
  return are_set;
}
bool has_later_fields(const wire::field_reader& in, bool) {
  return !in.is_at_end();
}

/// A time travels as microseconds of its clock.
void time_field(wire::field_writer& out, time_point at) {
  const auto count = std::chrono::floor<std::chrono::microseconds>(at.time_since_epoch()).count();
  out(static_cast<std::uint64_t>(count));
}
void time_field(wire::field_reader& in, time_point& at) {
  // A clock's offset can still be added to a time up to this one, which is 142 years.
  constexpr std::uint64_t count_max = std::uint64_t{1} << 52U;
  std::uint64_t count = 0;
  in(count);
  at = time_point(std::chrono::microseconds(count > count_max ? 0 : count));
}

}  // namespace

template <class Io>
void fields(Io& io, cursor_place& m) {
  io(m.origin, m.after, m.through, m.had_later);
}

template <class Io>
void fields(Io& io, origin_cut& m) {
  io(m.origin, m.serial, m.has_barrier);
}

template <class Io>
void fields(Io& io, session_claim& m) {
  io(m.nsp, m.pid, m.offset);
}

template <class Io>
void fields(Io& io, offered_session& m) {
  io(m.pid, m.id, m.rooms, m.left_ms);
}

template <class Io>
void fields(Io& io, session_batch& m) {
  io(m.nsp, m.sessions);
}

template <class Io>
void fields(Io& io, session_states::frame& m) {
  io(m.is_binary, m.payload);
}

template <class Io>
void fields(Io& io, session_states::event& m) {
  io(m.offset, m.may_compress, m.frames);
}

template <class Io>
void fields(Io& io, session_states::run& m) {
  io(m.first, m.count);
}

template <class Io>
void fields(Io& io, session_states::value& m) {
  io(m.type, m.json, m.attachments);
}

template <class Io>
void fields(Io& io, session_states::session& m) {
  io(m.is_whole, m.has_base, m.base, m.events, m.data);
}

template <class Io>
void fields(Io& io, find_session& m) {
  io(m.target_number, m.claim);
  const bool is_dated = m.sent_at != time_point{} || m.claim.presented_at != time_point{};
  if (!has_later_fields(io, is_dated)) return;
  time_field(io, m.claim.presented_at);
  time_field(io, m.sent_at);
}

template <class Io>
void fields(Io& io, no_session& m) {
  io(m.number, m.try_later);
}

template <class Io>
void fields(Io& io, session_offer& m) {
  io(m.number, m.source_number, m.is_asked_for, m.batch);
}

template <class Io>
void fields(Io& io, offer_accepted& m) {
  io(m.number, m.target_number, m.origins);
  if (has_later_fields(io, m.knows_cursors)) io(m.knows_cursors);
}

template <class Io>
void fields(Io& io, transfer_cancelled& m) {
  io(m.number, m.try_later);
}

template <class Io>
void fields(Io& io, transfer_committed& m) {
  io(m.number, m.states.events, m.states.sessions);
  if (!has_later_fields(io, m.cuts.has_value())) return;
  io(m.cuts ? *m.cuts : m.cuts.emplace());
  for (auto& one : m.states.sessions) io(one.is_from_start, one.unsent_count, one.cursors);
}

template <class Io>
void fields(Io& io, session_events& m) {
  io(m.events);
}

template <class Io>
void fields(Io& io, transfer_done& m) {
  io(m.number);
}

template <class Io>
void fields(Io& io, barriers_seen& m) {
  io(m.number, m.origins);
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
