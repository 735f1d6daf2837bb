#include "gateway/routing/dispatch.hpp"

#include "actors/table/callback_scope.hpp"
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

// Fields of `earlier` yield to those of the same name, but cookies and Vary add up.
void inherit(header_fields& to, header_fields&& earlier) {
  if (earlier.empty()) return;
  if (to.empty()) return std::swap(to, earlier);
  header_fields all;
  all.reserve(earlier.text().size() + to.text().size());
  earlier.each([&](std::string_view name, std::string_view value) {
    if (!to.has(name) || equal_ignoring_case(name, "Set-Cookie")) {
      all.add(name, value);
    } else if (equal_ignoring_case(name, "Vary")) {
      each_list_item(value, [&](std::string_view item) { to.vary(item); });
    }
  });
  all.append(to);
  to = std::move(all);
}

}  // namespace

std::shared_ptr<routed_state> make_routed(std::shared_ptr<exchange> incoming, route_params params) {
  auto made = std::make_shared<routing::dispatch>();
  made->adopt(std::move(incoming));
  made->given_params = std::move(params);
  return std::make_shared<routed_state>(std::move(made));
}

std::optional<std::string> routed_access::guarded_spelling(const routed_request& of,
                                                           routing::path_reading how) {
  const routing::plan& plan = of.state_->of->plan();
  if (of.step_ >= plan.steps.size()) return std::nullopt;
  return routing::guarded_spelling(plan, plan.steps[of.step_].scope, how);
}

routed_state::~routed_state() {
  if (answered) return;
  try {
    of->report_unanswered();
    deliver(plain_response(500));
  } catch (...) {  // no memory: the exchange answers when it is dropped
  }
}

void routed_state::deliver(response&& final) {
  if (answered.exchange(true)) return;
  inherit(final.headers, std::move(kept));
  if (receiver) return std::exchange(receiver, nullptr)(std::move(final));
  of->send(std::move(final));
}

void routed_state::deliver_file(response&& file) {
  if (earlier_field("Cache-Control")) file.headers.remove("Cache-Control");
  deliver(std::move(file));
}

void routed_state::keep_fields() {
  if (answer.headers.empty()) return;
  inherit(answer.headers, std::move(kept));
  kept = std::exchange(answer.headers, {});
}

