// Admits sockets, and puts each socket into the room of its user.
#include "app.hpp"

void serve_sockets(gossamer::nsp sockets) {
  sockets.use(authenticate);
  sockets.on_connection(
      [](gossamer::socket client) { client.join(room_of(client.data<user>().id)); });
}
