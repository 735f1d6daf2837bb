// Passes a test's HTTP requests to the routes of a `testing::server`, without a connection.
#include "gateway/http/static_files.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gateway/server/server_inside.hpp"
#include "gateway/testing/include/gossamer/testing.hpp"

#include <fmt/format.h>
#include <future>
#include <utility>

namespace gossamer::testing {
namespace {

http::request request_of(std::string_view method, std::string_view target,
                         const request_options& options) {
  http::request request;
  request.method = http::method_from(method);
  if (request.method == http::method::other || !target.starts_with('/'))
    detail::fail(fmt::format("'{} {}' is no request such as 'GET /users'", method, target));
  request.target = target;
  request.peer = http::peer_address::from(std::array<std::uint8_t, 4>{127, 0, 0, 1}, 0);
  for (const auto& [name, value] : options.headers) request.headers.add(name, value);
  if (!request.headers.has("Host")) request.headers.add("Host", "localhost");
  if (options.json && !request.headers.has("Content-Type"))
    request.headers.add("Content-Type", "application/json");
  request.body = options.json ? to_json(*options.json) : options.body;
  request.content_length = request.body.size();
  if (!request.body.empty())
    request.headers.set("Content-Length", std::to_string(request.body.size()));
  return request;
}

void route(const http::router& routes, http::request request,
           const std::function<void(http::response)>& done) {
  const http::route_choice choice = routes.choose(request);
  if (request.body.size() > choice.body_bytes_max) {
    if (!choice.takes_oversize) return done(http::plain_response(413));
    request.body.clear();
  }
  if (auto* const functions = dynamic_cast<http::routing::dispatch*>(choice.handler.get()))
    return functions->run_in_memory(std::move(request), done);
  const auto* const files = dynamic_cast<const http::static_files*>(choice.handler.get());
  done(files != nullptr ? files->answer(request) : http::plain_response(501));
}

}  // namespace

http::response pending_response::get() const {
  if (!arrived())
    detail::fail("the route has not answered: if it waits for time or a client, use start_request");
  http::response response = **answer_;
  if (response.shared) response.body = std::exchange(response.shared, {}).payload();
  if (const auto source = std::exchange(response.source, nullptr)) {
    const auto content = std::make_shared<std::promise<std::optional<std::string>>>();
    source->read(0, source->size_bytes(),
                 [content](auto body) { content->set_value(std::move(body)); });
    auto body = content->get_future().get();
    if (!body) detail::fail("the file of the answer has shrunk or cannot be read");
    response.body = std::move(*body);
  }
  return response;
}

pending_response server::start_request(std::string_view method, std::string_view target,
                                       const request_options& options) {
  lane_group* const lanes = inside().lanes;
  if (lanes == nullptr) detail::fail("the server has stopped");
  pending_response pending;
  const auto home = lanes->at(0).shared_from_this();
  // A route may answer on any thread, so the response is posted to the event loop that the test
  // runs.
  const auto done = [home, slot = pending.answer_,
                     is_head = method == "HEAD"](http::response answer) {
    if (is_head)
      answer = {answer.status, answer.close, /*compressible=*/false, answer.headers, {}, {}};
    (void)home->post([slot, answer = std::move(answer)]() mutable { *slot = std::move(answer); });
  };
  (void)home->post([routes = http(), request = request_of(method, target, options), done] {
    route(routes, request, done);
  });
  run();
  return pending;
}

http::response server::request(std::string_view method, std::string_view target,
                               const request_options& options) {
  const pending_response pending = start_request(method, target, options);
  (void)world_.run_until([&pending] { return pending.arrived(); });
  return pending.get();
}

}  // namespace gossamer::testing
