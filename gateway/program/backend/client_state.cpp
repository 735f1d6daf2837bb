// Helpers for the handlers of backend mode, and the timer that ends a socket when its token
// expires.
#include "gateway/program/backend/client_state.hpp"

#include "gateway/program/backend/context.hpp"
#include "gateway/program/backend/hook_messages.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

// Timers do not notice when the wall clock is set, so an expiry is checked at least this often.
constexpr double timer_seconds_max = 600;

}  // namespace

account_id account_of(const socket& client, const std::optional<std::string>& user) {
  return user ? user_account(*user) : address_account(client.handshake().address());
}

std::uint64_t connection_key(const socket& client) {
  return detail::connection_key(client.ref());
}

std::string socket_json(const socket& client) {
  return socket_json(client.id(), client.data(), client.rooms());
}

names counted_rooms(const socket& client) {
  names rooms = client.rooms();
  std::erase_if(rooms, [id = client.id()](auto& room) { return room == id || is_user_room(room); });
  return rooms;
}

bool is_in(const socket& client, std::string_view room) {
  return detail::is_in_room(client.ref(), room);
}

void send_initial_events(const socket& client, const initial_events& events) {
  for (const auto& initial : events) client.emit(initial.name, initial.arguments);
}

task<> hold_events(const context& app, const socket& client, const names& rooms) {
  return detail::hold_events(client.ref(), rooms, [&app](std::size_t size_bytes) {
    return app.queue_bytes.reserve(size_bytes, account_id{}, app.held_share);
  });
}

void send_left_notice(const socket& client, const std::string& room, const char* reason) {
  client.emit(
      "gossamer:left",
      args(object_writer().add("room", room).add("reason", std::string_view(reason)).finish(), 1));
}

void note_access(context& app, const socket& client, const char* action, const char* cause,
                 names rooms) {
  app.access.add({action, cause, state_of(client).allowed.user.value_or(""), std::move(rooms)},
                 &client);
}

void close_for(context& app, const socket& client, const char* cause, names rooms) {
  note_access(app, client, "closed", cause, std::move(rooms));
  (void)client.close_connection();
}

void watch_expiry(context& app, const socket& client) {
  if (!client.connected()) return;
  client_state& state = state_of(client);
  state.expiry.cancel();
  const auto exp = state.allowed.exp;
  if (!exp) return;
  const double seconds_left = *exp - wall_seconds();
  if (seconds_left <= 0) return close_for(app, client, "token_expired");
  const bool is_near = seconds_left <= state.notice_seconds;
  const std::chrono::duration<double> wait(
      is_near ? seconds_left : std::min(seconds_left - state.notice_seconds, timer_seconds_max));
  state.expiry = app.io.after(std::chrono::ceil<milliseconds>(wait),
                              [&app, client] { watch_expiry(app, client); });
  // Each `exp` is announced once, or a client that refreshes with the same token would never pause.
  if (is_near && std::exchange(state.announced_exp, exp) != exp) {
    client.emit("gossamer:expiring", args(object_writer().add("exp", *exp).finish(), 1));
  }
}

}  // namespace gossamer::backend
