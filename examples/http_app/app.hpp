// The parts of the application, one in each file.
#pragma once

#include <boost/describe.hpp>

#include <gossamer/server.hpp>
#include <optional>
#include <string>

struct user {
  int id = 0;
  std::string name;
  bool is_admin = false;
};
BOOST_DESCRIBE_STRUCT(user, (), (id, name))

/// Middleware for routes and for sockets. It attaches the `user`.
gossamer::admission authenticate(const gossamer::handshake& request);
std::optional<user> find_user(int id);
/// Returns the room that has all sockets of the user, on any node.
inline std::string room_of(int id) {
  return "user:" + std::to_string(id);
}

gossamer::http::router users_router(const gossamer::nsp& sockets);
gossamer::http::application admin_application(const gossamer::nsp& sockets);
void serve_sockets(gossamer::nsp sockets);
