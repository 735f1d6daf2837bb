#include "actors/handlers/room_events.hpp"

#include "actors/handlers/user_call.hpp"
#include "actors/table/member_observer.hpp"
#include "actors/table/server_core.hpp"

namespace gossamer::detail {
namespace {

void call_room_handlers(socket_core& socket, std::string_view room, room_change what) {
  const auto handlers = socket.nsp.shard(socket.home().index()).handlers;
  if (handlers->rooms.empty()) return;
  const auto ref = socket.ref();
  for (const auto& [change, handler] : handlers->rooms) {
    if (change != what) continue;
    call_user(ref, {}, "room", [&handler = handler, room, &ref] { handler(room, ref); });
  }
}

}  // namespace

void dispatch_room(socket_core& socket, std::string_view room, room_change what) {
  if (what == room_change::joined) trace_step(socket, socket_step::join, room);
  if (what == room_change::left) trace_step(socket, socket_step::leave, room);
  if (member_observer* const observer = socket.nsp.observer) {
    if (what == room_change::joined) observer->on_joined(socket, room);
    if (what == room_change::left) observer->on_left(socket, room);
  }
  call_room_handlers(socket, room, what);
}

void dispatch_own_room(socket_core& socket, room_change what) {
  if (member_observer* const observer = socket.nsp.observer) {
    what == room_change::created ? observer->on_connected(socket) : observer->on_closed(socket);
  }
  if (socket.nsp.shard(socket.home().index()).handlers->rooms.empty()) return;
  const auto id = id_of(socket.ref());
  if (what == room_change::created) {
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
  const auto here = socket.home().index();
  auto* turns = room_turns(socket);
  if (turns == nullptr) return rooms::room::leave_all(here, socket);
  const turn_scope turn(turns);
  while (!socket.memberships().empty()) {
    const auto room = socket.memberships().back().where;
    const auto change = room->leave(here, socket);
    call_room_handlers(socket, room->name(), room_change::left);
    if (change.edge) call_room_handlers(socket, room->name(), room_change::deleted);
  }
}

}  // namespace gossamer::detail
