// Lets actors be members of rooms. Such an actor is a *subscriber*, and each room keeps its
// subscribers on one lane, its *home lane*. This header has what broadcasts and the server need,
// without CAF's headers.
//
//     join, leave, death ── delivery ──> the room's home lane: subscriber list
//     broadcast ── delivery ──> the home lane: sockets of that lane, then hand_to_actors
//     group send ── always a delivery, even on a lane ──> broadcast
//
// Limits: the queue of a room's home lane. An actor misses events while those in its mailbox take
// half of `work_bytes_max`; that is logged and counted.
#pragma once

#include "actors/rooms/room.hpp"
#include "actors/socketio/frame_set.hpp"
#include "gossamer/args.hpp"
#include "gossamer/result.hpp"
#include "runtime/lanes/lane_group.hpp"

#include <memory>
#include <string>
#include <string_view>
#include <vector>

namespace gossamer::detail {

class nsp_core;
class server_core;
/// The actors' side of one server's rooms. Any thread.
class room_actors;

/// Makes the `room_actors` of a server, whose lanes must belong to an actor system.
[[nodiscard]] std::shared_ptr<room_actors> make_room_actors(server_core& server);
/// Lets no more actors join rooms. The rooms' CAF groups do nothing from now on.
void close_room_actors(room_actors& side);
/// Removes all actors from these rooms and tells them to exit. Lanes must run.
void dismiss_actors(lane_group& lanes, std::vector<rooms::room_ptr> all_rooms);

/// An event as actors get it, without the room's name.
struct room_notification {
  std::string nsp;
  std::string name;
  args arguments;
  std::string sender_id;  // The id of the socket that emits, or empty.
};

/// Sends an event to a room's subscribers, except subscribers of the rooms in `except` and the
/// actor `sender`. Runs no application code. Runs on: the room's home lane.
void hand_to_actors(const rooms::room& target, const room_notification& notification,
                    const std::vector<rooms::room_ptr>& except, const void* sender);

/// Broadcasts an actor's event to one room, always through the lanes' queues. Defined in
/// broadcast.cpp.
error_code broadcast_by_actor(nsp_core& nsp, std::string_view room, socketio::frame_set frames,
                              const void* actor);

}  // namespace gossamer::detail
