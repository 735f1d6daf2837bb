// The handles that an HTTP handler gets: the request, the responder and `next`. They share a
// `routed_state`. A *step* is one function that the request passes, and its *scopes* are the route
// and the routers around it.
#include "gossamer/http/responder.hpp"

#include "gateway/http/cookie.hpp"
#include "gateway/http/percent.hpp"
#include "gateway/http/static_files.hpp"
#include "gateway/routing/arguments_text.hpp"
#include "gateway/routing/disk_files.hpp"
#include "gateway/routing/dispatch.hpp"
#include "gossamer/ascii.hpp"
#include "gossamer/waiting.hpp"

#include <algorithm>
#include <stdexcept>

namespace gossamer::http {

// ---- the request ----

const request& routed_request::raw() const {
  return state_->dispatcher->head();
}
http::method routed_request::method() const {
  return raw().method;
}
const std::string& routed_request::body() const {
  if (state_->dispatcher->is_oversize()) throw error(413);
  return raw().body;
}
std::string routed_request::ip() const {
  return raw().peer.ip();
}
bool routed_request::secure() const {
  return raw().secure;
}
std::string_view routed_request::original_url() const {
  return raw().target;
}

std::string_view routed_request::base_url() const {
  std::size_t size = 0;
  state_->dispatcher->each_scope(step_, [&](const routing::scope& own_scope) {
    size = own_scope.base_bytes;
    return true;
  });
  return state_->dispatcher->plan().path.substr(0, size);
}

std::string_view routed_request::path() const {
  const auto rest = state_->dispatcher->plan().path.substr(base_url().size());
  return rest.empty() ? "/" : rest;
}

std::optional<std::string> routed_access::param(const routed_request& incoming,
                                                std::string_view name) {
  const routing::dispatch& dispatcher = *incoming.state_->dispatcher;
  for (const auto& [key, value] : dispatcher.given_params) {
    if (key == name) return value;
  }
  std::optional<std::string> parameter;
  dispatcher.each_scope(incoming.step_, [&](const routing::scope& scope) {
    for (auto i = scope.first_capture; i != scope.end_capture && !parameter; ++i) {
      const auto& [key, raw] = dispatcher.plan().captures[i];
      if (key == name) parameter = percent_decoded(raw).value_or(std::string(raw));
    }
    return parameter.has_value();
  });
  return parameter;
}

std::string routed_request::param(std::string_view name) const {
  return routed_access::param(*this, name).value_or("");
}

std::optional<std::string> routed_request::query(std::string_view name) const {
  return query_parameter(raw().query(), name);
}

std::optional<std::string> routed_request::form(std::string_view name) const {
  return routing::has_form_type(raw()) ? query_parameter(body(), name) : std::nullopt;
}

std::optional<std::string> routed_request::header(std::string_view name) const {
  return raw().headers.combined(name);
}

std::optional<std::string> routed_request::cookie(std::string_view name) const {
  const auto field = raw().headers.combined("Cookie");
  return field ? find_cookie(*field, name) : std::nullopt;
}

void routed_request::keep(const void* type, std::shared_ptr<void> value) const {
  state_->dispatcher->attached.emplace_back(type, std::move(value));
}

// Returns the latest value of this type that was attached to the request, or null.
void* routed_request::kept(const void* type) const {
  const auto& attachments = state_->dispatcher->attached;
  const auto entry =
      std::find_if(attachments.rbegin(), attachments.rend(),
                   [type](const auto& attachment) { return attachment.first == type; });
  return entry == attachments.rend() ? nullptr : entry->second.get();
}

// Returns the value of this type that the nearest enclosing application has set, or null.
const void* routed_request::set_above(const void* type) const {
  const void* value = nullptr;
  state_->dispatcher->each_scope(step_, [&](const routing::scope& scope) {
    if (scope.inner == nullptr) return false;
    const auto entry = scope.inner->values.find(type);
    if (entry != scope.inner->values.end()) value = entry->second.get();
    return value != nullptr;
  });
  return value;
}

// ---- the answer ----

responder& responder::status(unsigned code) {
  state_->answer.status = code >= 200 && code <= 599 ? code : 500;
  return *this;
}

responder& responder::header(std::string_view name, std::string_view value) {
  if (!std::all_of(name.begin(), name.end(), is_token_char)) return *this;
  for (const std::string_view framing_field :
       {"Content-Length", "Transfer-Encoding", "Connection", "Keep-Alive"}) {
    if (equal_ignoring_case(name, framing_field)) return *this;
  }
  if (equal_ignoring_case(name, "Content-Type")) state_->has_awaited_type = false;
  state_->answer.headers.set(name, value);
  return *this;
}

responder& responder::type(std::string_view content_type) {
  const bool is_extension = !content_type.empty() && !content_type.contains('/');
  return header("Content-Type",
                is_extension ? content_type_of("." + std::string(content_type)) : content_type);
}

responder& responder::cookie(std::string_view name, std::string_view value,
                             cookie_options options) {
  if (!is_cookie_name(name)) {
    throw std::invalid_argument("gossamer: a cookie's name has no spaces and no separators");
  }
  options.name = name;
  state_->answer.headers.add("Set-Cookie", set_cookie(options, value));
  return *this;
}

responder& responder::clear_cookie(std::string_view name, cookie_options options) {
  options.max_age.reset();
  options.expires = 0;
  return cookie(name, "", std::move(options));
}

namespace {

// After `co_await next`, the answer has the body of the later functions. This drops that body's
// source and the fields that describe it, because the middleware sends another body.
void drop_awaited_body(routed_state& state) {
  if (state.awaiting_step == routed_state::no_step) return;
  auto& answer = state.answer;
  answer.shared = {};
  answer.source = nullptr;
  if (answer.status == 206) answer.status = 200;
  if (state.has_awaited_type) answer.headers.remove("Content-Type");
  for (const auto* name : {"Content-Encoding", "Content-Length", "Content-Range", "ETag"})
    answer.headers.remove(name);
}

void answer_with_file(const std::shared_ptr<routed_state>& state, routing::file_place place) {
  if (state->answered || state->opens_file.exchange(true)) return;
  drop_awaited_body(*state);
  state->answer.body.clear();
  state->awaiting_step = routed_state::no_step;
  const auto step = state->running_step.exchange(routed_state::no_step);
  routing::open_file(
      state->dispatcher->home(), std::move(place),
      [state, step, answer = std::exchange(state->answer, {})](const routing::opened_file& file) {
        if (file.fd != nullptr) return state->deliver(routing::file_answer(*state, file, answer));
        state->opens_file = false;
        routing::dispatch::fail(state, step, file.failure.value_or(error(404)));
      });
}

void set_body(routed_state& state, std::string_view body, std::string_view default_type) {
  auto& answer = state.answer;
  answer.body = body;
  drop_awaited_body(state);
  if (!answer.headers.has("Content-Type") && !state.earlier_field("Content-Type")) {
    answer.headers.add("Content-Type", default_type);
  }
}

}  // namespace

void responder::send(std::string_view body) {
  if (state_->answered || state_->opens_file) return;
  set_body(*state_, body, "text/plain; charset=utf-8");
  finish();
}

void responder::json(std::string_view text) {
  if (state_->answered || state_->opens_file) return;
  set_body(*state_, text, "application/json; charset=utf-8");
  finish();
}

void responder::send_file(std::string directory, std::string_view name) {
  if (name.starts_with('/')) name.remove_prefix(1);
  answer_with_file(state_, {std::move(directory), std::string(name)});
}

void responder::send_file(std::string path) {
  answer_with_file(state_, {std::nullopt, std::move(path)});
}

void responder::end() {
  finish();
}

void responder::redirect(std::string_view location) {
  if (has_ambiguous_host(location)) return respond(plain_response(400));
  if (state_->answer.status / 100 != 3) status(302);
  header("Location", url_encoded(location));
  finish();
}

void responder::respond(response&& answer) {
  if (!state_->opens_file) state_->deliver(std::move(answer));
}

response& responder::current() {
  return state_->answer;
}

void responder::finish() {
  if (!state_->opens_file) state_->deliver(std::exchange(state_->answer, {}));
}

// ---- passing on ----

void route_next::operator()() const {
  const auto& state = routed_access::state(request_);
  const auto step = routed_access::step(request_);
  if (!state->take_from(step)) return;
  state->keep_fields();
  if (std::exchange(state->awaiting_step, routed_state::no_step) == step)
    return responder(state).end();
  const auto& steps = state->dispatcher->plan().steps;
  // After an error handler, `next()` passes the error on. It must not run later routes, because the
  // middleware that has failed may be what protects them.
  if (steps[step].type == routing::step::kind::error_handler) {
    return routing::dispatch::fail(state, step, state->dispatcher->failure.value_or(error()));
  }
  routing::dispatch::proceed(state, step + 1);
}

void route_next::operator()(error problem) const {
  const auto& state = routed_access::state(request_);
  const auto step = routed_access::step(request_);
  if (!state->take_from(step)) {
    if (problem.cause()) state->dispatcher->report(problem.cause());
    return;
  }
  if (std::exchange(state->awaiting_step, routed_state::no_step) != step) state->keep_fields();
  routing::dispatch::fail(state, step, std::move(problem));
}

namespace {

// Implements `co_await next`: runs the later steps with a state of their own, and then gives their
// answer to the waiting step.
// NOLINTNEXTLINE(performance-unnecessary-value-param): a coroutine keeps its arguments
task<> await_answer(routed_request incoming) {
  const auto& state = routed_access::state(incoming);
  const auto step = routed_access::step(incoming);
  if (state->awaiting_step == step || !state->take_from(step)) co_return;
  state->keep_fields();
  auto answer = co_await completion<response>([&](auto done) {
    auto later_state = std::make_shared<routed_state>(state->dispatcher, std::move(done));
    later_state->answer.status = state->answer.status;
    later_state->awaiting_fields = state->kept_fields;
    later_state->awaiting_fields.append(state->awaiting_fields);
    later_state->running_step = step;
    route_next(routed_request(std::move(later_state), step))();
  });
  state->answer = std::move(answer);
  state->awaiting_step = step;
  state->has_awaited_type = true;
  state->running_step = step;
}

}  // namespace

task<> route_next::operator co_await() const {
  return await_answer(request_);
}

}  // namespace gossamer::http
