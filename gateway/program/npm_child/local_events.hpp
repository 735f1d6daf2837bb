// Remembers which rooms have lately had a broadcast that stayed on this node.
//
// Each worker process of a Node application may broadcast the same feed of events with `io.local`.
// The workers are not in step, so a session that changes its node would lack some events of the
// feed, or get them twice. The sessions in such rooms therefore must not move.
//
// Pure. Limits: rooms share `slot_count` slots, so a room may seem to have had another room's
// event.
#pragma once

#include "runtime/base/time.hpp"

#include <boost/container_hash/hash.hpp>

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

namespace gossamer::npm_child {

class local_events {
 public:
  static constexpr std::size_t slot_count = 16'384;

  /// An event is remembered for `memory`.
  explicit local_events(duration memory) : memory_(memory) {}

  /// Records a local broadcast to a room. Without a room, the broadcast is for the whole namespace.
  void add(std::string_view nsp, std::optional<std::string_view> room, time_point now) {
    forget_at_.resize(slot_count);
    forget_at_[slot_of(nsp, room)] = now + memory_;
  }
  [[nodiscard]] bool has(std::string_view nsp, std::optional<std::string_view> room,
                         time_point now) const {
    return !forget_at_.empty() && now < forget_at_[slot_of(nsp, room)];
  }

 private:
  static std::size_t slot_of(std::string_view nsp, std::optional<std::string_view> room) {
    std::size_t hash = std::hash<std::string_view>()(nsp);
    if (room) boost::hash_combine(hash, std::hash<std::string_view>()(*room));
    return hash % slot_count;
  }

  const duration memory_;
  std::vector<time_point> forget_at_;
};

}  // namespace gossamer::npm_child
