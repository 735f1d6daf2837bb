// Routes that must not compile; see refused.cpp.
// clang-format off
#include <gossamer/http.hpp>
#include <gossamer/server.hpp>
#include <string>

namespace http = gossamer::http;

void routes(http::router app, http::router inner, http::responder out, std::string text) {
  app.use("/inner", inner);
  app.use([text](auto&, auto&, auto& next) { next(); });
  app.on_error([](auto&, auto&, auto& response, auto&) { response.end(); });
  out.json(boost::json::object{{"ok", true}});
  out.json({text.data(), text.size()});
  app.get("/:id", [](auto&, http::param<"id", int>) {});  // refused: beside a typed parameter, write http::routed_request
  app.get("/:id", [text](http::param<"id", int>, auto&) {});  // refused: beside a typed parameter, write http::routed_request
  app.use([](auto&, auto&, auto&, auto&) {});  // refused: goes to on_error(function)
  app.use([](auto&, auto&, gossamer::next) {});  // refused: a route takes http::route_next
  app.get("/", [](http::routed_request, gossamer::next) {});  // refused: a route takes http::route_next
  out.json({{"ok", true}});  // refused: write json(boost::json::object
  out.json({{"name", text}, {"tags", {1, 2}}});  // refused: write json(boost::json::object
  app.get("/inner", inner);  // refused: mount it with use(path, router)
}
