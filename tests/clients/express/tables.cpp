// Serves the route tables of a JSON file, each under /N. tables.mjs describes them, and builds the
// same with Express.
#include <boost/json/parse.hpp>

#include "examples/common/serve.hpp"
#include <fstream>
#include <iterator>
#include <stdexcept>

namespace {

namespace http = gossamer::http;
namespace json = boost::json;

std::string text(const json::value& of, const char* key) {
  return std::string(of.at(key).as_string());
}

struct trace {
  json::array calls;
};

void record(const http::routed_request& request, const json::value& spec) {
  json::object params;
  for (const char* name : {"a", "b", "*"}) params[name] = request.param(name);
  request.find<trace>()->calls.push_back(json::array{
      spec.at("id"), request.base_url(), request.path(), request.original_url(), params});
}

class builder {
 public:
  explicit builder(gossamer::server& io) : io_(io) {}

  http::router router_of(const json::value& spec) {
    if (!spec.at("is_app").as_bool()) return filled(http::router(), spec);
    http::application app({spec.at("case_sensitive").as_bool(), spec.at("strict").as_bool()});
    if (const auto* missing = spec.as_object().if_contains("not_found"))
      app.on_not_found(function_of(*missing));
    return filled(app, spec);
  }

 private:
  http::router filled(http::router to, const json::value& spec) {
    for (const auto& hook : spec.at("hooks").as_array())
      to.param(text(hook, "name"), function_of(hook));
    for (const auto& layer : spec.at("layers").as_array()) add(to, layer);
    if (const auto* handler = spec.as_object().if_contains("on_error"))
      to.on_error(function_of(*handler));
    return to;
  }

  void add(http::router& to, const json::value& layer) {
    const auto path = text(layer, "path");
    const auto& has = layer.as_object();
    if (const auto* inner = has.if_contains("router")) {
      const auto made = router_of(*inner);
      to.use(path, made);
      if (has.contains("again")) to.use(text(layer, "again"), made);
      return;
    }
    if (const auto* middleware = has.if_contains("use"))
      return to.use(path, function_of(*middleware));
    auto route = to.route(path);
    for (const auto& one : layer.at("route").as_array()) {
      const auto verb = text(one, "verb");
      if (verb == "get") route.get(function_of(one));
      if (verb == "post") route.post(function_of(one));
      if (verb == "options") route.options(function_of(one));
      if (verb == "all") route.any(function_of(one));
    }
  }

  http::route_function function_of(const json::value& spec) {
    const auto act = [spec, does = text(spec, "does")](const http::routed_request& request,
                                                       http::responder& response,
                                                       const http::route_next& next) {
      record(request, spec);
      if (does == "throw") throw std::runtime_error("as the table says");
      if (does == "fail") return next(http::error(418));
      if (does == "next") return next();
      response.status(spec.at("status").to_number<unsigned>()).end();
    };
    if (!spec.at("later").as_bool()) return act;
    return [act, &io = io_](const auto& request, auto& response, auto& next) -> gossamer::task<> {
      co_await io.blocking([] {});
      act(request, response, next);
    };
  }

  gossamer::server& io_;
};

}  // namespace

int main(int, char** argv) {
  std::ifstream file(argv[1]);
  json::parse_options deep;
  deep.max_depth = 100;
  const auto tables = json::parse(std::string(std::istreambuf_iterator<char>(file), {}), {}, deep);
  gossamer::options how;
  how.log = gossamer::logger::none();
  gossamer::server io(how);
  io.http().use([](const auto& request, auto& response, auto& next) -> gossamer::task<> {
    const trace& mine = request.attach(trace{});
    co_await next;
    response.header("X-Trace", gossamer::to_json(mine.calls));
  });
  builder make(io);
  std::size_t number = 0;
  for (const auto& one : tables.as_array()) {
    io.http().use("/" + std::to_string(number++), make.router_of(one));
  }
  return examples::serve(io);
}
