// One event on one lane: provides the frames for each socket.
//
// Without recovery these are the frames as encoded. With recovery they carry an offset, and
// the event is stored for clients that come back.
//
// Runs on: that lane.
#pragma once

#include "actors/recovery/recovery.hpp"
#include "actors/socketio/frame_set.hpp"
#include "actors/table/socket_core.hpp"

#include <cstdint>
#include <optional>
#include <span>

namespace gossamer::detail {

class lane_event {
 public:
  /// Without `store` the event is not stored, and `stamp` means nothing. `frames` must
  /// outlive this.
  lane_event(recovery* store, const nsp_core& nsp, lane_index current_lane,
             const socketio::frame_set& frames, std::uint64_t stamp, const node_id& origin = {},
             std::uint64_t serial = 0)
      : frames_(frames) {
    if (store != nullptr)
      recorder_.emplace(*store, nsp, current_lane, frames, event_stamp{stamp, origin, serial});
  }
  lane_event(const lane_event&) = delete;
  lane_event& operator=(const lane_event&) = delete;

  /// True if the event is stored for recovery. Sockets that are closing then get the event too,
  /// when their client comes back.
  [[nodiscard]] bool is_stored() const { return recorder_.has_value(); }
  /// Stores the event for the receivers of a broadcast that are away.
  void store_away(const selection_job& job) {
    if (recorder_) recorder_->record_away(job);
  }
  /// Stores the event for the session of one socket. False if that session is not away.
  [[nodiscard]] bool store_away(const socket_id& id) {
    return recorder_ && recorder_->record_away(id);
  }
  /// Stores the event for the session of this socket. False if the socket must not get it.
  [[nodiscard]] bool record(const socket_core& socket) {
    return !recorder_ || recorder_->record(socket);
  }
  /// The frames as emitted.
  [[nodiscard]] const socketio::frame_set& original() const { return frames_; }
  /// The frames to send, after the first `record`.
  [[nodiscard]] const socketio::frame_set& frames() const {
    return recorder_ ? recorder_->frames() : frames_;
  }

 private:
  const socketio::frame_set& frames_;
  std::optional<recovery::recorder> recorder_;
};

/// Calls `send(stamp)`, with recovery under its lock; see recovery.hpp.
template <class Send>
void stamped(recovery* recovery, Send&& send) {
  if (recovery != nullptr) return recovery->stamped(send);
  send(std::uint64_t{0});
}

}  // namespace gossamer::detail
