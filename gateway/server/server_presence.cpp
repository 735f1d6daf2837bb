// The methods of the public class `presence`.
#include "actors/presence/presence_driver.hpp"
#include "gateway/server/server_parts.hpp"
#include "gossamer/presence.hpp"

#include <utility>

namespace gossamer {

presence::presence(server& io, std::string name, const presence_options& options)
    : nsp_(io.sockets().ref()),
      driver_(io.parts_->registry.add_presence(std::move(name), options)) {}

error_code presence::track_json(const socket& client, std::string_view room, std::string_view user,
                                std::string_view info) const {
  return driver_->track(client.ref(), room, user, info);
}

error_code presence::update_json(const socket& client, std::string_view room,
                                 std::string_view info) const {
  return driver_->update(client.ref(), room, info);
}

error_code presence::subscribe(const socket& client, std::string_view room) const {
  return driver_->subscribe(client.ref(), room);
}

void presence::leave(const socket& client, std::string_view room) const {
  driver_->leave(client.ref(), room);
}

presence_list presence::list(std::string_view room, std::size_t limit) const {
  return driver_->list(room, limit);
}

void presence::add_handler(std::function<void(const presence_change&)> handler) const {
  driver_->add_handler(std::move(handler));
}

}  // namespace gossamer
