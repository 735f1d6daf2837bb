// HTTP requests to a server for tests.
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
                         const request_options& how) {
  http::request made;
  made.method = http::method_from(method);
  if (made.method == http::method::other || !target.starts_with('/'))
    detail::fail(fmt::format("'{} {}' is no request such as 'GET /users'", method, target));
  made.target = target;
  made.peer = http::peer_address::from(std::array<std::uint8_t, 4>{127, 0, 0, 1}, 0);
  for (const auto& [name, value] : how.headers) made.headers.add(name, value);
  if (!made.headers.has("Host")) made.headers.add("Host", "localhost");
  if (how.json && !made.headers.has("Content-Type"))
    made.headers.add("Content-Type", "application/json");
  made.body = how.json ? to_json(*how.json) : how.body;
  made.content_length = made.body.size();
  if (!made.body.empty()) made.headers.set("Content-Length", std::to_string(made.body.size()));
  return made;
}

void route(const http::router& routes, http::request wanted,
           const std::function<void(http::response)>& done) {
  const http::route_choice chosen = routes.choose(wanted);
  if (wanted.body.size() > chosen.body_bytes_max) {
    if (!chosen.takes_oversize) return done(http::plain_response(413));
    wanted.body.clear();
  }
  if (auto* const functions = dynamic_cast<http::routing::dispatch*>(chosen.handler.get()))
    return functions->run_in_memory(std::move(wanted), done);
  const auto* const files = dynamic_cast<const http::static_files*>(chosen.handler.get());
  done(files != nullptr ? files->answer(wanted) : http::plain_response(501));
}

}  // namespace

http::response pending_response::get() const {
  if (!arrived())
    detail::fail("the route has not answered: if it waits for time or a client, use start_request");
  http::response whole = **answer_;
  if (whole.shared) whole.body = std::exchange(whole.shared, {}).payload();
  if (const auto source = std::exchange(whole.source, nullptr)) {
    const auto content = std::make_shared<std::promise<std::optional<std::string>>>();
    source->read(0, source->size_bytes(),
                 [content](auto read) { content->set_value(std::move(read)); });
    auto read = content->get_future().get();
    if (!read) detail::fail("the file of the answer has shrunk or cannot be read");
    whole.body = std::move(*read);
  }
  return whole;
}

pending_response server::start_request(std::string_view method, std::string_view target,
                                       const request_options& how) {
  lane_group* const lanes = inside().lanes;
  if (lanes == nullptr) detail::fail("the server has stopped");
  pending_response made;
  const auto home = lanes->at(0).shared_from_this();
  // A route may answer on any thread.
  const auto done = [home, into = made.answer_, is_head = method == "HEAD"](http::response answer) {
    if (is_head) answer = {answer.status, answer.close, false, answer.headers, {}, {}};
    (void)home->post([into, answer = std::move(answer)]() mutable { *into = std::move(answer); });
  };
  (void)home->post([routes = http(), wanted = request_of(method, target, how), done] {
    route(routes, wanted, done);
  });
  run();
  return made;
}

http::response server::request(std::string_view method, std::string_view target,
                               const request_options& how) {
  const pending_response pending = start_request(method, target, how);
  (void)world_.run_until([&pending] { return pending.arrived(); });
  return pending.get();
}

}  // namespace gossamer::testing
