// Counts the members of this node's rooms, and decides when other nodes must be told that a room
// has become occupied or empty.
//
//     0 -> 1  dirty at once           1 -> 0  lingers for the hysteresis, then dirty
//     dirty   compared with what was last published; a change only if it differs
//
// So a short change (join and leave, or leave and join, within the hysteresis) publishes at most
// one change. What is published was always true when it was written.
// Limits: one entry for each room that has members or is published.
#pragma once

#include "runtime/base/time.hpp"
#include "runtime/directory/bucket_table.hpp"
#include "runtime/directory/digest.hpp"
#include "runtime/directory/op.hpp"

#include <cstddef>
#include <cstdint>
#include <deque>
#include <vector>

namespace gossamer::directory {

class local_interest {
 public:
  local_interest(duration hysteresis, time_point now) : hysteresis_(hysteresis), began_(now) {}

  void join(std::uint64_t hash);
  /// Undoes one earlier `join` of the room.
  void leave(std::uint64_t hash, time_point now);

  /// Marks the rooms as dirty that have been empty for the time of the hysteresis.
  void expire(time_point now);
  [[nodiscard]] time_point next_expiry() const {
    return lingering_.empty() ? time_point::max() : lingering_.front().due;
  }

  [[nodiscard]] std::size_t dirty_count() const { return dirty_.size(); }
  /// Calls `publish(op)` for each dirty room whose state differs from the published one, and
  /// updates `digests`.
  template <class Publish>
  void flush(bucket_digests& digests, Publish&& publish) {
    for (const std::uint64_t hash : dirty_) {
      room* state = rooms_.find(hash);
      if (state == nullptr) continue;
      state->dirty = false;
      if (is_wanted(*state) != state->published) {
        state->published = !state->published;
        digests.toggle_room(hash);
        publish(op{hash, 0, state->published ? op_kind::room_on : op_kind::room_off});
      }
      forget_if_unused(hash, *state);
    }
    dirty_.clear();
  }

  [[nodiscard]] bool has_members(std::uint64_t hash) const;
  [[nodiscard]] bool published(std::uint64_t hash) const;
  [[nodiscard]] std::size_t size() const { return rooms_.size(); }
  [[nodiscard]] std::vector<std::uint64_t> published_in(std::size_t bucket) const;

 private:
  struct room {
    std::uint32_t members = 0;
    /// When the last member left, in wrapping milliseconds since `began_`.
    std::uint32_t left_at = 0;
    bool published = false;
    bool dirty = false;
    bool lingering = false;  // True while the room is in `lingering_`.
  };
  struct lingering_room {
    time_point due;
    std::uint64_t hash;
  };

  [[nodiscard]] static bool is_wanted(const room& state) {
    return state.members > 0 || (state.published && state.lingering);
  }
  [[nodiscard]] std::uint32_t stamp(time_point now) const {
    return static_cast<std::uint32_t>((now - began_) / milliseconds(1));
  }
  void mark(std::uint64_t hash, room& state);
  void forget_if_unused(std::uint64_t hash, const room& state);

  duration hysteresis_;
  time_point began_;
  bucket_table<room> rooms_;
  std::vector<std::uint64_t> dirty_;
  std::deque<lingering_room> lingering_;
};

}  // namespace gossamer::directory
