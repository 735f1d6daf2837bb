#include "gateway/program/backend/room_presence.hpp"

#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/room_pattern.hpp"

namespace gossamer::backend {
namespace {

void enter_presence(const context& app, const socket& who, std::string_view room) {
  if (!matches_room(app.how.presence_rooms, room) || room == who.id()) return;
  if (const auto& user = state_of(who).allowed.user) {
    const auto* const info = who.data().if_contains("info");
    const std::string shown = info == nullptr ? "{}" : to_json(*info);
    app.online->track(who, room, *user, raw_json{shown});
    app.online->update(who, room, raw_json{shown});
  }
  app.online->subscribe(who, room);
}

}  // namespace

void show_presence(const context& app, const socket& who) {
  for (const auto& room : who.rooms()) enter_presence(app, who, room);
}

void serve_presence(const context_ptr& app) {
  auto all = app->io.sockets();
  // Middleware joins rooms before the socket can get events.
  all.on_connection([app](const socket& who) { show_presence(*app, who); });
  all.on_join_room([app](std::string_view room, const socket& who) {
    if (who.connected()) enter_presence(*app, who, room);
  });
  all.on_leave_room(
      [app](std::string_view room, const socket& who) { app->online->leave(who, room); });
}

}  // namespace gossamer::backend