namespace routing {

using kind = step::kind;

void report_on(lane& home, std::string_view name, const std::exception_ptr& thrown) {
  const auto again = [&] { std::rethrow_exception(thrown); };
  if (home.is_current()) return (void)call_user(home, name, again);
  try {
    again();
  } catch (...) {
    home.report_exception();
  }
}

response redirect_to(std::string_view path, const request& wanted) {
  return path_redirect(308, path, wanted);
}

response canonical_redirect(const request& wanted) {
  auto location = canonical_path(wanted.path());
  return location ? redirect_to(*location, wanted) : plain_response(404);
}

route_choice dispatch::choose(std::shared_ptr<const table> routes, const request& head) {
  auto made = std::make_shared<dispatch>(std::move(routes), head);
  const auto limit = made->plan_.body_bytes_max;
  const auto refuses_body = [&head](const scope& one) {
    return one.inner != nullptr && one.inner->reads_body && !one.inner->reads_body(head);
  };
  if ((head.chunked || head.content_length != 0) &&
      std::ranges::any_of(made->plan_.scopes, refuses_body))
    return {std::move(made), limit, true, true};
  const step& first = made->plan_.steps.front();
  if (first.what == kind::mounted && !made->routes_->has_use && !made->routes_->on_not_found) {
    return {made->routes_->mounts[first.detail].handler, limit};
  }
  const bool has_middleware = made->routes_->has_use || made->routes_->on_error;
  return {std::move(made), limit, has_middleware};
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
  proceed(std::make_shared<routed_state>(shared_from_this()), 0);
}

void dispatch::run_in_memory(request wanted, std::function<void(response)> done) {
  home_ = lane::current()->shared_from_this();
  own_head_ = std::make_unique<request>(std::move(wanted));
  head_ = own_head_.get();
  proceed(std::make_shared<routed_state>(shared_from_this(), std::move(done)), 0);
}

void dispatch::on_abort(std::uint64_t number) {
  if (handed_to_ != nullptr) handed_to_->on_abort(number);
}

// A function is a callback like a socket's handlers, so its coroutine returns to the lane.
template <class Call>
void dispatch::on_lane(Call call) {
  auto there = [this, call = std::move(call)]() mutable {
    if (detail::acting_lane() == home_.get() && in_scope_) return call();
    const detail::callback_scope scope(*home_);
    const handler_scope named(*home_, plan_.name);
    const bool before = std::exchange(in_scope_, true);
    call();
    in_scope_ = before;
  };
  if (home_->is_current()) return there();
  static_cast<void>(home_->post(std::move(there), delivery_cost));
}

void dispatch::proceed(std::shared_ptr<routed_state> state, std::size_t at) {
  dispatch& self = *state->of;
  self.on_lane([state = std::move(state), at] { state->of->run(state, at); });
}

void dispatch::fail(std::shared_ptr<routed_state> state, std::size_t at, error why) {
  dispatch& self = *state->of;
  self.on_lane([&self, state = std::move(state), at, why = std::move(why)] {
    if (state->answered) return;
    const auto& steps = self.plan_.steps;
    for (auto i = at + 1; i < steps.size(); ++i) {
      if (steps[i].what != kind::error_handler || steps[i].detail > at) continue;
      self.failure = why;
      state->answer = {};
      state->answer.status = why.status();
      return self.call(state, i);
    }
    state->deliver(self.default_answer(why));
  });
}

// What the function has set is dropped: it was meant for another answer.
void dispatch::threw(const std::shared_ptr<routed_state>& state, std::uint32_t at,
                     const std::exception_ptr& thrown) noexcept {
  try {
    if (!state->take_from(at)) return state->of->report(thrown);
    state->awaiting = routed_state::no_step;
    fail(state, at, error(thrown));
  } catch (...) {  // no memory: the last handle answers
  }
}

void dispatch::run(const std::shared_ptr<routed_state>& state, std::size_t at) {
  for (; at < plan_.steps.size() && !state->answered; ++at) {
    const step& one = plan_.steps[at];
    switch (one.what) {
      case kind::error_handler: continue;
      case kind::not_found_handler: state->answer.status = 404; [[fallthrough]];
      case kind::middleware:
      case kind::handler:
        if (head_->body.size() > one.detail || (is_oversize() && one.detail != step::no_limit))
          return fail(state, at, error(413));
        return call(state, at);
      case kind::bad_escape:
        return fail(state, at, error(400, "a parameter of the path is not percent-encoded UTF-8"));
      case kind::mounted:
        if (is_oversize()) return fail(state, at, error(413));
        if (runs_mounted(state, one)) return;
        continue;
      case kind::allow: {
        auto answer = head_->method == method::options ? response{} : plain_response(405);
        if (head_->method == method::options) answer.status = 204;
        answer.headers.add("Allow", plan_.allows[one.detail]);
        return state->deliver(std::move(answer));
      }
      case kind::canonical: return state->deliver(canonical_redirect(*head_));
      case kind::respelt: return state->deliver(redirect_to(plan_.spellings[one.detail], *head_));
      case kind::ambiguous:
        return state->deliver(default_answer(
            error(400, "ambiguous_path",
                  "the slashes or dot segments of a parameter lead to another route")));
      case kind::not_found: break;
    }
  }
  state->deliver(plain_response(404));
}

void dispatch::call(const std::shared_ptr<routed_state>& state, std::size_t at) {
  const routed_request asked(state, static_cast<std::uint32_t>(at));
  responder answer(state);
  state->running = static_cast<std::uint32_t>(at);
  try {
    (*plan_.steps[at].call)(asked, answer);
  } catch (...) {
    threw(state, static_cast<std::uint32_t>(at), std::current_exception());
  }
}

bool dispatch::runs_mounted(const std::shared_ptr<routed_state>& state, const step& one) {
  auto& handler = *plan_.scopes[one.scope].inner->mounts[one.detail].handler;
  if (const auto* const files = dynamic_cast<const static_files*>(&handler)) {
    if (!files->has(*head_)) return false;
    auto guarded = guarded_spelling(plan_, one.scope, path_reading::index_page);
    state->deliver_file(guarded ? redirect_to(*guarded, *head_) : files->answer(*head_));
    return true;
  }
  if (exchange_ == nullptr) return state->deliver(plain_response(501)), true;
  // It has the exchange alone, so that dropping it gives 500.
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

response dispatch::default_answer(const error& why) const {
  if (why.cause()) {
    report(why.cause());
    return plain_response(500);
  }
  if (why.status() == 500) {
    home_->log().warn("{} failed status={} code={} message={}", full_name(), why.status(),
                      why.code(), why.message());
  }
  response made;
  made.status = why.status();
  made.headers.add("Content-Type", "application/json; charset=utf-8");
  made.headers.add("X-Content-Type-Options", "nosniff");
  made.body = R"({"error":{"code":)";
  append_json_string(made.body, why.code());
  made.body += R"(,"message":)";
  append_json_string(made.body, why.message());
  made.body += "}}";
  return made;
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

// `route /users/:id`
std::string dispatch::full_name() const {
  std::string name(plan_.name);
  return name.insert(name.find(' ') + 1, url_encoded(plan_.path.substr(0, plan_.name_base_bytes)));
}

void dispatch::report(const std::exception_ptr& thrown) const {
  report_on(*home_, full_name(), thrown);
}

// A request whose client has gone, as at the server's end, may well be dropped.
void dispatch::report_unanswered() const {
  if (!home_->is_current() || exchange_ == nullptr || !exchange_->open()) return;
  home_->log().warn(
      "{} ended without an answer to {}, so the client gets 500: return a value, or call send, end "
      "or next",
      full_name(), text(head_->method));
}

}  // namespace routing
}  // namespace gossamer::http
