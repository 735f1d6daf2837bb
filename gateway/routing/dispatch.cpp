// Runs the *steps* of one request: the middleware, handlers and error handlers that match it, as
// its *plan* lists them. They run on the lane of the connection. The *exchange* is the request as
// the HTTP server has it, and sends the answer.
#include "gateway/routing/dispatch.hpp"

#include "actors/table/callback_scope.hpp"
#include "actors/table/work_budget.hpp"
#include "gateway/http/exchange.hpp"
#include "gateway/http/percent.hpp"
#include "gateway/http/static_files.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/check.hpp"
#include "runtime/lanes/lane_call.hpp"

#include <algorithm>

namespace gossamer::http {
namespace {

constexpr std::size_t delivery_cost = 256;

// Merges `earlier` into `fields`. If both have a name, the value in `fields` wins, but the values
// of Set-Cookie and Vary add up.
void inherit(header_fields& fields, header_fields&& earlier) {
  if (earlier.empty()) return;
  if (fields.empty()) return std::swap(fields, earlier);
  header_fields merged_fields;
  merged_fields.reserve(earlier.text().size() + fields.text().size());
  earlier.each([&](std::string_view name, std::string_view value) {
    if (!fields.has(name) || equal_ignoring_case(name, "Set-Cookie")) {
      merged_fields.add(name, value);
    } else if (equal_ignoring_case(name, "Vary")) {
      each_list_item(value, [&](std::string_view item) { fields.vary(item); });
    }
  });
  merged_fields.append(fields);
  fields = std::move(merged_fields);
}

}  // namespace

std::shared_ptr<routed_state> make_routed(std::shared_ptr<exchange> incoming, route_params params) {
  auto dispatcher = std::make_shared<routing::dispatch>();
  dispatcher->adopt(std::move(incoming));
  dispatcher->given_params = std::move(params);
  return std::make_shared<routed_state>(std::move(dispatcher));
}

std::optional<std::string> routed_access::guarded_spelling(const routed_request& incoming,
                                                           routing::path_reading reading) {
  const routing::plan& plan = incoming.state_->dispatcher->plan();
  if (incoming.step_ >= plan.steps.size()) return std::nullopt;
  return routing::guarded_spelling(plan, plan.steps[incoming.step_].scope, reading);
}

routed_state::~routed_state() {
  if (answered) return;
  try {
    dispatcher->report_unanswered();
    deliver(plain_response(500));
  } catch (...) {  // Memory has run out. The exchange answers 500 when it is dropped.
  }
}

void routed_state::deliver(response&& final_answer) {
  if (answered.exchange(true)) return;
  inherit(final_answer.headers, std::move(kept_fields));
  if (receiver) return std::exchange(receiver, nullptr)(std::move(final_answer));
  dispatcher->send(std::move(final_answer));
}

void routed_state::deliver_file(response&& file) {
  if (earlier_field("Cache-Control")) file.headers.remove("Cache-Control");
  deliver(std::move(file));
}

void routed_state::keep_fields() {
  if (answer.headers.empty()) return;
  inherit(answer.headers, std::move(kept_fields));
  kept_fields = std::exchange(answer.headers, {});
}

namespace routing {

using kind = step::kind;

void report_on(lane& home, std::string_view name, const std::exception_ptr& exception) {
  const auto rethrow = [&] { std::rethrow_exception(exception); };
  if (home.is_current()) {
    (void)call_user(home, name, rethrow);
    return;
  }
  try {
    rethrow();
  } catch (...) {
    home.report_exception();
  }
}

response redirect_to(std::string_view path, const request& incoming) {
  return path_redirect(308, path, incoming);
}

response canonical_redirect(const request& incoming) {
  auto location = canonical_path(incoming.path());
  return location ? redirect_to(*location, incoming) : plain_response(404);
}

// Plans a request from its head. If nothing but a mounted handler applies, that handler gets the
// request directly.
route_choice dispatch::choose(std::shared_ptr<const table> routes, const request& head) {
  auto dispatcher = std::make_shared<dispatch>(std::move(routes), head);
  const auto limit = dispatcher->plan_.body_bytes_max;
  const auto refuses_body = [&head](const scope& candidate) {
    return candidate.inner != nullptr && candidate.inner->reads_body &&
           !candidate.inner->reads_body(head);
  };
  if ((head.chunked || head.content_length != 0) &&
      std::ranges::any_of(dispatcher->plan_.scopes, refuses_body))
    return {std::move(dispatcher), limit, /*takes_oversize=*/true, /*skips_body=*/true};
  const step& first = dispatcher->plan_.steps.front();
  if (first.type == kind::mounted && !dispatcher->routes_->has_use &&
      !dispatcher->routes_->on_not_found) {
    return {dispatcher->routes_->mounts[first.detail].handler, limit};
  }
  const bool has_middleware = dispatcher->routes_->has_use || dispatcher->routes_->on_error;
  return {std::move(dispatcher), limit, has_middleware};
}

dispatch::dispatch(std::shared_ptr<const table> routes, const request& head)
    : routes_(std::move(routes)), path_(head.path()), plan_(*routes_, head.method, path_) {}

// Only the lane may drop the exchange.
dispatch::~dispatch() {
  if (exchange_ != nullptr && !home_->is_current()) home_->dispose(std::move(exchange_));
}

void dispatch::adopt(std::shared_ptr<exchange> incoming) {
  GOSSAMER_CHECK(lane::current() != nullptr);
  home_ = lane::current()->shared_from_this();
  exchange_ = std::move(incoming);
  head_ = &exchange_->req();
  if (routes_ == nullptr) plan_.path = head_->path();
}

void dispatch::on_body(std::shared_ptr<exchange> incoming) {
  adopt(std::move(incoming));
  auto state = std::make_shared<routed_state>(shared_from_this());
  if (budget_ == nullptr) return proceed(std::move(state), 0);
  const detail::work_budget& budget = **budget_;
  const std::size_t size_bytes = head_->body.size() + head_->headers.text().size();
  if (!budget.is_roomy(size_bytes) &&
      !budget.admits(address_account(head_->peer.bytes()), 0, size_bytes)) {
    return state->deliver(
        default_answer(error(503, "overloaded", std::string(detail::work_budget::refusal_text))));
  }
  const detail::work_scope charged(*this, size_bytes);
  proceed(state, 0);
}

// A step may go on after the answer, when the connection sends its next request. So no byte is
// free.
std::shared_ptr<detail::work_holder> dispatch::holder_of_work() const {
  auto holder =
      std::make_shared<detail::work_holder>(*budget_, address_account(head_->peer.bytes()));
  holder->close();
  return holder;
}

void dispatch::run_in_memory(request incoming, std::function<void(response)> done) {
  home_ = lane::current()->shared_from_this();
  own_head_ = std::make_unique<request>(std::move(incoming));
  head_ = own_head_.get();
  proceed(std::make_shared<routed_state>(shared_from_this(), std::move(done)), 0);
}

void dispatch::on_abort(std::uint64_t number) {
  if (handed_to_ != nullptr) handed_to_->on_abort(number);
}

// Runs `call` on the request's lane, in the same kind of scope as a socket's handler. That scope
// makes a coroutine resume on this lane.
template <class Call>
void dispatch::on_lane(Call call) {
  auto call_in_scope = [this, call = std::move(call)]() mutable {
    if (detail::acting_lane() == home_.get() && in_scope_) return call();
    const detail::callback_scope scope(*home_);
    const handler_scope name_scope(*home_, plan_.name);
    const bool was_in_scope = std::exchange(in_scope_, true);
    call();
    in_scope_ = was_in_scope;
  };
  if (home_->is_current()) return call_in_scope();
  static_cast<void>(home_->post(std::move(call_in_scope), delivery_cost));
}

void dispatch::proceed(std::shared_ptr<routed_state> state, std::size_t step_index) {
  dispatch& self = *state->dispatcher;
  self.on_lane(
      [state = std::move(state), step_index] { state->dispatcher->run(state, step_index); });
}

void dispatch::fail(std::shared_ptr<routed_state> state, std::size_t step_index, error problem) {
  dispatch& self = *state->dispatcher;
  self.on_lane([&self, state = std::move(state), step_index, problem = std::move(problem)] {
    if (state->answered) return;
    const auto& steps = self.plan_.steps;
    for (auto i = step_index + 1; i < steps.size(); ++i) {
      if (steps[i].type != kind::error_handler || steps[i].detail > step_index) continue;
      self.failure = problem;
      state->answer = {};
      state->answer.status = problem.status();
      return self.call(state, i);
    }
    state->deliver(self.default_answer(problem));
  });
}

// The status and fields that the throwing function has set are dropped, because they were meant for
// another answer.
void dispatch::threw(const std::shared_ptr<routed_state>& state, std::uint32_t step_index,
                     const std::exception_ptr& exception) noexcept {
  try {
    if (!state->take_from(step_index)) return state->dispatcher->report(exception);
    state->awaiting_step = routed_state::no_step;
    fail(state, step_index, error(exception));
  } catch (...) {  // Memory has run out. The state answers 500 when it is destroyed.
  }
}

void dispatch::run(const std::shared_ptr<routed_state>& state, std::size_t step_index) {
  for (; step_index < plan_.steps.size() && !state->answered; ++step_index) {
    const step& current_step = plan_.steps[step_index];
    switch (current_step.type) {
      case kind::error_handler: continue;
      case kind::not_found_handler: state->answer.status = 404; [[fallthrough]];
      case kind::middleware:
      case kind::handler:
        if (head_->body.size() > current_step.detail ||
            (is_oversize() && current_step.detail != step::no_limit))
          return fail(state, step_index, error(413));
        return call(state, step_index);
      case kind::bad_escape:
        return fail(state, step_index,
                    error(400, "a parameter of the path is not percent-encoded UTF-8"));
      case kind::mounted:
        if (is_oversize()) return fail(state, step_index, error(413));
        if (runs_mounted(state, current_step)) return;
        continue;
      case kind::allow: {
        auto answer = head_->method == method::options ? response{} : plain_response(405);
        if (head_->method == method::options) answer.status = 204;
        answer.headers.add("Allow", plan_.allows[current_step.detail]);
        return state->deliver(std::move(answer));
      }
      case kind::canonical: return state->deliver(canonical_redirect(*head_));
      case kind::respelt:
        return state->deliver(redirect_to(plan_.spellings[current_step.detail], *head_));
      case kind::ambiguous:
        return state->deliver(default_answer(
            error(400, "ambiguous_path",
                  "the slashes or dot segments of a parameter lead to another route")));
      case kind::not_found: break;
    }
  }
  state->deliver(plain_response(404));
}

void dispatch::call(const std::shared_ptr<routed_state>& state, std::size_t step_index) {
  const routed_request incoming(state, static_cast<std::uint32_t>(step_index));
  responder answer(state);
  state->running_step = static_cast<std::uint32_t>(step_index);
  try {
    (*plan_.steps[step_index].call)(incoming, answer);
  } catch (...) {
    threw(state, static_cast<std::uint32_t>(step_index), std::current_exception());
  }
}

// Gives the request to a handler of `router::mount`. Returns false if that handler has static
// files, but not the requested file.
bool dispatch::runs_mounted(const std::shared_ptr<routed_state>& state, const step& current_step) {
  auto& handler = *plan_.scopes[current_step.scope].inner->mounts[current_step.detail].handler;
  if (const auto* const files = dynamic_cast<const static_files*>(&handler)) {
    if (!files->has(*head_)) return false;
    auto guarded_path = guarded_spelling(plan_, current_step.scope, path_reading::index_page);
    state->deliver_file(guarded_path ? redirect_to(*guarded_path, *head_) : files->answer(*head_));
    return true;
  }
  if (exchange_ == nullptr) {
    state->deliver(plain_response(501));
    return true;
  }
  // The mounted handler becomes the only owner of the exchange, so the client gets 500 if that
  // handler drops it.
  auto incoming = std::move(exchange_);
  own_head_ = std::make_unique<request>(*head_);
  head_ = own_head_.get();
  handed_to_ = &handler;
  state->deliver({});
  (void)call_user(*home_, "mounted handler", [&] {
    handler.on_head(incoming);
    if (incoming->open()) handler.on_body(std::move(incoming));
  });
  return true;
}

// Makes the answer for an error that no error handler has answered.
response dispatch::default_answer(const error& problem) const {
  if (problem.cause()) {
    report(problem.cause());
    return plain_response(500);
  }
  if (problem.status() == 500) {
    home_->log().warn("{} failed status={} code={} message={}", full_name(), problem.status(),
                      problem.code(), problem.message());
  }
  response answer;
  answer.status = problem.status();
  answer.headers.add("Content-Type", "application/json; charset=utf-8");
  answer.headers.add("X-Content-Type-Options", "nosniff");
  answer.body = R"({"error":{"code":)";
  append_json_string(answer.body, problem.code());
  answer.body += R"(,"message":)";
  append_json_string(answer.body, problem.message());
  answer.body += "}}";
  return answer;
}

void dispatch::send(response&& answer) {
  if (handed_to_ != nullptr) return;
  if (home_->is_current()) return exchange_->respond(std::move(answer));
  const std::size_t cost = delivery_cost + answer.body_bytes();
  static_cast<void>(home_->post(
      [self = shared_from_this(), answer = std::move(answer)]() mutable {
        self->exchange_->respond(std::move(answer));
      },
      cost));
}

// Returns the route's name for logs, including its mount path, such as `route /users/:id`.
std::string dispatch::full_name() const {
  std::string name(plan_.name);
  return name.insert(name.find(' ') + 1, url_encoded(plan_.path.substr(0, plan_.name_base_bytes)));
}

void dispatch::report(const std::exception_ptr& exception) const {
  report_on(*home_, full_name(), exception);
}

// Warns of a request that was dropped without an answer. There is no warning if the client has
// gone, as it has when the server stops.
void dispatch::report_unanswered() const {
  if (!home_->is_current() || exchange_ == nullptr || !exchange_->open()) return;
  home_->log().warn(
      "{} ended without an answer to {}, so the client gets 500: return a value, or call send, end "
      "or next",
      full_name(), text(head_->method));
}

}  // namespace routing
}  // namespace gossamer::http
