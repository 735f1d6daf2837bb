#include "gateway/program/backend/removals.hpp"

#include "gateway/program/backend/client_state.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace gossamer::backend {
namespace {

constexpr event<removal> removal_event{"gossamer:removal"};
constexpr int requests_max = 3;

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine keeps its arguments
task<> close_barred_members(context_ptr app, std::string user_room, std::string room) {
  if (app->io.sockets().room_size(user_room) == 0) co_return;
  auto fetching =
      app->io.local().to(user_room).fetch_sockets(fetch_options{.with_handshakes = false});
  const found_sockets found = co_await fetching;
  for (const remote_socket& one : found) {
    if (std::ranges::count(one.rooms(), room) == 0) continue;
    const socket who(one.ref());
    (void)who.post([app, who, room] {
      if (!is_in(who, room) || !is_barred(*app, who, room)) return;
      state_of(who).given_back.reset();
      close_for(*app, who, "barred", {room});
    });
  }
}

// A command for all sockets empties a room. It does not shut out those that were never in it.
void forbid_rooms(context& app, const socket& who, const names& present,
                  const socket_removal& command) {
  client_state& state = state_of(who);
  for (const auto& room : *command.rooms) {
    if (command.to.empty() && std::ranges::find(present, room) == present.end()) continue;
    if (rule_for(room, state.allowed, app.how.join_rooms) != join_rule::allowed) continue;
    if (state.removed().add(room)) continue;
    state.removed_rooms.reset();
    return close_for(app, who, "too_many_removals");
  }
}

}  // namespace

void serve_removals(const context_ptr& app) {
  auto all = app->io.sockets();
  all.on_server_event(removal_event,
                      [app](removal command) { app->removals.add(std::move(command)); });
  // The announcement is handled on the first lane. This entry is in order with the socket's lane.
  all.on_removal([app](const socket_removal& command, const std::vector<socket>& selected) {
    if (announces_removals(*app)) {
      app->removals.add({command.to.empty(), command.to, command.except, command.rooms});
    }
    if (!command.rooms) {
      for (const socket& who : selected) note_access(*app, who, "disconnected", "api");
      return;
    }
    const std::set<std::string_view> removed(command.rooms->begin(), command.rooms->end());
    for (const socket& who : selected) {
      const names present = who.rooms();
      for (const auto& room : present) {
        if (!removed.contains(room)) continue;
        note_access(*app, who, "removed", "api", {room});
        tell_left(who, room, "leave");
      }
      forbid_rooms(*app, who, present, command);
    }
  });
  all.on_join_room([app](std::string_view room, const socket& who) {
    if (!who.connected()) return;
    auto& rooms = state_of(who).given_back;
    if (rooms) std::erase(*rooms, room);
    if (is_barred(*app, who, room)) (rooms ? *rooms : rooms.emplace()).emplace_back(room);
  });
  // These sockets have come since the command to disconnect, or this node has missed that command.
  // Admission decides which of them may return.
  app->revoked.on_revoke([app](const std::string& user) {
    const std::string room = room_of_user(user);
    if (app->io.sockets().room_size(room) != 0) (void)app->io.local().to(room).close_connections();
  });
  app->barred.on_revoke([app](const std::string& user, const std::string& room) {
    return close_barred_members(app, room_of_user(user), room);
  });
}

bool is_barred(const context& app, const socket& who, std::string_view room) {
  const client_state& state = state_of(who);
  return state.allowed.user && app.barred.has(*state.allowed.user, room, state.iat);
}

bool announces_removals(const context& app) {
  return app.how.has_hook(hook_type::connect) || app.how.has_hook(hook_type::join) ||
         app.how.has_hook(hook_type::event);
}

error_code announce(context& app, const removal& command) {
  if (!announces_removals(app)) return {};
  app.removals.add(command);
  return app.io.server_side_emit(removal_event, command);
}

task<hook_reply> ask_for_access(
    context& app, hook_type type, const socket& who, const std::optional<std::string>& user,
    const std::function<std::string()>& body,
    const std::function<bool(const hook_reply&, const removal_range&)>& is_outdated) {
  std::set<removal> repeated;  // came during each request so far
  for (int request = 1; request <= requests_max; ++request) {
    removal_range range{app.removals.position()};
    auto asking = app.call_hook(type, who, account_of(who, user), body());
    hook_reply reply = co_await asking;
    if (who.stop_token().stop_requested()) co_return hook_reply{hook_result::dropped};
    if (reply.result != hook_result::ok || !is_outdated(reply, range)) co_return reply;
    auto commands = app.removals.commands(range.since);
    if (request > 1)
      std::erase_if(commands, [&](const removal& one) { return !repeated.contains(one); });
    repeated = std::move(commands);
    if (request < requests_max) continue;
    range.excused = repeated;
    if (!is_outdated(reply, range)) co_return reply;
  }
  hook_reply given_up{hook_result::failed,
                      "different leave or disconnect commands have outdated 3 replies in a row"};
  app.hooks->warn(type, given_up);
  co_return given_up;
}

}  // namespace gossamer::backend
