// Copies the events of sessions from one node to another. Pure.
//
// An event travels once, however many transfers have it. The source sends it ahead of the first
// commit, the target keeps it for a while, and commits name it by its offset.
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

/// Writes the tails of one transfer.
class tail_writer {
 public:
  void write(const carried_tail& tail, session_recovery::session_states::session& output);
  /// The events to which the runs of the written sessions refer.
  [[nodiscard]] const std::vector<event_ptr>& events() const { return events_; }

 private:
  std::vector<event_ptr> events_;
  boost::unordered_flat_map<recovery_offset, std::uint32_t> indexes_;
};

[[nodiscard]] session_recovery::session_states::event write_event(const stored_event& event);

/// `events` are those of `states`, and null where this node lacks one. The tail begins after the
/// last such event.
[[nodiscard]] carried_tail read_tail(const session_recovery::session_states::session& session,
                                     const session_recovery::session_states& states,
                                     std::span<const event_ptr> events);

/// The events that this node has lately sent to each target.
class sent_events {
 public:
  static constexpr duration remember_for = seconds(15);
  /// Larger messages would hold up the target's service lane.
  static constexpr std::size_t message_bytes = std::size_t{256} << 10U;

  /// The messages with those of `events` that the target lacks.
  [[nodiscard]] std::vector<session_recovery::session_events> send(
      const node_id& target, std::span<const event_ptr> events, time_point now);
  /// Messages for this node are lost.
  void lost(const node_id& target) { targets_.erase(target); }

 private:
  struct known_offsets {
    time_point until;
    boost::unordered_flat_set<recovery_offset> offsets{};
  };
  std::map<node_id, known_offsets> targets_;
};

/// The events that other nodes have lately sent. Beyond `bytes_max`, the least recently used go.
class received_events {
 public:
  [[nodiscard]] static duration keep_for() {
    return sent_events::remember_for + timeouts::transfer();
  }

  explicit received_events(std::size_t bytes_max) : bytes_max_(bytes_max) {}

  /// Keeps and returns the event. Null if it has no frames and is unknown.
  event_ptr read(const session_recovery::session_states::event& event, time_point now);
  /// Returns when to call it again.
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
