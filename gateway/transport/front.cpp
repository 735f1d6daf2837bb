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

engineio::http_method method_of(const http::request& r) {
  if (r.method == http::method::get) return engineio::http_method::get;
  if (r.method == http::method::post) return engineio::http_method::post;
  return engineio::http_method::other;
}

engineio::request parse(const http::request& r, engineio::request_form form) {
  return engineio::parse_request(method_of(r), form, r.target);
}

std::string_view origin_of(const http::request& r) {
  return r.header("origin").value_or(std::string_view{});
}

session_request::kind kind_of(const waiting_request& asks) {
  using kind = session_request::kind;
  switch (asks.asked.method) {
    case engineio::http_method::get: return kind::poll;
    case engineio::http_method::post:
      return asks.exchange->complete() ? kind::post : kind::post_begins;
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
  const auto asked = parse(incoming->req(), engineio::request_form::http);
  if (!asked.has_sid) return;
  begin(waiting_[incoming->number()], incoming, asked);
}

void front::on_body(const std::shared_ptr<http::exchange>& incoming) {
  const auto [place, is_new] = waiting_.try_emplace(incoming->number());
  waiting_request& asks = place->second;
  if (is_new) {
    using engineio::request_form;
    const auto form = incoming->is_upgrade() ? request_form::upgrade : request_form::http;
    return begin(asks, incoming, parse(incoming->req(), form));
  }
  if (!asks.undecided) to_owner(asks, session_request::kind::post_body);
}

void front::begin(waiting_request& asks, const std::shared_ptr<http::exchange>& incoming,
                  const engineio::request& asked) {
  asks.exchange = incoming;
  asks.asked = asked;
  asks.middlewares = middlewares();
  if (passes(asks)) proceed(asks);
}

void front::proceed(waiting_request& asks) {
  const http::request& asked = asks.exchange->req();
  if (const auto why = engineio::refuses(engine_.options(), asks.asked, origin_of(asked))) {
    return refuse(asks, *why);
  }
  asks.coding = coding_for(asked);
  if (!asks.asked.has_sid) return handshake(asks);
  if (asks.asked.upgrade()) return join_websocket(asks);
  add_headers(asked, asks);
  to_owner(asks, kind_of(asks));
}

// Chosen before the answer exists, since a waiting poll drops its request.
http::coding front::coding_for(const http::request& head) const {
  if (!engine_.options().http_compression) return http::coding::identity;
  const auto accepted = head.headers.joined("accept-encoding");
  return http::choose_quick_coding(accepted);
}

void front::add_headers(const http::request& head, waiting_request& asks) {
  const auto& hook = engine_.options().headers;
  if (!hook) return;
  (void)call_user(home_, "headers", [&] { hook(head, asks.more); });
}

void front::to_owner(waiting_request& asks, session_request::kind what) {
  using kind = session_request::kind;
  http::request& asked = asks.exchange->req();
  session_request request;
  request.what = what;
  request.from = {asks.exchange->number(), home_.index()};
  if (const auto* const below = asks.exchange->connection_or_null())
    request.account = below->account();
  request.asked = asks.asked;
  if (asks.asked.method == engineio::http_method::post) {
    request.octet_stream = asked.header("content-type") == "application/octet-stream";
    if (what != kind::post_begins) request.body = std::move(asked.body);
  }
  asks.exchange->drop_request();
  asks.at_owner = true;
  // forward() may destroy `asks`: an owner on this lane may answer at once.
  const std::uint64_t number = request.from.number;
  const engineio::request wants = request.asked;
  const auto sent = owners_.forward(std::move(request));
  if (sent == forward_result::sent) return;
  if (sent == forward_result::busy) {
    // A session cannot continue without this body. It ends as if the client had aborted the POST.
    if (what == kind::post) tell_owner(number, wants, kind::post_begins);
    tell_owner(number, wants, kind::aborted);
    return answer(number, empty_answer(503));
  }
  const auto found = waiting_.find(number);
  if (found != waiting_.end()) refuse(found->second, engineio::errc::unknown_sid);
}

void front::tell_owner(std::uint64_t number, const engineio::request& asked,
                       session_request::kind what) {
  session_request request;
  request.what = what;
  request.from = {number, home_.index()};
  request.asked = asked;
  static_cast<void>(owners_.forward(std::move(request)));
}

void front::on_abort(std::uint64_t number) {
  const auto gone = waiting_.extract(number);
  if (!gone) return;
  const waiting_request& asks = gone.mapped();
  if (asks.at_owner) tell_owner(number, asks.asked, session_request::kind::aborted);
}

// ---- answers ----

void front::answer(std::uint64_t number, http::response&& content) {
  const auto found = waiting_.find(number);
  if (found != waiting_.end()) answer(found->second, std::move(content));
}

void front::answer(session_answer&& with) {
  const auto found = waiting_.find(with.to.number);
  if (found == waiting_.end()) return;
  if (with.is_unknown) return refuse(found->second, engineio::errc::unknown_sid);
  http::connection* const below = found->second.exchange->connection_or_null();
  if (below != nullptr && with.account) below->charge_to(*with.account);
  if (!with.is_pending) answer(found->second, std::move(with.content));
}

void front::answer(waiting_request& asks, http::response&& content) {
  if (asks.coding != http::coding::identity) {
    http::compress(content, asks.coding, *engine_.options().http_compression);
  }
  append(content.headers, asks.more);
  const auto exchange = std::move(asks.exchange);
  waiting_.erase(exchange->number());
  exchange->respond(std::move(content));
}

void front::refuse(waiting_request& asks, engineio::errc why, std::string_view text) {
  const auto refused = engineio::refuse(why, asks.asked.form, text);
  counters_.refused[static_cast<std::size_t>(refused.code)].add();
  engine_.options().log.debug("request refused code={} reason={}", refused.code, refused.context);
  const http::exchange& on = *asks.exchange;
  engine_.tell_refused(home_, {.why = refused,
                               .request = on.has_request() ? &on.req() : nullptr,
                               .sid = asks.asked.sid ? asks.asked.sid->text() : ""});
  answer(asks, refusal_answer(refused, asks.asked.form));
}

// ---- handshakes ----

void front::handshake(waiting_request& asks) {
  if (engine_.closing()) return answer(asks, empty_answer(503));
  if (!admits_address(asks)) return;
  asks.handshake =
      make_handshake(asks.exchange->req(), static_cast<std::int64_t>(wall_microseconds() / 1000));
  const auto& allow = engine_.options().allow_request;
  if (!allow) return finish_handshake(asks);
  const auto info = asks.handshake;
  auto once = std::make_shared<std::atomic_flag>();
  const auto decide = [weak = weak_from_this(), home = home_.shared_from_this(),
                       number = asks.exchange->number(),
                       once = std::move(once)](bool allowed, std::string text) {
    if (once->test_and_set()) return;
    const auto deliver = [weak, number, allowed, text = std::move(text)] {
      if (const auto asked = weak.lock()) asked->decided(number, allowed, text);
    };
    static_cast<void>(home->post(deliver));
  };
  if (!call_user(home_, "allow_request", [&] { allow(info, decide); })) decide(false, {});
}

// False if the request was refused, and so is already answered.
bool front::admits_address(waiting_request& asks) {
  const auto& limits = engine_.options().addresses;
  if (limits == nullptr) return true;
  const auto peer = asks.exchange->req().peer;
  const auto wait = limits->open_session(peer, home_.now());
  if (!wait) {
    asks.slot.hold(limits, peer);
    return true;
  }
  engine_.options().log.debug("handshake refused peer={} reason=address_limit", peer.ip());
  auto refused = http::plain_response(429);
  refused.headers.add("Retry-After", std::to_string(wait->count()));
  refused.close = asks.asked.upgrade();
  answer(asks, std::move(refused));
  return false;
}

void front::decided(std::uint64_t number, bool allowed, const std::string& refusal_text) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end()) return;
  waiting_request& asks = found->second;
  if (!allowed) return refuse(asks, engineio::errc::forbidden, refusal_text);
  finish_handshake(asks);
}

