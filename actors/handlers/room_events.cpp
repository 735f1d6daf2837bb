// Reports joins and leaves to the tracer, to the namespace's observer and to the application's
// handlers. A `turn_scope` holds the lock that lets room handlers of all threads run one at a time.
#include "actors/handlers/room_events.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/table/member_observer.hpp"
#include "actors/table/server_core.hpp"

namespace gossamer::detail {
namespace {

void call_room_handlers(socket_core& socket, std::string_view room, room_change kind) {
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  if (handlers->rooms.empty()) return;
  const auto socket_handle = socket.ref();
  for (const auto& [change, handler] : handlers->rooms) {
    if (change != kind) continue;
    call_user(socket_handle, {}, "room",
              [&handler = handler, room, &socket_handle] { handler(room, socket_handle); });
  }
}

}  // namespace

void dispatch_room(socket_core& socket, std::string_view room, room_change kind) {
  if (kind == room_change::joined) trace_step(socket, socket_step::join, room);
  if (kind == room_change::left) trace_step(socket, socket_step::leave, room);
  if (member_observer* const observer = socket.nsp.observer) {
    if (kind == room_change::joined) observer->on_joined(socket, room);
    if (kind == room_change::left) observer->on_left(socket, room);
  }
  call_room_handlers(socket, room, kind);
}

void dispatch_own_room(socket_core& socket, room_change kind) {
  if (member_observer* const observer = socket.nsp.observer) {
    if (kind == room_change::created) {
      observer->on_connected(socket);
    } else {
      observer->on_closed(socket);
    }
  }
  if (socket.nsp.shard(socket.home().index()).handlers->rooms.empty()) return;
  const auto id = id_of(socket.ref());
  if (kind == room_change::created) {
    call_room_handlers(socket, id, room_change::created);
    call_room_handlers(socket, id, room_change::joined);
  } else {
    call_room_handlers(socket, id, room_change::left);
    call_room_handlers(socket, id, room_change::deleted);
  }
}

turn_taking* room_turns(const socket_core& socket) {
  const auto& handlers = socket.nsp.shard(socket.home_lane).handlers;
  return handlers->rooms.empty() ? nullptr : &socket.nsp.server().turns();
}

void leave_all_rooms(socket_core& socket) {
  const auto current_lane = socket.home().index();
  auto* turns = room_turns(socket);
  if (turns == nullptr) return rooms::room::leave_all(current_lane, socket);
  const turn_scope turn(turns);
  while (!socket.memberships().empty()) {
    const auto room = socket.memberships().back().joined_room;
    const auto change = room->leave(current_lane, socket);
    call_room_handlers(socket, room->name(), room_change::left);
    if (change.edge) call_room_handlers(socket, room->name(), room_change::deleted);
  }
}

}  // namespace gossamer::detail
