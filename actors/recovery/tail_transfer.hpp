// Copies the stored events of sessions, their *tails*, from one node to another. Pure.
//
// Many sessions share an event, but it travels only once, however many transfers have it. The
// source sends the event ahead of the first commit, the message that hands sessions over. The
// target keeps the event for a while, and commits name it by its offset.
#pragma once

#include "actors/recovery/recovery_log.hpp"
#include "runtime/base/timeouts.hpp"
#include "runtime/recovery/session_handover.hpp"

#include <boost/unordered/unordered_flat_map.hpp>
#include <boost/unordered/unordered_flat_set.hpp>

#include <cstddef>
#include <cstdint>
#include <list>
#include <map>
#include <optional>
#include <span>
#include <vector>

namespace gossamer::detail {

/// Writes the tails of one transfer as ranges of indexes into one list of events.
class tail_writer {
 public:
  void write(const carried_tail& tail, session_recovery::session_states::session& output);
  /// Returns the list of events to which the written sessions refer.
  [[nodiscard]] const std::vector<event_ptr>& events() const { return events_; }

 private:
  std::vector<event_ptr> events_;
  boost::unordered_flat_map<recovery_offset, std::uint32_t> indexes_;
};

/// Builds the tail of `session`. `events` has the decoded event for each of `states.events`, or
/// null if this node lacks it. The tail begins after its last missing event.
[[nodiscard]] carried_tail read_tail(const session_recovery::session_states::session& session,
                                     const session_recovery::session_states& states,
                                     std::span<const event_ptr> events);

/// The events that this node has lately sent to each target.
class sent_events {
 public:
  static constexpr duration remember_for = seconds(15);
  /// Larger messages would hold up the target's service lane.
  static constexpr std::size_t message_bytes = std::size_t{256} << 10U;

  /// Returns messages with the events that the target lacks, and notes these events as sent.
  [[nodiscard]] std::vector<session_recovery::session_events> send(
      const node_id& target, std::span<const event_ptr> events, time_point now);
  /// Forgets what `target` has got, because messages to it were lost.
  void lost(const node_id& target) { targets_.erase(target); }

 private:
  struct known_offsets {
    time_point until;
    boost::unordered_flat_set<recovery_offset> offsets{};
  };
  std::map<node_id, known_offsets> targets_;
};

/// The events that other nodes have lately sent. Beyond `bytes_max`, the least recently used events
/// are dropped.
class received_events {
 public:
  [[nodiscard]] static duration keep_for() {
    return sent_events::remember_for + timeouts::transfer();
  }

  explicit received_events(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Returns the event with this offset, and decodes and keeps it if it is new. Returns null if a
  /// new event comes without frames.
  event_ptr read(const session_recovery::session_states::event& event, time_point now);
  /// Drops the events that are too old or too many. Returns the time at which the next event
  /// expires.
  time_point expire(time_point now);

 private:
  struct entry {
    event_ptr event;
    time_point until;
  };

  const std::size_t bytes_max_;
  std::size_t bytes_ = 0;
  std::list<entry> by_use_;
  boost::unordered_flat_map<recovery_offset, std::list<entry>::iterator> by_offset_;
};

}  // namespace gossamer::detail
