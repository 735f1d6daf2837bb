// One program for all nodes. ROLE says what a node serves: `web`, `sockets`, or by default both.
#include "../common/serve.hpp"
#include "app.hpp"

namespace http = gossamer::http;

int main() {
  const char* role_variable = std::getenv("ROLE");
  const std::string role = role_variable == nullptr ? "both" : role_variable;
  if (role != "web" && role != "sockets" && role != "both") {
    std::fprintf(stderr, "ROLE is web, sockets or both, not %s\n", role.c_str());
    return 2;
  }
  gossamer::options options;
  auto address = examples::address();
  gossamer::launched(options, address);
  options.cors.emplace();  // a page connects to other nodes than its own
  if (role == "web")
    options.allow_request = [](const auto&, const auto& decide) { decide(false, {}); };

  gossamer::server io(options);
  if (role != "web") serve_sockets(io.sockets());
  if (role != "sockets") {
    io.http().use(http::access_log(), http::cors());
    io.http().use("/users", users_router(io.sockets()));
    io.http().use("/admin", admin_application(io.sockets()));
  }
  if (role == "web") {  // nodes with a public_url have this route by themselves
    io.http().get("/assign", [&io](http::responder& response) {
      response.header("Cache-Control", "no-store");
      const auto url = io.assign_url();
      if (!url) throw http::error(503, "no node is ready");
      return boost::json::object{{"url", *url}};
    });
  }
  return examples::serve(io, address);
}
