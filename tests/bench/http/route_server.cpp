// The server of routes.mjs and flood.mjs, on one lane. ROUTES is the number of routes, and
// EVENTS_MAX the option events_per_second_max. express_server.mjs has the same routes.
#include <boost/describe.hpp>

#include "examples/common/serve.hpp"
#include <string>

namespace http = gossamer::http;

struct user {
  int id = 0;
  std::string name;
  std::string tenant;
};
BOOST_DESCRIBE_STRUCT(user, (), (id, name, tenant))
struct caller {
  std::string tenant;
};

namespace {

std::size_t number(const char* variable) {
  const char* text = std::getenv(variable);
  return text == nullptr ? 0 : std::stoul(text);
}

}  // namespace

int main() {
  gossamer::options how;
  how.lanes = 1;
  how.events_per_second_max = number("EVENTS_MAX");
  gossamer::server io(how);
  io.on("echo", [](gossamer::socket s, const gossamer::args& all) { s.emit("echo", all); });

  http::router users;
  users.use([](const http::routed_request& request) { request.attach(caller{"acme"}); });
  for (std::size_t i = 1; i < number("ROUTES"); ++i)
    users.get("/other" + std::to_string(i) + "/:id", [] {});
  users.get("/by-id/:id", [](http::param<"id", int> id, http::attached<caller> from) {
    return user{*id, "ada", from->tenant};
  });
  http::router api;
  api.use([](const auto& request, auto& response, auto& next) {
    if (request.header("Authorization") != "Bearer secret") return response.status(401).end();
    next();
  });
  api.use("/users", users);
  io.http().use([](const auto&, auto& response, auto& next) {
    response.header("X-Service", "bench");
    next();
  });
  io.http().use("/api", api);
  return examples::serve(io);
}