void front::stop_undecided() {
  std::vector<std::uint64_t> undecided;
  for (auto& [number, asks] : waiting_) {
    if (asks.handshake != nullptr || asks.undecided) undecided.push_back(number);
    asks.undecided = false;
  }
  for (const auto number : undecided) answer(number, empty_answer(503));
}

void front::finish_handshake(waiting_request& asks) {
  if (const auto why = engineio::refuses_revision(asks.asked, engine_.options().allow_eio3))
    return refuse(asks, *why);
  if (asks.asked.upgrade()) return open_websocket(asks);
  const auto id = new_id(asks, transport_kind::polling);
  if (!id) return refuse(asks, engineio::errc::id_generation_error);
  add_headers(asks.exchange->req(), asks);
  asks.exchange->drop_request();
  const request_key key{asks.exchange->number(), home_.index()};
  asks.slot.pass_to_session();
  sessions_.open_polling(*id, asks.asked, std::move(asks.handshake), key);
}

std::optional<session_id> front::new_id(waiting_request& asks, transport_kind transport) {
  const auto id = engine_.new_id(home_, *asks.handshake);
  if (!id) return id;
  const auto& options = engine_.options();
  if (options.cookie && transport == transport_kind::polling) {
    asks.more.add("Set-Cookie", http::set_cookie(*options.cookie, id->text()));
  }
  if (!options.initial_headers) return id;
  (void)call_user(home_, "initial_headers",
                  [&] { options.initial_headers(*asks.handshake, *id, transport, asks.more); });
  return id;
}

