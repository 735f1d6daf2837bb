// Keeps a removed client from getting its room back. A removal is a `leave` or `disconnect` of the
// HTTP API, and a bar revokes one room for a user's earlier tokens.
#include "gateway/program/backend/removals.hpp"

#include "gateway/program/backend/client_state.hpp"
#include "gateway/tokens/claims.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <fmt/ranges.h>
#include <utility>
#include <vector>

namespace gossamer::backend {
namespace {

constexpr event<removal> removal_event{"gossamer:removal"};
constexpr int requests_max = 3;

// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine keeps its arguments
task<> close_barred_members(context_ptr app, std::string user_room, std::string room) {
  if (app->io.sockets().room_size(user_room) == 0) co_return;
  const found_sockets members =
      co_await app->io.local().to(user_room).fetch_sockets(fetch_options{.with_handshakes = false});
  for (const remote_socket& remote : members) {
    if (!std::ranges::contains(remote.rooms(), room)) continue;
    const socket client(remote.ref());
    (void)client.post([app, client, room] {
      if (!is_in(client, room) || !is_barred(*app, client, room)) return;
      state_of(client).given_back.reset();
      close_for(*app, client, "barred", {room});
    });
  }
}

// Keeps the client from joining the command's rooms again. A command for all sockets only empties a
// room, so it does not shut out a socket that was not in it.
void forbid_rooms(context& app, const socket& client, const names& lost_rooms,
                  const socket_removal& command) {
  client_state& state = state_of(client);
  for (const auto& room : command.to.empty() ? lost_rooms : *command.rooms) {
    if (rule_for(room, state.allowed, app.config.join_rooms) != join_rule::allowed) continue;
    if (state.removed().add(room)) continue;
    state.removed_rooms.reset();
    return close_for(app, client, "too_many_removals");
  }
}

/// Returns the users that `to` names, and that `except` does not name.
names users_named_by(const command& instruction) {
  const std::set<std::string_view> spared(instruction.except.begin(), instruction.except.end());
  names users;
  for (const std::string& target : instruction.to) {
    if (is_user_room(target) && !spared.contains(target)) users.emplace_back(user_of_room(target));
  }
  return users;
}

/// Returns true if `except` may spare some sockets of a user, which a bar cannot tell from the
/// rest.
bool spares_sockets(const command& instruction) {
  return !std::ranges::all_of(instruction.except, is_user_room);
}

/// Removes the names that no user can have. Returns false if there were none.
bool erase_impossible(names& users) {
  return std::erase_if(users, [](const std::string& user) {
           return user.empty() || user.size() > tokens::user_bytes_max;
         }) != 0;
}

}  // namespace

void bar_changes::lift(const command& join) {
  names users = users_named_by(join);
  erase_impossible(users);
  if (users.empty() || spares_sockets(join)) return;
  pending_.push_back({change_kind::lift, app_.barred.lift(users, join.rooms)});
}

void bar_changes::set(const command& leave) {
  names users = users_named_by(leave);
  if (!leave.bar || users.empty() || leave.rooms.empty()) return;
  if (spares_sockets(leave))
    return note_missing_bars("except names a room or a socket, but a bar holds for a whole user");
  if (erase_impossible(users)) note_missing_bars("a user must have 1 to 128 bytes");
  const std::size_t pair_count = users.size() * leave.rooms.size();
  if (pair_count > pairs_max)
    return note_missing_bars(fmt::format("users times rooms must be at most {}", pairs_max));
  if (leave.until) {
    using span = std::chrono::duration<double>;
    const std::chrono::sys_time<span> until(span(leave.until.value()));
    pending_.push_back({change_kind::bar_with_end, app_.barred.revoke(users, leave.rooms, until)});
  } else {
    pending_.push_back({change_kind::bar, app_.barred.revoke(users, leave.rooms)});
  }
  pending_rooms_.insert(leave.rooms.begin(), leave.rooms.end());
  pending_pairs_ += pair_count;
}

// Until a node has a bar, an earlier token gets the room there, and with it the room's events. And
// a node closes a socket that has joined the room before the bar arrives. Commands for other rooms
// need not wait, except that the failure of a `leave` with `until` must end its batch.
bool bar_changes::must_precede(const command& next_command) const {
  if (pending_.empty()) return false;
  const auto is_pending = [this](const std::string& room) { return pending_rooms_.contains(room); };
  return pending_pairs_ >= pairs_max || std::ranges::any_of(next_command.to, is_pending) ||
         (next_command.op == route::join && std::ranges::any_of(next_command.rooms, is_pending)) ||
         (pending_.back().kind == change_kind::bar_with_end && !next_command.until);
}

task<std::optional<failure>> bar_changes::finish() {
  std::vector<change> changes = std::exchange(pending_, {});
  pending_rooms_.clear();
  pending_pairs_ = 0;
  for (change& begun : changes) {
    auto confirming = std::move(begun.confirming);
    const outcome<names> missing = co_await confirming;
    if (missing) {
      unconfirmed_.insert(missing->begin(), missing->end());
      continue;
    }
    const failure error = missing.error();
    if (begun.kind == change_kind::bar_with_end) co_return error;
    if (begun.kind == change_kind::lift) {
      warnings_.insert("the sockets have joined, but a bar may remain: " + error.message);
    } else {
      note_missing_bars(error.code == "too_many_revocations" ? "room_revocations_max is reached"
                                                             : error.message);
    }
  }
  co_return std::nullopt;
}

std::string bar_changes::warning() const {
  return fmt::format("{}", fmt::join(warnings_, ". "));
}

void bar_changes::note_missing_bars(const std::string& reason) {
  lacks_bars_ = true;
  if (warnings_.insert("the sockets have left, but tokens may still give the rooms: " + reason)
          .second)
    app_.access.add({"not_barred", "api", "", {}, reason});
}

void note_token_life(const context& app, std::optional<double> iat, double exp) {
  app.revoked.note_token(iat, exp);
  app.barred.note_token(iat, exp);
}

void serve_removals(const context_ptr& app) {
  auto main_nsp = app->io.sockets();
  main_nsp.on_server_event(removal_event,
                           [app](removal command) { app->removals.add(std::move(command)); });
  // The first lane handles the announcement, perhaps late. So the command is logged again here, on
  // the lane of its sockets.
  main_nsp.on_removal([app](const socket_removal& command, const std::vector<socket>& selected) {
    if (announces_removals(*app)) {
      app->removals.add({command.to.empty(), command.to, command.except, command.rooms});
    }
    if (!command.rooms) {
      const char* const cause = app->facts.is_fenced() ? "cut_off" : "api";
      for (const socket& client : selected) note_access(*app, client, "disconnected", cause);
      return;
    }
    if (selected.empty()) return;
    const detail::room_list removed(*command.rooms);
    for (const socket& client : selected) {
      const names lost_rooms = removed.joined_by(client.ref());
      for (const auto& room : lost_rooms) {
        note_access(*app, client, "removed", "api", {room});
        send_left_notice(client, room, "leave");
      }
      forbid_rooms(*app, client, lost_rooms, command);
    }
  });
  main_nsp.on_join_room([app](std::string_view room, const socket& client) {
    if (!client.connected()) return;
    auto& rooms = state_of(client).given_back;
    if (rooms) std::erase(*rooms, room);
    if (!is_barred(*app, client, room)) return;
    if (!rooms) rooms.emplace();
    rooms->emplace_back(room);
  });
  // If a revoked user still has sockets here, they have come since the command to disconnect, or
  // this node has missed that command. Admission decides which of them may return.
  app->revoked.on_revoke([app](const std::string& user) {
    const std::string room = room_of_user(user);
    if (app->io.sockets().room_size(room) != 0) (void)app->io.local().to(room).close_connections();
  });
  app->barred.on_revoke([app](const std::string& user, const std::string& room) {
    return close_barred_members(app, room_of_user(user), room);
  });
}

bool is_barred(const context& app, const socket& client, std::string_view room) {
  const client_state& state = state_of(client);
  return state.allowed.user && app.barred.has(*state.allowed.user, room, state.iat);
}

bool announces_removals(const context& app) {
  return app.config.has_hook(hook_type::connect) || app.config.has_hook(hook_type::join) ||
         app.config.has_hook(hook_type::event);
}

error_code announce(context& app, const removal& command) {
  if (!announces_removals(app)) return {};
  app.removals.add(command);
  return app.io.server_side_emit(removal_event, command);
}

task<hook_reply> ask_for_access(
    context& app, hook_type type, const socket& client, const std::optional<std::string>& user,
    const std::function<std::string()>& body,
    const std::function<bool(const hook_reply&, const removal_range&)>& is_outdated) {
  std::set<removal> repeated;  // The commands that came during every request so far.
  for (int request = 1; request <= requests_max; ++request) {
    removal_range range{app.removals.position()};
    hook_reply reply = co_await app.call_hook(type, client, account_of(client, user), body());
    if (client.stop_token().stop_requested()) co_return hook_reply{hook_result::dropped};
    if (reply.result != hook_result::ok || !is_outdated(reply, range)) co_return reply;
    auto commands = app.removals.commands(range.since);
    if (request > 1)
      std::erase_if(commands, [&](const removal& command) { return !repeated.contains(command); });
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
