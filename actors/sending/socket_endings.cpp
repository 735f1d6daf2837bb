#include "actors/sending/socket_endings.hpp"

#include "actors/table/callback_scope.hpp"
#include "actors/table/server_core.hpp"

#include <algorithm>

namespace gossamer::detail {

namespace {

void end_from(lane& home, socket_endings all, std::size_t first) {
  const std::size_t end = std::min(all.size(), first + endings_per_turn);
  for (const auto& [who, how] : std::span(all).subspan(first, end - first)) {
    (void)(how == socket_ending::close_connection
               ? close_connection(who)
               : disconnect(who, how == socket_ending::disconnect_and_close));
  }
  if (end == all.size()) return;
  (void)home.post([all = std::move(all), end](lane& here) mutable {
    const callback_scope scope(here);
    end_from(here, std::move(all), end);
  });
}

}  // namespace

void end_sockets(server_core& server, socket_endings all) {
  if (all.empty()) return;
  for (const auto& [who, how] : std::span(all).subspan(std::min(all.size(), endings_per_turn))) {
    socket_core* const socket = server.find(who);
    if (socket != nullptr && socket->ending < how) socket->ending = how;
  }
  lane& home = server.lanes().at(all.front().first.home);
  end_from(home, std::move(all), 0);
}

}  // namespace gossamer::detail
