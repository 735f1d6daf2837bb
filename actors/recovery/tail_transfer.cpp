// Encodes and decodes the stored events (the tail) of each session that moves to another node. Both
// nodes remember recent events, so that an event of many sessions is sent only once.
#include "actors/recovery/tail_transfer.hpp"

#include "runtime/base/check.hpp"

#include <utility>

namespace gossamer::detail {

using session_recovery::session_states;

// -- the source -----------------------------------------------------------------------------------

void tail_writer::write(const carried_tail& tail, session_states::session& output) {
  output.has_base = tail.base.has_value();
  output.base = tail.base.value_or(no_offset);
  output.is_from_start = tail.is_from_start;
  output.unsent_count = tail.unsent_count;
  auto& runs = output.events;
  for (const event_ptr& event : tail.events) {
    const auto [index_entry, is_new] =
        indexes_.try_emplace(event->offset, static_cast<std::uint32_t>(events_.size()));
    if (is_new) events_.push_back(event);
    const std::uint32_t index = index_entry->second;
    if (runs.empty() || runs.back().first + runs.back().count != index) runs.push_back({index, 0});
    ++runs.back().count;
  }
}

namespace {

session_states::event write_event(const stored_event& event) {
  session_states::event encoded;
  encoded.offset = event.offset;
  for (const auto& frame : event.frames.frames()) {
    encoded.may_compress = encoded.may_compress && !frame.plain_only();
    encoded.frames.push_back({frame.kind() == frame_kind::binary, bytes(frame.payload())});
  }
  return encoded;
}

}  // namespace

std::vector<session_recovery::session_events> sent_events::send(const node_id& target,
                                                                std::span<const event_ptr> events,
                                                                time_point now) {
  std::erase_if(targets_, [now](const auto& entry) { return entry.second.until <= now; });
  auto& sent = targets_.try_emplace(target, known_offsets{now + remember_for}).first->second;
  std::vector<session_recovery::session_events> messages;
  std::size_t last_bytes = message_bytes;
  for (const event_ptr& event : events) {
    if (!sent.offsets.insert(event->offset).second) continue;
    if (last_bytes >= message_bytes) {
      messages.emplace_back();
      last_bytes = 0;
    }
    messages.back().events.push_back(write_event(*event));
    last_bytes += event->cost;
  }
  return messages;
}

// -- the target -----------------------------------------------------------------------------------

namespace {

event_ptr read_event(const session_states::event& event) {
  std::vector<shared_frame> frames;
  for (const auto& frame : event.frames) {
    const auto kind = frame.is_binary ? frame_kind::binary : frame_kind::text;
    frames.push_back(shared_frame::make(kind, {frame.payload.view()}));
  }
  auto set = frames.size() == 1 ? socketio::frame_set(std::move(frames.front()))
                                : socketio::frame_set(std::move(frames));
  if (!event.may_compress) set.set_plain_only();
  return std::make_shared<const stored_event>(event.offset, event_stamp{}, std::move(set));
}

}  // namespace

carried_tail read_tail(const session_states::session& session, const session_states& states,
                       std::span<const event_ptr> events) {
  carried_tail tail{std::nullopt, session.is_from_start};
  if (session.has_base) tail.base = session.base;
  for (const auto& [first, count] : session.events) {
    for (std::size_t i = first; i < std::size_t{first} + count; ++i) {
      tail.events.push_back(events[i]);
      if (events[i] == nullptr) tail = {states.events[i].offset};
    }
  }
  tail.unsent_count = session.unsent_count;
  return tail;
}

event_ptr received_events::read(const session_states::event& event, time_point now) {
  if (const auto cached = by_offset_.find(event.offset); cached != by_offset_.end()) {
    by_use_.splice(by_use_.end(), by_use_, cached->second);
    cached->second->until = now + keep_for();
    return cached->second->event;
  }
  if (event.frames.empty()) return nullptr;
  event_ptr decoded = read_event(event);
  by_offset_[event.offset] = by_use_.insert(by_use_.end(), {decoded, now + keep_for()});
  bytes_ += decoded->cost;
  (void)expire(now);
  return decoded;
}

time_point received_events::expire(time_point now) {
  for (; !by_use_.empty(); by_use_.pop_front()) {
    const entry& first = by_use_.front();
    if (bytes_ <= bytes_max_ && now < first.until) return first.until;
    bytes_ -= first.event->cost;
    by_offset_.erase(first.event->offset);
  }
  GOSSAMER_CHECK(bytes_ == 0 && by_offset_.empty());
  return time_point::max();
}

}  // namespace gossamer::detail
