// Converts positions in a room's history to and from the text that clients keep, and checks whether
// a log has a position.
#include "runtime/history/log_head.hpp"

#include "runtime/directory/key.hpp"

#include <algorithm>
#include <charconv>
#include <fmt/format.h>

namespace gossamer::room_history {
namespace {

std::string position_text(const position& place, std::uint64_t room_hash) {
  return fmt::format("{:x}-{:x}-{:08x}", place.epoch, place.offset, room_hash);
}

std::uint64_t last_of_epoch(const log_head& head, std::size_t index) {
  return index + 1 == head.epochs.size() ? head.end : head.epochs[index + 1].first - 1;
}

}  // namespace

wall_time log_limits::longest_age() const {
  wall_time longest = age;
  for (const retention_rule& rule : rules) longest = std::max(longest, rule.limits.age);
  return longest;
}

// Nodes compare this digest, to warn if their retention rules differ.
std::uint64_t log_limits::digest_of_rules() const {
  std::uint64_t digest = 0;
  for (const auto& [pattern, limits] : rules)
    digest += directory::siphash({}, fmt::format("{} {} {}", limits.size, limits.age, pattern));
  return digest;
}

std::string text_of(const position& place, std::string_view room) {
  return position_text(place, directory::siphash({}, room) >> 32U);
}

std::variant<position, position_fault> read_position(std::string_view text, std::string_view room) {
  position place;
  std::uint64_t room_hash = 0;
  const char* next = text.data();
  const char* const end = next + text.size();
  for (std::uint64_t* const part : {&place.epoch, &place.offset, &room_hash}) {
    next = std::from_chars(next, end, *part, 16).ptr;
    if (next != end) ++next;
  }
  if (text == text_of(place, room)) return place;
  return text == position_text(place, room_hash) ? position_fault::other_room
                                                 : position_fault::malformed;
}

position log_head::position_at(std::uint64_t offset) const {
  if (offset == 0) return empty_position(end == 0 ? time : born - 1);
  const auto next_epoch = std::ranges::upper_bound(epochs, offset, {}, &epoch::first);
  return {next_epoch == epochs.begin() ? 0 : std::prev(next_epoch)->id, offset};
}

bool log_head::has(const position& place) const {
  if (place.offset == 0) {
    const wall_time until = empty_until(place);
    return until >= std::max(origin, evicted) && until <= empty_until(position_at(0));
  }
  return place.offset <= end && position_at(place.offset) == place;
}

std::uint64_t log_head::before_last(std::uint64_t count) const {
  return std::max(first - 1, end - std::min(end, count));
}

// A merge uses the result to find where two copies of a log have diverged.
std::uint64_t log_head::fork_with(const log_head& other) const {
  for (std::size_t i = epochs.size(); i-- != 0;) {
    const auto shared_epoch = std::ranges::find(other.epochs, epochs[i].id, &epoch::id);
    if (shared_epoch == other.epochs.end()) continue;
    const auto index = static_cast<std::size_t>(shared_epoch - other.epochs.begin());
    return std::min(last_of_epoch(*this, i), last_of_epoch(other, index));
  }
  return 0;
}

bool log_slice::is_consistent() const {
  constexpr std::uint64_t offset_max = std::uint64_t{1} << 62U;
  std::uint64_t previous_first = 0;
  for (const epoch& run : head.epochs) {
    if (run.first <= previous_first) return false;
    previous_first = run.first;
  }
  return head.end < offset_max && head.base < head.first && head.first <= head.end + 1 &&
         std::max<std::uint64_t>({previous_first, head.answered, entries.size()}) <= head.end &&
         head.epochs.empty() == (head.end == 0);
}

}  // namespace gossamer::room_history