// ---- WebSocket ----

// Empty if the request is not a valid WebSocket upgrade; it is then already refused.
std::optional<websocket_request> front::websocket_request_of(waiting_request& asks) {
  const http::request& r = asks.exchange->req();
  websocket_request request;
  request.asked = asks.asked;
  request.key = r.headers.joined("sec-websocket-key").value_or("");
  const std::string connection = r.headers.joined("connection").value_or("");
  const std::string upgrade = r.headers.joined("upgrade").value_or("");
  const std::string version = r.headers.joined("sec-websocket-version").value_or("");
  auto checked = websocket::check_upgrade({"GET", connection, upgrade, request.key, version});
  if (checked) checked = accept_protocol(r, request.protocol);
  if (checked) checked = accept_extensions(r, request.extensions);
  if (checked) return request;
  http::response refused;
  refused.status =
      websocket::http_status_for(static_cast<websocket::errc>(checked.error().value()));
  refused.close = true;
  if (refused.status == 426) {
    refused.headers.add("Upgrade", "websocket");
    refused.headers.add("Sec-WebSocket-Version", "13");
  }
  answer(asks, std::move(refused));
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

void front::open_websocket(waiting_request& asks) {
  auto request = websocket_request_of(asks);
  if (!request) return;
  const bool to_websocket = request->asked.transport == engineio::transport_name::websocket;
  const auto id = new_id(asks, transport_kind::websocket);
  if (!id) return refuse(asks, engineio::errc::id_generation_error);
  add_headers(asks.exchange->req(), asks);
  request->more_fields = asks.more.text();
  // After hijack() the exchange can send no refusal, so all checks come before it.
  http::connection* below = asks.exchange->hijack();
  if (below == nullptr || !to_websocket) engine_.forget_id(*id);
  if (below == nullptr) return refuse(asks, engineio::errc::transport_handshake_error);
  const auto info = std::move(asks.handshake);
  if (to_websocket) asks.slot.pass_to_session();
  waiting_.erase(asks.exchange->number());
  plain_websocket& websocket =
      plain_websocket::put_on(*below, engine_.options().max_http_buffer_size, request->deflate());
  // As in the reference implementation, an upgrade with transport=polling is accepted and closed.
  if (!to_websocket) return lane_sessions::accept_and_close(websocket, *request);
  sessions_.open_websocket(*id, info, websocket, *request);
}

void front::join_websocket(waiting_request& asks) {
  auto request = websocket_request_of(asks);
  if (!request) return;
  if (!owners_.has_owner(*asks.asked.sid)) return refuse(asks, engineio::errc::unknown_sid);
  add_headers(asks.exchange->req(), asks);
  request->more_fields = asks.more.text();
  http::connection* on = asks.exchange->hijack();
  if (on == nullptr) return refuse(asks, engineio::errc::transport_handshake_error);
  waiting_.erase(asks.exchange->number());
  owners_.join(*on, std::move(*request));
}

// -- middlewares ----------------------------------------------------------------------------------

// What the front does with the application's middlewares.

namespace {

// Where a decision goes that is made before the middleware's call returns. Touched on the lane
// only.
struct early_outcome {
  bool in_call = true;
  std::optional<middleware_outcome> outcome;
};

}  // namespace

const middleware_list::version* front::middlewares() const {
  const auto& all = engine_.options().middlewares;
  return all == nullptr ? nullptr : all->now();
}

// Asks those that were not asked yet. False: one of them has answered, or decides later.
bool front::passes(waiting_request& asks) {
  if (asks.middlewares == nullptr) return true;
  while (asks.middlewares_asked < asks.middlewares->size()) {
    auto outcome = outcome_of((*asks.middlewares)[asks.middlewares_asked++], asks);
    asks.undecided = !outcome;
    if (asks.undecided || !takes(asks, std::move(*outcome))) return false;
  }
  return true;
}

// Empty if the middleware decides later.
std::optional<middleware_outcome> front::outcome_of(const middleware& one, waiting_request& asks) {
  std::optional<middleware_outcome> outcome;
  const auto call = [&] {
    if (one.now()) {
      outcome = middleware_outcome{one.now()(asks.exchange->req(), asks.more), {}, false};
    } else {
      outcome = ask_later(one, asks);
    }
  };
  if (!call_user(home_, "engine middleware", call)) outcome = middleware_outcome{{}, {}, true};
  return outcome;
}

std::optional<middleware_outcome> front::ask_later(const middleware& one, waiting_request& asks) {
  const auto early = std::make_shared<early_outcome>();
  const auto deliver = [early, weak = weak_from_this(), home = home_.shared_from_this(),
                        number = asks.exchange->number()](middleware_outcome&& outcome) {
    if (home->is_current() && early->in_call) {
      early->outcome = std::move(outcome);
      return;
    }
    auto there = [weak, number, outcome = std::move(outcome)]() mutable {
      if (const auto asked = weak.lock()) asked->resume(number, std::move(outcome));
    };
    static_cast<void>(home->post(std::move(there)));
  };
  try {
    one.later()(asks.exchange->req(), middleware_next(deliver));
  } catch (...) {
    early->in_call = false;
    throw;
  }
  early->in_call = false;
  return std::move(early->outcome);
}

// Applies a middleware's outcome. False if that has answered the request.
bool front::takes(waiting_request& asks, middleware_outcome&& outcome) {
  append(asks.more, outcome.more);
  if (outcome.failed) {
    refuse(asks, engineio::errc::middleware_failure);
    return false;
  }
  if (!outcome.own) return true;
  outcome.own->close = outcome.own->close || asks.asked.upgrade();
  answer(asks, std::move(*outcome.own));
  return false;
}

void front::resume(std::uint64_t number, middleware_outcome&& outcome) {
  const auto found = waiting_.find(number);
  if (found == waiting_.end() || !found->second.undecided) return;
  waiting_request& asks = found->second;
  asks.undecided = false;
  if (takes(asks, std::move(outcome)) && passes(asks)) proceed(asks);
}

}  // namespace gossamer::transport
