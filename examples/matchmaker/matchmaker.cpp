#include "matchmaker.hpp"

#include <memory>

struct waiting_player {
  std::string name;
  caf::actor socket;  // It may be on any node.
  caf::response_promise answer;
};

caf::behavior games::matchmaker(caf::event_based_actor* self, const gossamer::nsp& space) {
  const auto waiting = std::make_shared<waiting_player>();
  self->set_down_handler([waiting](const caf::down_msg& down) {
    if (waiting->socket == down.source) *waiting = {};
  });
  return {[self, space, waiting](const std::string& name) {
    const auto socket = caf::actor_cast<caf::actor>(self->current_sender());
    if (!waiting->socket || waiting->socket == socket) {
      if (!waiting->socket) self->monitor(socket);  // A waiting player may ask again.
      *waiting = {name, socket, self->make_response_promise()};
      return;
    }
    const std::string room = waiting->name + " and " + name + ", " + to_string(socket);
    for (const auto& player : {waiting->socket, socket})
      self->send(player, gossamer::join_rooms{{room}});
    waiting->answer.deliver(match{room, socket});
    self->make_response_promise().deliver(match{room, waiting->socket});
    self->send(gossamer::room_of(space, room), gossamer::make_event("start", room));
    *waiting = {};
  }};
}
