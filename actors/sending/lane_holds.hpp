// The holds of one namespace on one lane, with an index by room. <gossamer/detail/held_events.hpp>
// defines a hold. A lane without holds has no such object, so its broadcasts pay one test.
//
// Runs on: its lane.
#pragma once

#include "actors/sending/selection_job.hpp"
#include "actors/socketio/frame_set.hpp"
#include "gossamer/detail/held_events.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

/// Gives a socket that is not closed a new hold, and returns the rooms that the hold covers.
[[nodiscard]] std::vector<std::string> begin_hold(socket_core& socket,
                                                  const std::vector<std::string>& names,
                                                  byte_reserver reserve);
/// Gives a broadcast to the holds of its rooms. It leaves out the sockets with `mark`, which the
/// fan-out has served or excluded. The lane must have holds.
void hold_broadcast(const selection_job& job, lane_index current_lane,
                    const socketio::frame_set& frames, std::uint64_t mark);
/// Logs a join command for the lane's new sockets; see join_log.hpp. The job must have a room for
/// each name that it selects. `late_since` is the time at which a late command was issued.
void hold_join(const selection_job& job, lane_index current_lane,
               const std::vector<std::string>& names, std::optional<time_point> late_since);
/// Logs a leave, a disconnect or a close, if the lane has a join that it may undo.
void hold_removal(const nsp_core& nsp, lane_index current_lane, const socket_removal& removal);
/// Returns the rooms that the logged commands add to the socket's present ones, and gives the later
/// events of the joined rooms to its hold.
[[nodiscard]] std::vector<std::string> take_held_joins(const socket_core& socket);
/// Takes out the held events that select the socket in its present rooms, and keeps the others.
[[nodiscard]] std::vector<socketio::frame_set> take_held_events(const socket_core& socket);
/// Ends the socket's hold, if it has one, and sends nothing.
void drop_hold(socket_core& socket);
/// Returns since when the socket's hold covers this room, in microseconds since 1970.
[[nodiscard]] std::optional<std::uint64_t> held_since(const socket_core& socket,
                                                      std::string_view room);

}  // namespace gossamer::detail
