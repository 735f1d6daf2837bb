// Operations on one socket other than sending. They run on the socket's lane: at once in its
// handlers, and otherwise as a delivery. Promising a room to a lane makes broadcasts go there even
// before it has members.
#include "actors/handlers/room_events.hpp"
#include "actors/sending/lane_holds.hpp"
#include "actors/sending/socket_commands.hpp"
#include "actors/table/server_core.hpp"
#include "gossamer/detail/operations.hpp"
#include "gossamer/waiting.hpp"

namespace gossamer::detail {
namespace {

std::size_t cost_of(const std::vector<std::string>& names) {
  std::size_t sum = delivery_cost;
  for (const auto& name : names) sum += sizeof(std::string) + name.size();
  return sum;
}

bool names_own_room(const socket_ref& socket_handle, std::string_view room) {
  return socket_handle.has_old_name ? room == id_of(socket_handle)
                                    : room == socket_handle.id.text();
}

// Joins or leaves the room that is named after the socket's id, if the server allows leaving it.
void set_in_own_room(socket_core& socket, bool is_member) {
  if (!socket.nsp.server().lets_leave_own_room || socket.has_left_own_room != is_member) return;
  socket.has_left_own_room = !is_member;
  dispatch_room(socket, id_of(socket.ref()), is_member ? room_change::joined : room_change::left);
}

}  // namespace

// `names` is taken by value to match `leave`, which moves the names into its delivery.
// NOLINTNEXTLINE(performance-unnecessary-value-param)
error_code join(const socket_ref& socket_handle, std::vector<std::string> names) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  // The promises end when the delivery has run or was refused.
  auto promised = std::make_shared<lane_promises>(*socket_handle.nsp, socket_handle.home);
  for (const auto& name : names) {
    if (!names_own_room(socket_handle, name)) promised->add(name);
  }
  const bool joins_own_room = promised->all().size() < names.size();
  return socket_handle.nsp->server().on_socket(
      socket_handle, cost_of(names), post_kind::control,
      [promised = std::move(promised), joins_own_room](socket_core& socket) -> error_code {
        // A `connecting` socket may join, because middleware may put it into rooms. A `closing`
        // socket may join too, because its session may recover with its rooms.
        if (socket.state == socket_state::closed) return errc::disconnected;
        const turn_scope turn(room_turns(socket));
        if (joins_own_room) set_in_own_room(socket, /*is_member=*/true);
        for (const auto& room : promised->all()) {
          // A room handler may have ended the socket.
          if (socket.state == socket_state::closed) return errc::disconnected;
          const auto change = socket.enter_room(*room);
          if (change.edge) dispatch_room(socket, room->name(), room_change::created);
          if (change) dispatch_room(socket, room->name(), room_change::joined);
        }
        return {};
      });
}

namespace {

/// Calls `done` when the other nodes know these rooms. The request goes through the socket's lane,
/// so that it follows the caller's earlier joins.
void when_joined(const socket_ref& socket_handle, std::vector<std::string> names,
                 cluster::adapter::published_handler done) {
  if (const nsp_use pinned_nsp(socket_handle); pinned_nsp) {
    auto& server = socket_handle.nsp->server();
    const auto nodes = server.nodes;
    auto& home = server.lanes().at(socket_handle.home);
    if (nodes != nullptr && !nodes->is_alone()) {
      names.push_back(id_of(socket_handle));
      const std::string nsp_name(socket_handle.nsp->name());
      if (acting_lane() == &home) return nodes->when_joined(nsp_name, names, std::move(done));
      const auto posted =
          home.post([nodes, nsp_name, names, done] { nodes->when_joined(nsp_name, names, done); });
      if (posted == post_result::accepted) return;
    }
  }
  done({});
}

task<std::vector<std::string>> wait_until_joined(socket_ref socket_handle,
                                                 std::vector<std::string> names) {
  co_return co_await completion<std::vector<std::string>>(
      [&](auto done) { when_joined(socket_handle, std::move(names), std::move(done)); });
}

task<> wait_until_held(socket_ref socket_handle, std::vector<std::string> names) {
  if (names.empty()) co_return;
  co_await wait_until_joined(socket_handle, std::move(names));
}

}  // namespace

task<std::vector<std::string>> join_synced(const socket_ref& socket_handle,
                                           std::vector<std::string> names) {
  (void)join(socket_handle, names);
  return wait_until_joined(socket_handle, std::move(names));
}

task<> hold_events(const socket_ref& socket_handle, const std::vector<std::string>& rooms,
                   byte_reserver reserve) {
  socket_core* const socket = on_lane(socket_handle);
  if (socket == nullptr || socket->state == socket_state::closed)
    return wait_until_held(socket_handle, {});
  return wait_until_held(socket_handle, begin_hold(*socket, rooms, std::move(reserve)));
}

void end_hold(const socket_ref& socket_handle) {
  socket_core* socket = on_lane(socket_handle);
  if (socket != nullptr && socket->is_open()) {
    if (auto names = take_held_joins(*socket); !names.empty())
      (void)join(socket_handle, std::move(names));
    socket = on_lane(socket_handle);  // A handler of the join may have ended the socket.
  }
  if (socket == nullptr) return;
  send_held_events(*socket);
  drop_hold(*socket);
}

