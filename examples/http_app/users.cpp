// A router: profiles, and messages to a user's sockets.
#include "app.hpp"

namespace http = gossamer::http;

// begin: users
struct message {
  std::string text;
};
BOOST_DESCRIBE_STRUCT(message, (), (text))

http::router users_router(const gossamer::nsp& sockets) {
  http::router users;
  users.use(authenticate);
  users.get("/me", [](http::attached<user> caller) { return *caller; });
  users.get("/:id", [](http::param<"id", int> id) { return find_user(*id); });
  users.post("/:id/messages", [sockets](http::param<"id", int> id, http::attached<user> sender,
                                        const message& body) {
    if (!find_user(*id)) throw http::error(404, "there is no such user");
    sockets.to(room_of(*id)).emit("message", sender->name, body.text);
  });
  return users;
}
// end
