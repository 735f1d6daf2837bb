#include "gateway/program/backend/room_presence.hpp"

#include "gateway/program/backend/client_state.hpp"
#include "gateway/program/backend/json_fields.hpp"
#include "runtime/base/room_pattern.hpp"

namespace gossamer::backend {
namespace {

void enter_presence(const context& app, const socket& client, std::string_view room) {
  if (!matches_room(app.config.presence_rooms, room) || room == client.id()) return;
  if (const auto& user = state_of(client).allowed.user) {
    const auto* const info = client.data().if_contains("info");
    const std::string info_json = info == nullptr ? "{}" : to_json(*info);
    app.presence_lists->track(client, room, *user, raw_json{info_json});
    app.presence_lists->update(client, room, raw_json{info_json});
  }
  app.presence_lists->subscribe(client, room);
}

}  // namespace

void show_presence(const context& app, const socket& client) {
  for (const auto& room : client.rooms()) enter_presence(app, client, room);
}

void serve_presence(const context_ptr& app) {
  auto main_nsp = app->io.sockets();
  // Middleware joins rooms before the socket can get events, so their presence begins only here.
  main_nsp.on_connection([app](const socket& client) { show_presence(*app, client); });
  main_nsp.on_join_room([app](std::string_view room, const socket& client) {
    if (client.connected()) enter_presence(*app, client, room);
  });
  main_nsp.on_leave_room([app](std::string_view room, const socket& client) {
    app->presence_lists->leave(client, room);
  });
}

}  // namespace gossamer::backend
