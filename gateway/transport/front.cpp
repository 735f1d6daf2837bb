// Takes the Engine.IO requests of one lane through the middlewares and checks. A handshake then
// opens a session, and any other request goes to the *owner*, the lane or node of its session.
#include "gateway/transport/front.hpp"

#include "gateway/engineio/query.hpp"
#include "gateway/engineio/request.hpp"
#include "gateway/http/connection.hpp"
#include "gateway/transport/answers.hpp"
#include "gateway/transport/engine_base.hpp"
#include "gateway/transport/handshake.hpp"
#include "gateway/transport/websocket_stream.hpp"
#include "gateway/websocket/extensions.hpp"
#include "gateway/websocket/handshake.hpp"
#include "runtime/lanes/lane_call.hpp"

#include <atomic>
#include <chrono>
#include <utility>
#include <vector>

namespace gossamer::transport {
namespace {

engineio::http_method method_of(const http::request& head) {
  if (head.method == http::method::get) return engineio::http_method::get;
  if (head.method == http::method::post) return engineio::http_method::post;
  return engineio::http_method::other;
}

engineio::request parse(const http::request& head, engineio::request_form form) {
  return engineio::parse_request(method_of(head), form, head.target);
}

std::string_view origin_of(const http::request& head) {
  return head.header("origin").value_or(std::string_view{});
}

session_request::kind kind_of(const waiting_request& pending) {
  using kind = session_request::kind;
  switch (pending.parameters.method) {
    case engineio::http_method::get: return kind::poll;
    case engineio::http_method::post:
      return pending.exchange->complete() ? kind::post : kind::post_begins;
    case engineio::http_method::other: return kind::other_method;
  }
  return kind::other_method;
}

}  // namespace

front::front(engine_base& owner, lane& home, lane_sessions& sessions, session_owner& owners,
             lane_counters& counters)
    : engine_(owner), home_(home), sessions_(sessions), owners_(owners), counters_(counters) {}

// ---- requests ----

// A session learns of a POST before its body arrives, so that no WebSocket data overtakes it.
void front::on_head(const std::shared_ptr<http::exchange>& incoming) {
  if (incoming->complete() || incoming->req().method != http::method::post) return;
  const auto parameters = parse(incoming->req(), engineio::request_form::http);
  if (!parameters.has_sid) return;
  begin(waiting_[incoming->number()], incoming, parameters);
}

void front::on_body(const std::shared_ptr<http::exchange>& incoming) {
  const auto [entry, is_new] = waiting_.try_emplace(incoming->number());
  waiting_request& pending = entry->second;
  if (is_new) {
    using engineio::request_form;
    const auto form = incoming->is_upgrade() ? request_form::upgrade : request_form::http;
    return begin(pending, incoming, parse(incoming->req(), form));
  }
  if (!pending.undecided) send_to_owner(pending, session_request::kind::post_body);
}

void front::begin(waiting_request& pending, const std::shared_ptr<http::exchange>& incoming,
                  const engineio::request& parameters) {
  pending.exchange = incoming;
  pending.parameters = parameters;
  pending.is_foreign = engine_.screen(home_, incoming->req(), parameters);
  pending.middlewares = middlewares();
  if (run_middlewares(pending)) proceed(pending);
}

// Checks and routes a request that has passed all middlewares.
void front::proceed(waiting_request& pending) {
  const http::request& head = pending.exchange->req();
  if (const auto reason =
          engineio::refuses(engine_.options(), pending.parameters, origin_of(head))) {
    return refuse(pending, *reason);
  }
  pending.coding = coding_for(head);
  if (!pending.parameters.has_sid) return handshake(pending);
  if (pending.parameters.upgrade()) return join_websocket(pending);
  add_headers(head, pending);
  send_to_owner(pending, kind_of(pending));
}

// Chooses the compression of the answer. This happens before the answer exists, since a waiting
// poll frees its request.
http::coding front::coding_for(const http::request& head) const {
  if (!engine_.options().http_compression) return http::coding::identity;
  const auto accepted = head.headers.joined("accept-encoding");
  return http::choose_quick_coding(accepted);
}

void front::add_headers(const http::request& head, waiting_request& pending) {
  const auto& hook = engine_.options().headers;
  if (!hook) return;
  (void)call_user(home_, "headers", [&] { hook(head, pending.extra_fields); });
}

void front::send_to_owner(waiting_request& pending, session_request::kind type) {
  using kind = session_request::kind;
  http::request& incoming = pending.exchange->req();
  session_request request;
  request.type = type;
  request.key = {pending.exchange->number(), home_.index()};
  if (const auto* const connection = pending.exchange->connection_or_null()) {
    request.account = connection->account();
  } else if (type == kind::poll && sessions_.has(*pending.parameters.sid)) {
    // A Node application relays the poll. The session outlives that process for a moment, in which
    // a repeated poll could fetch later messages.
    request.is_confirmed_later = pending.is_confirmed_later = true;
  }
  request.parameters = pending.parameters;
  if (pending.parameters.method == engineio::http_method::post) {
    request.octet_stream = incoming.header("content-type") == "application/octet-stream";
    if (type != kind::post_begins) request.body = std::move(incoming.body);
  }
  pending.exchange->drop_request();
  pending.at_owner = true;
  // forward() may destroy `pending`, because a session on this lane may answer at once.
  const std::uint64_t number = request.key.number;
  const engineio::request parameters = request.parameters;
  const auto outcome = owners_.forward(std::move(request));
  if (outcome == forward_result::sent) return;
  if (outcome == forward_result::busy) {
    // A session cannot continue without this body. It ends as if the client had aborted the POST.
    if (type == kind::post) notify_owner(number, parameters, kind::post_begins);
    notify_owner(number, parameters, kind::aborted);
    return answer(number, empty_answer(503));
  }
  const auto entry = waiting_.find(number);
  if (entry != waiting_.end()) refuse(entry->second, engineio::errc::unknown_sid);
}

void front::notify_owner(std::uint64_t number, const engineio::request& parameters,
                         session_request::kind type) {
  session_request request;
  request.type = type;
  request.key = {number, home_.index()};
  request.parameters = parameters;
  static_cast<void>(owners_.forward(std::move(request)));
}

void front::on_abort(std::uint64_t number) {
  const auto entry = waiting_.extract(number);
  if (!entry) return;
  const waiting_request& pending = entry.mapped();
  if (pending.at_owner) notify_owner(number, pending.parameters, session_request::kind::aborted);
}

// ---- answers ----

void front::answer(std::uint64_t number, http::response&& content) {
  const auto entry = waiting_.find(number);
  if (entry != waiting_.end()) answer(entry->second, std::move(content));
}

void front::answer(session_answer&& response) {
  const auto entry = waiting_.find(response.key.number);
  if (entry == waiting_.end()) {
    if (response.on_write) response.on_write(/*is_written=*/false);
    return;
  }
  if (response.is_unknown) return refuse(entry->second, engineio::errc::unknown_sid);
  http::connection* const connection = entry->second.exchange->connection_or_null();
  if (connection != nullptr && response.account) connection->charge_to(*response.account);
  if (response.is_pending) return;
  waiting_request& pending = entry->second;
  if (response.on_write) {
    pending.exchange->watch_write(std::move(response.on_write));
  } else if (pending.is_confirmed_later) {
    pending.exchange->watch_write(confirmation_of(pending));
  }
  answer(pending, std::move(response.content));
}

// Makes a listener that tells a session of this lane what has become of the answer to its poll.
http::write_listener front::confirmation_of(const waiting_request& poll) {
  return [weak = weak_from_this(), parameters = poll.parameters,
          key = request_key{poll.exchange->number(), home_.index()}](bool is_written) {
    using kind = session_request::kind;
    const kind type = is_written ? kind::passed_on : kind::aborted;
    if (const auto self = weak.lock())
      self->sessions_.handle({type, /*octet_stream=*/false, key, parameters, {}});
  };
}

void front::answer(waiting_request& pending, http::response&& content) {
  if (pending.coding != http::coding::identity) {
    http::compress(content, pending.coding, *engine_.options().http_compression);
  }
  append(content.headers, pending.extra_fields);
  const auto exchange = std::move(pending.exchange);
  waiting_.erase(exchange->number());
  exchange->respond(std::move(content));
}

void front::refuse(waiting_request& pending, engineio::errc reason, std::string_view text) {
  const auto refusal = engineio::refuse(reason, pending.parameters.form, text);
  counters_.refusals[static_cast<std::size_t>(refusal.code)].add();
  engine_.options().log.debug("request refused code={} reason={}", refusal.code, refusal.context);
  const http::exchange& exchange = *pending.exchange;
  engine_.report_refusal(home_,
                         {.refusal = refusal,
                          .request = exchange.has_request() ? &exchange.req() : nullptr,
                          .sid = pending.parameters.sid ? pending.parameters.sid->text() : ""});
  answer(pending, refusal_answer(refusal, pending.parameters.form));
}

// ---- handshakes ----

// Begins a handshake, which may have to wait for the application's `allow_request`.
void front::handshake(waiting_request& pending) {
  if (engine_.closing() || pending.exchange->is_surplus())
    return answer(pending, empty_answer(503));
  if (!admits_address(pending)) return;
  pending.handshake =
      make_handshake(pending.exchange->req(), static_cast<std::int64_t>(wall_microseconds() / 1000),
                     pending.is_foreign);
  const auto& allow = engine_.options().allow_request;
  if (!allow) return finish_handshake(pending);
  const auto info = pending.handshake;
  auto is_decided = std::make_shared<std::atomic_flag>();
  const auto decide = [weak = weak_from_this(), home = home_.shared_from_this(),
                       number = pending.exchange->number(),
                       is_decided = std::move(is_decided)](bool is_allowed, std::string text) {
    if (is_decided->test_and_set()) return;
    const auto deliver = [weak, number, is_allowed, text = std::move(text)] {
      if (const auto self = weak.lock()) self->on_decision(number, is_allowed, text);
    };
    static_cast<void>(home->post(deliver));
  };
  if (!call_user(home_, "allow_request", [&] { allow(info, decide); }))
    decide(/*is_allowed=*/false, {});
}

// Counts the new session towards the limits of the client's address. If they refuse it, answers 429
// and returns false.
bool front::admits_address(waiting_request& pending) {
  const auto& limits = engine_.options().addresses;
  if (limits == nullptr) return true;
  const auto peer = pending.exchange->req().peer;
  const auto retry_after = limits->open_session(peer, home_.now());
  if (!retry_after) {
    pending.slot.hold(limits, peer);
    return true;
  }
  engine_.options().log.debug("handshake refused peer={} reason=address_limit", peer.ip());
  auto response = http::plain_response(429);
  response.headers.add("Retry-After", std::to_string(retry_after->count()));
  response.close = pending.parameters.upgrade();
  answer(pending, std::move(response));
  return false;
}

void front::on_decision(std::uint64_t number, bool is_allowed, const std::string& refusal_text) {
  const auto entry = waiting_.find(number);
  if (entry == waiting_.end()) return;
  waiting_request& pending = entry->second;
  if (!is_allowed) return refuse(pending, engineio::errc::forbidden, refusal_text);
  finish_handshake(pending);
}

void front::stop_undecided() {
  std::vector<std::uint64_t> undecided;
  for (auto& [number, pending] : waiting_) {
    if (pending.handshake != nullptr || pending.undecided) undecided.push_back(number);
    pending.undecided = false;
  }
  for (const auto number : undecided) answer(number, empty_answer(503));
}

void front::finish_handshake(waiting_request& pending) {
  if (const auto reason =
          engineio::refuses_revision(pending.parameters, engine_.options().allow_eio3))
    return refuse(pending, *reason);
  if (pending.parameters.upgrade()) return open_websocket(pending);
  const auto id = new_id(pending, transport_kind::polling);
  if (!id) return refuse(pending, engineio::errc::id_generation_error);
  add_headers(pending.exchange->req(), pending);
  pending.exchange->drop_request();
  const request_key key{pending.exchange->number(), home_.index()};
  pending.slot.pass_to_session();
  sessions_.open_polling(*id, pending.parameters, std::move(pending.handshake), key);
}

// Makes the id of a new session, and adds the cookie and the application's `initial_headers` to the
// answer.
std::optional<session_id> front::new_id(waiting_request& pending, transport_kind transport) {
  const auto id = engine_.new_id(home_, *pending.handshake);
  if (!id) return id;
  const auto& options = engine_.options();
  if (options.cookie && transport == transport_kind::polling) {
    pending.extra_fields.add("Set-Cookie", http::set_cookie(*options.cookie, id->text()));
  }
  if (!options.initial_headers) return id;
  (void)call_user(home_, "initial_headers", [&] {
    options.initial_headers(*pending.handshake, *id, transport, pending.extra_fields);
  });
  return id;
}

// ---- WebSocket ----

// Checks a WebSocket upgrade, and collects the fields for its 101. If the upgrade is invalid,
// refuses it and returns nothing.
std::optional<websocket_request> front::websocket_request_of(waiting_request& pending) {
  const http::request& head = pending.exchange->req();
  websocket_request request;
  request.parameters = pending.parameters;
  request.key = head.headers.joined("sec-websocket-key").value_or("");
  const std::string connection = head.headers.joined("connection").value_or("");
  const std::string upgrade = head.headers.joined("upgrade").value_or("");
  const std::string version = head.headers.joined("sec-websocket-version").value_or("");
  auto outcome = websocket::check_upgrade({"GET", connection, upgrade, request.key, version});
  if (outcome) outcome = accept_protocol(head, request.protocol);
  if (outcome) outcome = accept_extensions(head, request.extensions);
  if (outcome) return request;
  http::response response;
  response.status =
      websocket::http_status_for(static_cast<websocket::errc>(outcome.error().value()));
  response.close = true;
  if (response.status == 426) {
    response.headers.add("Upgrade", "websocket");
    response.headers.add("Sec-WebSocket-Version", "13");
  }
  answer(pending, std::move(response));
  return std::nullopt;
}

result<void> front::accept_protocol(const http::request& head, std::string& answer) {
  const auto offers = head.headers.joined("sec-websocket-protocol");
  if (!offers) return {};
  const auto first = websocket::first_protocol(*offers);
  if (!first) return first.error();
  answer = *first;
  return {};
}

// Sets `answer` to the field of the 101 if the client and the application want compression.
result<void> front::accept_extensions(const http::request& head, std::string& answer) const {
  const auto& deflate = engine_.options().per_message_deflate;
  const auto offers = head.headers.joined("sec-websocket-extensions");
  if (!deflate || !offers) return {};
  auto accepted = websocket::accept_deflate(*offers, *deflate);
  if (!accepted) return accepted.error();
  answer = std::move(*accepted);
  return {};
}

void front::open_websocket(waiting_request& pending) {
  auto request = websocket_request_of(pending);
  if (!request) return;
  const bool to_websocket = request->parameters.transport == engineio::transport_name::websocket;
  const auto id = new_id(pending, transport_kind::websocket);
  if (!id) return refuse(pending, engineio::errc::id_generation_error);
  add_headers(pending.exchange->req(), pending);
  request->more_fields = pending.extra_fields.text();
  // After hijack() the exchange can send no refusal, so all checks come before it.
  http::connection* connection = pending.exchange->hijack();
  if (connection == nullptr || !to_websocket) engine_.forget_id(*id);
  if (connection == nullptr) return refuse(pending, engineio::errc::transport_handshake_error);
  const auto info = std::move(pending.handshake);
  if (to_websocket) pending.slot.pass_to_session();
  waiting_.erase(pending.exchange->number());
  plain_websocket& websocket = plain_websocket::put_on(
      *connection, engine_.options().max_http_buffer_size, request->deflate());
  // As in the reference implementation, an upgrade with transport=polling is accepted and closed.
  if (!to_websocket) return lane_sessions::accept_and_close(websocket, *request);
  sessions_.open_websocket(*id, info, websocket, *request);
}

void front::join_websocket(waiting_request& pending) {
  if (pending.exchange->is_surplus()) return answer(pending, empty_answer(503));
  auto request = websocket_request_of(pending);
  if (!request) return;
  if (!owners_.has_owner(*pending.parameters.sid))
    return refuse(pending, engineio::errc::unknown_sid);
  add_headers(pending.exchange->req(), pending);
  request->more_fields = pending.extra_fields.text();
  http::connection* connection = pending.exchange->hijack();
  if (connection == nullptr) return refuse(pending, engineio::errc::transport_handshake_error);
  waiting_.erase(pending.exchange->number());
  owners_.join(*connection, std::move(*request));
}

// -- middlewares ----------------------------------------------------------------------------------

namespace {

// Stores the decision of a middleware that calls `next` before it returns. Only the front's lane
// touches it.
struct early_outcome {
  bool in_call = true;
  std::optional<middleware_outcome> outcome;
};

}  // namespace

const middleware_list::version* front::middlewares() const {
  const auto& list = engine_.options().middlewares;
  return list == nullptr ? nullptr : list->current();
}

// Runs the middlewares that have not seen the request yet. Returns false if one of them has
// answered the request, or decides later.
bool front::run_middlewares(waiting_request& pending) {
  if (pending.middlewares == nullptr) return true;
  while (pending.middlewares_asked < pending.middlewares->size()) {
    auto outcome = outcome_of((*pending.middlewares)[pending.middlewares_asked++], pending);
    pending.undecided = !outcome;
    if (pending.undecided || !apply_outcome(pending, std::move(*outcome))) return false;
  }
  return true;
}

// Calls one middleware. Returns its decision, or nothing if it decides later.
std::optional<middleware_outcome> front::outcome_of(const middleware& handler,
                                                    waiting_request& pending) {
  std::optional<middleware_outcome> outcome;
  const auto call = [&] {
    if (handler.now()) {
      outcome = middleware_outcome{
          handler.now()(pending.exchange->req(), pending.extra_fields), {}, /*failed=*/false};
    } else {
      outcome = ask_later(handler, pending);
    }
  };
  if (!call_user(home_, "engine middleware", call))
    outcome = middleware_outcome{{}, {}, /*failed=*/true};
  return outcome;
}

// Calls a middleware that takes `next`. Returns its decision if it has decided within the call; a
// later decision goes to `resume`.
std::optional<middleware_outcome> front::ask_later(const middleware& handler,
                                                   waiting_request& pending) {
  const auto early = std::make_shared<early_outcome>();
  const auto deliver = [early, weak = weak_from_this(), home = home_.shared_from_this(),
                        number = pending.exchange->number()](middleware_outcome&& outcome) {
    if (home->is_current() && early->in_call) {
      early->outcome = std::move(outcome);
      return;
    }
    auto resume_on_lane = [weak, number, outcome = std::move(outcome)]() mutable {
      if (const auto self = weak.lock()) self->resume(number, std::move(outcome));
    };
    static_cast<void>(home->post(std::move(resume_on_lane)));
  };
  try {
    handler.later()(pending.exchange->req(), middleware_next(deliver));
  } catch (...) {
    early->in_call = false;
    throw;
  }
  early->in_call = false;
  return std::move(early->outcome);
}

// Applies a middleware's decision. Returns false if that has answered the request.
bool front::apply_outcome(waiting_request& pending, middleware_outcome&& outcome) {
  append(pending.extra_fields, outcome.more);
  if (outcome.failed) {
    refuse(pending, engineio::errc::middleware_failure);
    return false;
  }
  if (!outcome.own) return true;
  outcome.own->close = outcome.own->close || pending.parameters.upgrade();
  answer(pending, std::move(*outcome.own));
  return false;
}

void front::resume(std::uint64_t number, middleware_outcome&& outcome) {
  const auto entry = waiting_.find(number);
  if (entry == waiting_.end() || !entry->second.undecided) return;
  waiting_request& pending = entry->second;
  pending.undecided = false;
  if (apply_outcome(pending, std::move(outcome)) && run_middlewares(pending)) proceed(pending);
}

}  // namespace gossamer::transport
