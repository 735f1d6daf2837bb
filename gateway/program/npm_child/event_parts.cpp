// Cuts a very large event into parts that fit into cluster messages, and reassembles it on the
// receiving node. A part that is out of order discards the whole event.
#include "gateway/program/npm_child/event_parts.hpp"

#include "runtime/base/field_codec.hpp"

#include <algorithm>

namespace gossamer::npm_child {

std::string event_parts::join(const std::vector<std::string_view>& frames) {
  wire::field_writer writer;
  writer(frames);
  return std::move(writer.text);
}

event_part event_parts::cut(std::string_view joined, std::uint64_t key, std::uint32_t index) {
  const auto count = static_cast<std::uint32_t>((joined.size() + part_bytes - 1) / part_bytes);
  return {key, index, count,
          joined.substr(std::min(joined.size(), index * part_bytes), part_bytes)};
}

bool event_parts::add(const event_part& part, time_point now) {
  if (part.index == 0) events_.push_back({part.key});
  const auto event = std::ranges::find(events_, part.key, &arriving_event::key);
  const bool is_last = part.index >= part.count;
  if (event == events_.end()) return !is_last;
  if (is_last || part.index != event->part_count) {
    const bool is_whole = !event->frames.empty();
    events_.erase(event);
    return is_whole || !is_last;
  }
  event->heard_at = now;
  event->joined += part.data;
  if (++event->part_count == part.count) {
    const std::string joined = std::exchange(event->joined, {});
    event->frames = wire::read_fields<std::vector<bytes>>(joined).value_or(std::vector<bytes>());
  }
  std::size_t kept_bytes = 0;
  for (const arriving_event& kept_event : events_) kept_bytes += kept_event.part_count * part_bytes;
  for (; kept_bytes > kept_bytes_max; events_.pop_front())
    kept_bytes -= events_.front().part_count * part_bytes;
  return true;
}

std::span<const bytes> event_parts::find(std::uint64_t key) const {
  const auto event = std::ranges::find(events_, key, &arriving_event::key);
  return event == events_.end() ? std::span<const bytes>() : event->frames;
}

void event_parts::expire(time_point now) {
  events_.remove_if([now](const auto& event) { return now - event.heard_at > silence_max; });
}

}  // namespace gossamer::npm_child
