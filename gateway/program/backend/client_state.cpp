#include "gateway/program/backend/client_state.hpp"

#include "gateway/program/backend/context.hpp"
#include "gateway/program/backend/hook_messages.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/time.hpp"

#include <algorithm>

namespace gossamer::backend {
namespace {

// Timers do not follow a wall clock that is set.
constexpr double timer_seconds_max = 600;

}  // namespace

account_id account_of(const socket& who, const std::optional<std::string>& user) {
  return user ? user_account(*user) : address_account(who.handshake().address());
}

std::uint64_t connection_key(const socket& who) {
  return detail::connection_key(who.ref());
}

std::string socket_json(const socket& who) {
  return socket_json(who.id(), who.data(), who.rooms());
}

names counted_rooms(const socket& who) {
  names rooms = who.rooms();
  std::erase_if(rooms, [id = who.id()](auto& room) { return room == id || is_user_room(room); });
  return rooms;
}

bool is_in(const socket& who, std::string_view room) {
  const names rooms = who.rooms();
  return std::ranges::find(rooms, room) != rooms.end();
}

void send_initial_events(const socket& who, const initial_events& all) {
  for (const auto& one : all) who.emit(one.name, one.arguments);
}

void tell_left(const socket& who, const std::string& room, const char* reason) {
  who.emit(
      "gossamer:left",
      args(object_writer().add("room", room).add("reason", std::string_view(reason)).finish(), 1));
}

void note_access(context& app, const socket& who, const char* what, const char* cause,
                 names rooms) {
  app.access.add({what, cause, state_of(who).allowed.user.value_or(""), std::move(rooms)}, &who);
}

void close_for(context& app, const socket& who, const char* cause, names rooms) {
  note_access(app, who, "closed", cause, std::move(rooms));
  (void)who.close_connection();
}

void watch_expiry(context& app, const socket& who) {
  if (!who.connected()) return;
  client_state& state = state_of(who);
  state.expiry.cancel();
  const auto exp = state.allowed.exp;
  if (!exp) return;
  const double left = *exp - wall_seconds();
  if (left <= 0) return close_for(app, who, "token_expired");
  const bool is_near = left <= state.notice_seconds;
  const std::chrono::duration<double> wait(
      is_near ? left : std::min(left - state.notice_seconds, timer_seconds_max));
  state.expiry =
      app.io.after(std::chrono::ceil<milliseconds>(wait), [&app, who] { watch_expiry(app, who); });
  // Only once, or a client that refreshes with the same token would do so without a pause.
  if (is_near && std::exchange(state.announced_exp, exp) != exp) {
    who.emit("gossamer:expiring", args(object_writer().add("exp", *exp).finish(), 1));
  }
}

}  // namespace gossamer::backend
