// Ends a socket in the order that handlers and connection state recovery rely on.
#include "actors/client/end_socket.hpp"

#include "actors/handlers/dispatch.hpp"
#include "actors/handlers/room_events.hpp"
#include "actors/recovery/recovery.hpp"
#include "actors/sending/acks.hpp"
#include "actors/sending/lane_holds.hpp"
#include "actors/table/server_core.hpp"

namespace gossamer::detail {

void end_socket(socket_core& socket, disconnect_reason reason) {
  if (socket.state == socket_state::closing || socket.state == socket_state::closed) return;
  // A command has marked the socket for a disconnect. Its session must not become recoverable just
  // because the connection breaks first.
  if (socket.ending == socket_ending::disconnect ||
      socket.ending == socket_ending::disconnect_and_close)
    reason = disconnect_reason::server_namespace_disconnect;
  const bool was_connected = socket.state == socket_state::connected;
  socket.state = socket_state::closing;
  auto* recovery = socket.nsp.server().recovering;
  const auto pid = recovery == nullptr ? session_id() : recovery->pid_of(socket);
  if (!was_connected && socket.recovered) recovery->give_up(socket.home_lane, pid);
  if (was_connected) dispatch_disconnecting(socket, reason);
  // A session that is kept for recovery takes over the socket's rooms, so recovery must see the
  // socket before it leaves them.
  const bool is_away = recovery != nullptr && recovery->leave(socket, reason);
  socket.state = socket_state::closed;
  drop_hold(socket);
  leave_all_rooms(socket);
  if (was_connected) {
    dispatch_own_room(socket, room_change::deleted);
    socket.nsp.remove(socket);
  }
  if (socket.extras != nullptr) request_stop(socket);
  fail_pending_acks(socket);
  drop_waiting_events(socket);
  if (was_connected) dispatch_disconnect(socket, reason);
  // The socket's data is stored only now, because the handlers above may change it.
  if (is_away) recovery->store_data(socket, pid);
  socket.nsp.server().delist(socket);
  socket.release_later(reason);
  socket.owner = nullptr;
  socket.session = nullptr;
}

}  // namespace gossamer::detail
