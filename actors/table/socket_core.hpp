// One Socket.IO socket as its lane sees it: everything except the actor part.
//
//     connecting ──admitted──> connected ──close──> closing ──`disconnecting` handlers──> closed
//         └──refused, or the client is gone─────────────────────────────────────────────> closed
//
// Only end_socket (client/end_socket.hpp) closes it. The memory is freed in a later turn, never
// while one of the socket's handlers is running.
//
// The actor (socket_actor_caf.cpp) derives from this, so that only that file sees CAF.
//
// A client's budget is the limit on its unsent bytes.
//
// Runs on: its lane.
#pragma once

#include "actors/rooms/room.hpp"
#include "actors/socketio/ack_table.hpp"
#include "actors/table/removal_log.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/detail/shared_work.hpp"
#include "gossamer/engine_session.hpp"
#include "runtime/lanes/lane.hpp"

#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <span>
#include <stop_token>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

namespace gossamer::detail {

class server_core;

enum class socket_state : std::uint8_t { connecting, connected, closing, closed };

/// How a command will end a connected socket in a later turn; see sending/socket_endings.hpp. The
/// enumerators are an ordered scale from mild to severe, and a higher value replaces a lower value.
enum class socket_ending : std::uint8_t {
  none,
  close_connection,
  disconnect,
  disconnect_and_close
};

class socket_core;

/// The client that the sockets belong to.
/// Runs on: their lane.
class socket_owner {
 public:
  /// Ends the socket, and sends DISCONNECT. With `close`, does so for all sockets of the client,
  /// and closes the connection.
  virtual void disconnect(socket_core& socket, bool close) = 0;
  /// Closes this connection, because its client has come back on a new one. All its sockets end as
  /// if the connection had broken. The DISCONNECT that is sent keeps the old connection's client
  /// from reconnecting. Sockets that end later must have an `ending` until then.
  virtual void replace() = 0;

 protected:
  ~socket_owner() = default;
};

/// Events that wait for an earlier `in_order` event of their socket.
///
/// Runs on: the socket's lane.
/// Limits: ordered_events_max and ordered_bytes_max waiting; over them, the connection is closed.
struct ordered_events {
  using runner = std::function<void(const invocation&, std::function<void()> done)>;
  struct waiting_event {
    std::string name;
    args arguments;
    std::optional<socketio::ack_id> id;
    runner run;
    shared_work work;
  };
  bool busy = false;      // The handler of an event has not finished yet.
  bool draining = false;  // The loop that starts the waiting events is running.
  std::deque<waiting_event> waiting;
  std::size_t waiting_bytes = 0;  // The size of the waiting events' arguments.
};
inline constexpr std::size_t ordered_events_max = 1024;
/// A single event may be larger than this limit.
inline constexpr std::size_t ordered_bytes_max = 16U << 20U;

/// Counts the events that still wait when their socket disconnects, and drops them.
void drop_waiting_events(socket_core& socket);

/// The requests to actors whose answers a socket waits for.
/// Runs on: the socket's lane.
class pending_requests {
 public:
  virtual ~pending_requests() = default;
  /// Ends all requests with `errc::disconnected`.
  virtual void end_all() = 0;
};

/// The state that most sockets do not need: handlers of their own, data, and pending acks.
struct socket_extras {
  struct own_handler {
    handler_id id;
    std::string event;
    std::shared_ptr<const event_handler> call;
    bool once = false;
  };
  template <class Handler>
  struct catch_all {
    handler_id id;
    std::shared_ptr<const Handler> call;
  };
  std::vector<own_handler> handlers;
  std::vector<catch_all<event_handler>> any_incoming;
  std::vector<catch_all<outgoing_handler>> any_outgoing;
  std::uint32_t last_handler_id = 0;
  std::vector<std::shared_ptr<const packet_handler>> middleware;
  std::vector<disconnect_handler> disconnecting;
  std::vector<disconnect_handler> disconnect;
  std::vector<error_handler> errors;
  std::vector<std::pair<const void*, std::shared_ptr<void>>> typed_data;
  boost::json::object data;
  args auth;
  socketio::ack_table<ack_handler> acks;
  std::shared_ptr<timer> ack_timer;
  std::stop_source stop{std::nostopstate};  // It gets its state at the first `stop_token`.
  std::unique_ptr<ordered_events> ordered;
  std::unique_ptr<pending_requests> requests;

  [[nodiscard]] handler_id next_handler_id() { return handler_id{++last_handler_id}; }
};

class socket_core : public rooms::member {
 public:
  /// The bytes that the rooms of a connection may take before its user or address is charged for
  /// them.
  static constexpr std::size_t free_room_bytes = 16U << 10U;

  socket_core(nsp_core& socket_nsp, socket_owner& owning_client, engine_session& client_session);
  socket_core(const socket_core&) = delete;
  socket_core& operator=(const socket_core&) = delete;
  virtual ~socket_core() = default;

  [[nodiscard]] socket_ref ref() const {
    return {&nsp, slot, generation, home_lane, has_old_name, nsp_serial, id};
  }
  [[nodiscard]] lane& home() const;
  /// Returns true if the socket gets events: it is connected, and no command is about to end it.
  [[nodiscard]] bool is_open() const {
    return state == socket_state::connected && ending == socket_ending::none;
  }
  /// Sends the frames of one message. If too many bytes then wait for the client, its budget is
  /// checked in a later delivery, when no handler is running.
  send_status send(std::span<const shared_frame> frames);
  /// Joins the room, and charges the room's memory to the client's account.
  rooms::membership_change enter_room(rooms::room& room);
  /// Returns the socket's extras, which are made on first use.
  [[nodiscard]] socket_extras& extra();
  /// Call it before the actor's handle is given out, so that other nodes can use that handle.
  virtual void share_handle() = 0;
  /// Call it when the state has become `connected`.
  virtual void on_connected() = 0;
  /// Ends the actor; monitors see `reason`. Frees the socket as soon as no handle is left. Must be
  /// the last call.
  virtual void release(disconnect_reason reason) noexcept = 0;
  /// Frees handlers and data, then calls `release` and leaves the namespace. Does so in a later
  /// turn, when none of the socket's handlers can be running.
  void release_later(disconnect_reason reason);

  nsp_core& nsp;            // Do not use it after `release`.
  socket_owner* owner;      // Null once the socket is closed.
  engine_session* session;  // Null once the socket is closed.
  socket_id id;
  std::uint32_t slot = 0;        // The socket's index in its lane's table of slots.
  std::uint32_t generation = 0;  // Tells this socket from others that have had the same slot.
  std::uint32_t place = 0;       // The socket's index in `nsp_shard::sockets`.
  socket_state state : 2 = socket_state::connecting;
  bool watches_outgoing : 1 = false;   // The socket has `on_any_outgoing` handlers.
  bool has_old_name : 1 = false;       // Its name is `<namespace>#<id>`, for revision 3.
  bool recovered : 1 = false;          // The socket continues an earlier session.
  bool has_left_own_room : 1 = false;  // See `server_core::lets_leave_own_room`.
  socket_ending ending : 2 = socket_ending::none;
  const lane_index home_lane;  // The socket's lane, which its id does not always name.
  const std::uint16_t nsp_serial;
  std::unique_ptr<socket_extras> extras;
  // A delayed command of another node is checked against these two members.
  const time_point created_at;
  std::unique_ptr<left_rooms> left;  // The rooms that were left lately; only in a cluster.
};

}  // namespace gossamer::detail