error_code remove_from_rooms(socket_core& socket, const std::vector<std::string>& names) {
  if (socket.state == socket_state::closed) return errc::disconnected;
  const turn_scope turn(room_turns(socket));
  for (const auto& name : names) {
    if (names_own_room(socket.ref(), name)) set_in_own_room(socket, /*is_member=*/false);
    const auto room = socket.nsp.rooms().find(name);
    if (!room) continue;
    const auto change = room->leave(socket.home().index(), socket);
    if (change) dispatch_room(socket, name, room_change::left);
    if (change.edge) dispatch_room(socket, name, room_change::deleted);
  }
  return {};
}

error_code leave(const socket_ref& socket_handle, std::vector<std::string> names) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  const auto cost = cost_of(names);
  return socket_handle.nsp->server().on_socket(
      socket_handle, cost, post_kind::control, [names = std::move(names)](socket_core& socket) {
        if (socket.nsp.server().removals() != nullptr && !names.empty()) {
          if (socket.left == nullptr) socket.left = std::make_unique<left_rooms>();
          for (const auto& name : names) socket.left->add(name, socket.home().now());
        }
        return remove_from_rooms(socket, names);
      });
}

error_code disconnect(const socket_ref& socket_handle, bool close) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  return socket_handle.nsp->server().on_socket(socket_handle, delivery_cost, post_kind::control,
                                               [close](socket_core& socket) -> error_code {
                                                 if (socket.state != socket_state::connected)
                                                   return errc::disconnected;
                                                 socket.owner->disconnect(socket, close);
                                                 return {};
                                               });
}

error_code close_connection(const socket_ref& socket_handle) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  return socket_handle.nsp->server().on_socket(
      socket_handle, delivery_cost, post_kind::control, [](socket_core& socket) -> error_code {
        if (socket.session == nullptr) return errc::disconnected;
        socket.session->close(disconnect_reason::forced_close);
        return {};
      });
}

// Returns whether the socket still exists. Returns no value if the caller must first go to the
// socket's lane, or take the handler lock of its single_lane namespace.
std::optional<bool> is_visiting(const socket_ref& socket_handle) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp || socket_handle.is_elsewhere()) return false;
  auto& server = socket_handle.nsp->server();
  if (acting_lane() != &server.lanes().at(socket_handle.home)) return std::nullopt;
  const auto* socket = server.find(socket_handle);
  if (socket == nullptr) return false;
  auto* const turns = socket->nsp.turns();
  if (turns != nullptr && turn_scope::current() != turns) return std::nullopt;
  return true;
}

namespace {

// Posts `action` to the socket's lane. Its argument says whether the socket still exists.
error_code visit_by(post_kind kind, const socket_ref& socket_handle,
                    std::function<void(bool)> action) {
  auto& server = socket_handle.nsp->server();
  lane& home = server.lanes().at(socket_handle.home);
  return server_core::to_error(home.post(
      [socket_handle, &server, &home, action = std::move(action)] {
        const callback_scope scope(home);
        const auto* socket = server.find(socket_handle);
        const turn_scope turn(socket == nullptr ? nullptr : socket->nsp.turns());
        action(socket != nullptr);
      },
      delivery_cost, kind));
}

}  // namespace

void visit(const socket_ref& socket_handle, std::function<void(bool)> action) {
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return action(false);
  (void)visit_by(post_kind::control, socket_handle, std::move(action));
}

// A caller without the handler lock of a single_lane namespace posts the action instead of waiting
// for it, because it may hold a lock that a running handler wants too.
error_code post(const socket_ref& socket_handle, std::function<void()> action) {
  if (const auto is_there = is_visiting(socket_handle)) {
    if (!*is_there) return errc::disconnected;
    action();
    return {};
  }
  const nsp_use pinned_nsp(socket_handle);
  if (!pinned_nsp) return errc::disconnected;
  return visit_by(post_kind::data, socket_handle, [action = std::move(action)](bool is_there) {
    if (is_there) action();
  });
}

error_code nsp_post(const nsp_ref& nsp, std::function<void()> action) {
  const nsp_use pinned_nsp(nsp);
  if (!pinned_nsp) return gone_error(nsp);
  auto* const acting = pinned_nsp.holds_gate() ? nullptr : acting_lane();
  auto* const turns = nsp.core->turns();
  if (acting != nullptr && (turns == nullptr || turn_scope::current() == turns)) {
    action();
    return {};
  }
  lane& home = acting != nullptr ? *acting : nsp.core->server().lanes().at(std::size_t{0});
  return server_core::to_error(home.post(
      [&home, nsp, action = std::move(action)] {
        const callback_scope scope(home);
        const nsp_use pinned_again(nsp);
        if (!pinned_again) return;
        const turn_scope turn(nsp.core->turns());
        action();
      },
      delivery_cost, post_kind::data));
}

}  // namespace gossamer::detail
