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
  /// If `store` is null, the event is not stored. Otherwise `stamp`, `origin` and `serial` become
  /// its `event_stamp`. `frames` must outlive this object.
  lane_event(recovery* store, const nsp_core& nsp, lane_index current_lane,
             const socketio::frame_set& frames, std::uint64_t stamp, const node_id& origin = {},
             std::uint64_t serial = 0)
      : frames_(frames) {
    if (store != nullptr)
      recorder_.emplace(*store, nsp, current_lane, frames, event_stamp{stamp, origin, serial});
  }
  lane_event(const lane_event&) = delete;
  lane_event& operator=(const lane_event&) = delete;

  /// Returns true if the event is recorded for connected sockets. Sockets that are closing then get
  /// the event too, when their client comes back.
  [[nodiscard]] bool is_stored() const { return recorder_ && recorder_->concerns_connected(); }
  /// Stores the event for the receivers of a broadcast that are away.
  void store_away(const selection_job& job) {
    if (recorder_) recorder_->record_away(job);
  }
  /// Stores the event for the session of one socket. Returns false if that session is not away.
  [[nodiscard]] bool store_away(const socket_id& id) {
    return recorder_ && recorder_->record_away(id);
  }
  /// Stores the event for the session of this socket. Returns false if the socket must not get the
  /// event, because its session had it on another node.
  [[nodiscard]] bool record(const socket_core& socket) {
    return !is_stored() || recorder_->record(socket);
  }
  /// Returns the frames as they were emitted, without an offset.
  [[nodiscard]] const socketio::frame_set& original() const { return frames_; }
  /// Returns the frames to send. Call it after the first `record`.
  [[nodiscard]] const socketio::frame_set& frames() const {
    return recorder_ ? recorder_->frames() : frames_;
  }

 private:
  const socketio::frame_set& frames_;
  std::optional<recovery::recorder> recorder_;
};

/// Calls `send(stamp)`. With recovery, the call holds a lock that keeps sessions from moving; see
/// recovery/session_router.hpp. Without recovery, the stamp is 0.
template <class Send>
void stamped(recovery* recovery, Send&& send) {
  if (recovery != nullptr) return recovery->stamped(send);
  send(std::uint64_t{0});
}

}  // namespace gossamer::detail
