// Opens and closes the Engine.IO sessions of one lane, and passes requests to them. A `client` is
// the Socket.IO side of a session.
#include "gateway/transport/lane_sessions.hpp"

#include "gateway/engineio/session.hpp"
#include "gateway/http/trusted_proxies.hpp"
#include "gateway/transport/answers.hpp"
#include "gateway/transport/engine_base.hpp"
#include "gateway/transport/relay.hpp"
#include "gateway/transport/session_driver.hpp"
#include "gateway/transport/session_nodes.hpp"
#include "gateway/transport/websocket_stream.hpp"
#include "gateway/websocket/handshake.hpp"
#include "runtime/base/log_alias.hpp"
#include "runtime/base/random.hpp"
#include "runtime/lanes/paused_lanes.hpp"

#include <utility>

namespace gossamer::transport {
namespace {

void accept(websocket_stream& stream, const websocket_request& request) {
  std::string fields;
  if (!request.protocol.empty()) fields = "Sec-WebSocket-Protocol: " + request.protocol + "\r\n";
  fields += request.more_fields;
  if (request.deflate()) fields += "Sec-WebSocket-Extensions: " + request.extensions + "\r\n";
  stream.send(websocket::accept_response(request.key, fields));
}

lane_counter& open_count(lane_counters& counters, transport_kind transport) {
  return transport == transport_kind::polling ? counters.polling : counters.websocket;
}

std::string_view name_of(transport_kind transport) {
  return transport == transport_kind::polling ? "polling" : "websocket";
}

}  // namespace

lane_sessions::lane_sessions(engine_base& owner, lane& home, lane_counters& counters,
                             std::shared_ptr<http::buffer_audit> buffers)
    : engine_(owner),
      home_(home),
      counters_(counters),
      buffers_(std::move(buffers)),
      ping_(shared_frame::make(frame_kind::text, {"2"})),
      pong_(shared_frame::make(frame_kind::text, {"3"})),
      probe_pong_(shared_frame::make(frame_kind::text, {"3probe"})) {}

lane_sessions::~lane_sessions() {
  for (session_driver* session : sessions_.all()) delete session;
}

const engine_options& lane_sessions::options() const {
  return engine_.options();
}

duration lane_sessions::first_ping_in() {
  const duration interval = options().ping_interval;
  const auto spread = static_cast<std::uint64_t>(interval.count() / 5);
  if (spread == 0) return interval;
  return interval - duration(static_cast<duration::rep>(home_.random().below(spread)));
}

// ---- requests ----

void lane_sessions::handle(session_request&& request) {
  session_driver* session = sessions_.find(*request.parameters.sid);
  if (request.type == session_request::kind::find) {
    return answer(request.key, empty_answer(session == nullptr ? 404 : 200));
  }
  if (request.type == session_request::kind::release) {
    if (session != nullptr) session->release_poll();
    return;
  }
  if (session != nullptr && session->defers(request)) return;
  if (session != nullptr && concerns_last_poll(*session, request)) return;
  if (request.type == session_request::kind::passed_on) return;
  if (request.type == session_request::kind::aborted) {
    if (session != nullptr) session->request_aborted(request.key);
    return;
  }
  if (session == nullptr) return refuse(request, engineio::errc::unknown_sid);
  // The POST was checked when it began. A second check would refuse its body if the session has
  // upgraded meanwhile.
  if (request.type == session_request::kind::post_body) {
    return session->post_body(request.key, std::move(request.body), request.octet_stream);
  }
  if (session->has_expired()) return refuse(request, engineio::errc::unknown_sid);
  if (const auto reason = session->refuses(request.parameters)) return refuse(request, *reason);
  handle_known(*session, std::move(request));
}

// After a poll that another process has relayed, the next poll waits until that process confirms
// that the client has got the answer. Returns true if this rule has consumed the request.
bool lane_sessions::concerns_last_poll(session_driver& session, session_request& request) {
  using verdict = unconfirmed_polls::verdict;
  if (session.poll_waiting()) return false;
  switch (unconfirmed_.judge(request)) {
    case verdict::passes: return false;
    case verdict::held: break;
    case verdict::confirmed: release_polls(session.id()); break;
    case verdict::lost: session.cut_off(engineio::close_cause::poll_aborted); break;
    case verdict::too_many:
      session.cut_off(engineio::close_cause::poll_overlap);
      refuse(request, engineio::errc::unknown_sid);
      break;
  }
  return true;
}

// Handles the polls that have waited for such a confirmation.
void lane_sessions::release_polls(const session_id& id) {
  for (auto& request : unconfirmed_.release(id)) handle(std::move(request));
}

void lane_sessions::handle_known(session_driver& session, session_request&& request) {
  using kind = session_request::kind;
  switch (request.type) {
    case kind::poll:
      if (request.is_confirmed_later) unconfirmed_.add(session.id(), request.key);
      return session.poll_arrived(request.key);
    case kind::post_begins:
      if (session.post_begins(request.key, request.octet_stream) && is_user(session.account()) &&
          request.key.front != other_node)
        engine_.answer(
            home_, {request.key, {}, /*is_unknown=*/false, session.account(), /*is_pending=*/true});
      return;
    case kind::post:
      if (!session.post_begins(request.key, request.octet_stream)) return;
      return session.post_body(request.key, std::move(request.body), request.octet_stream);
    case kind::other_method: return answer(request.key, empty_answer(500));
    case kind::post_body:
    case kind::aborted:
    case kind::passed_on:
    case kind::release:
    case kind::find: return;
  }
}

void lane_sessions::refuse(const session_request& request, engineio::errc reason) {
  const auto refusal = engineio::refuse(reason, request.parameters.form);
  counters_.refusals[static_cast<std::size_t>(refusal.code)].add();
  engine_.report_refusal(home_, {.refusal = refusal, .sid = request.parameters.sid->text()});
  answer(request.key, refusal_answer(refusal, request.parameters.form));
}

void lane_sessions::answer(const request_key& key, http::response&& content,
                           std::optional<account_id> account) {
  engine_.answer(home_, {key, std::move(content), /*is_unknown=*/false, account});
}

bool lane_sessions::all_listening() const {
  return engine_.all_listening();
}

// ---- new sessions ----

session_driver& lane_sessions::add(const session_id& id, const engineio::request& parameters,
                                   std::shared_ptr<const handshake_info> handshake) {
  auto* session = new session_driver(*this, id, parameters, std::move(handshake));
  sessions_.insert(*session);
  counters_.opened.add();
  open_count(counters_, session->transport()).add();
  if (options().log.enabled(log_level::debug))
    options().log.debug("session opened sid={} transport={}", log_alias(id.text()),
                        name_of(session->transport()));
  return *session;
}

void lane_sessions::open_polling(const session_id& id, const engineio::request& parameters,
                                 std::shared_ptr<const handshake_info> handshake,
                                 const request_key& first_poll) {
  add(id, parameters, std::move(handshake)).begin(first_poll);
}

void lane_sessions::open_websocket(const session_id& id,
                                   std::shared_ptr<const handshake_info> handshake,
                                   websocket_stream& stream, const websocket_request& request) {
  accept(stream, request);
  add(id, request.parameters, std::move(handshake)).begin(stream);
}

void lane_sessions::join_websocket(websocket_stream& stream, const websocket_request& request) {
  session_driver* session = sessions_.find(*request.parameters.sid);
  if (session == nullptr || session->has_expired()) {
    return refuse(stream, request, engineio::errc::unknown_sid);
  }
  if (const auto reason = session->refuses(request.parameters))
    return refuse(stream, request, *reason);
  const bool to_websocket = request.parameters.transport == engineio::transport_name::websocket;
  const bool is_taken = to_websocket && session->takes_probe(stream, request.parameters);
  accept(stream, request);
  if (!is_taken) session->close_probe(stream);
}

void lane_sessions::accept_and_close(websocket_stream& stream, const websocket_request& request) {
  accept(stream, request);
  stream.close(websocket::close_code::no_status);
}

void lane_sessions::refuse(websocket_stream& stream, const websocket_request& request,
                           engineio::errc reason) {
  const auto refusal = engineio::refuse(reason, engineio::request_form::upgrade);
  counters_.refusals[static_cast<std::size_t>(refusal.code)].add();
  engine_.report_refusal(home_, {.refusal = refusal, .sid = request.parameters.sid->text()});
  stream.send(raw_refusal(refusal));
  stream.end();
}

void lane_sessions::join_relayed(const std::shared_ptr<channel_to_front>& front,
                                 const websocket_request& request) {
  auto owned_websocket = std::make_unique<relayed_websocket>(
      home_, front, options().max_http_buffer_size, request.deflate());
  relayed_websocket& websocket = *owned_websocket;
  relayed_.emplace(&websocket, std::move(owned_websocket));
  front->destroy_websocket = [this, &websocket] { relayed_.erase(&websocket); };
  join_websocket(websocket, request);
}

// ---- for the sessions ----

std::unique_ptr<client> lane_sessions::make_client(session_driver& session) {
  try {
    return engine_.acceptor().on_session(session);
  } catch (...) {
    home_.report_exception();
    return nullptr;
  }
}

const shared_frame& lane_sessions::revision_3_frame_of(const shared_frame& binary, bool base64) {
  home_.mark_dirty(*this);  // flush() frees the converted frames at the end of the turn.
  return revision_3_frames_.form_of(binary, base64);
}

shared_frame lane_sessions::deflated(const shared_frame& frame) {
  if (deflater_ == nullptr) {
    const auto& deflate = options().per_message_deflate;
    deflater_ =
        std::make_unique<websocket::deflater>(deflate.value_or(websocket::deflate_options{}));
  }
  return deflater_->form_of(frame);
}

void lane_sessions::call_later(const session_id& id, void (session_driver::*action)(),
                               std::size_t size_bytes) {
  auto deliver = [owner_engine = engine_.shared_from_this(), this, id, action] {
    session_driver* session = sessions_.find(id);
    if (session != nullptr) (session->*action)();
  };
  static_cast<void>(home_.post(std::move(deliver), size_bytes));
}

void lane_sessions::call_when_reading(const session_id& id, void (session_driver::*action)()) {
  when_reading(home_, [engine = engine_.weak_from_this(), this, id, action] {
    if (const auto owner_engine = engine.lock()) call_later(id, action);
  });
}

void lane_sessions::log_oversize() {
  engine_.log_oversize(home_);
}

void lane_sessions::session_upgraded(session_driver& session) {
  counters_.polling.subtract();
  counters_.websocket.add();
  counters_.upgraded.add();
  // A client upgrades only after the answer to its last poll, so that answer needs no confirmation.
  release_polls(session.id());
  if (options().log.enabled(log_level::debug))
    options().log.debug("session upgraded sid={}", log_alias(session.id().text()));
}

void lane_sessions::session_ended(session_driver& session, engineio::close_cause cause) {
  sessions_.erase(session);
  engine_.forget_id(session.id());
  pauses_.erase(&session);
  if (const auto& limits = options().addresses) {
    limits->close_session(
        http::read_peer(session.handshake()->address()).value_or(http::peer_address()));
  }
  release_polls(session.id());
  counters_.closed[static_cast<std::size_t>(cause)].add();
  open_count(counters_, session.transport()).subtract();
  const auto level =
      cause == engineio::close_cause::slow_client ? log_level::warn : log_level::debug;
  if (options().log.enabled(level))
    options().log.write(level, "session closed sid={} reason={} transport={}",
                        log_alias(session.id().text()), engineio::text(cause),
                        name_of(session.transport()));
  ended_.emplace_back(&session);
  home_.mark_dirty(*this);
}

void lane_sessions::free_later(std::unique_ptr<client> ended_client) {
  ended_clients_.push_back(std::move(ended_client));
  home_.mark_dirty(*this);
}

// Destroys the ended sessions and clients, at the end of a turn.
void lane_sessions::flush() {
  // Destroying a client may end other sessions. They are destroyed in the next turn.
  const auto sessions = std::exchange(ended_, {});
  const auto clients = std::exchange(ended_clients_, {});
  revision_3_frames_.clear();
  report_if_empty();
}

// ---- the end ----

void lane_sessions::close_over(duration time) {
  close_as_ = disconnect_reason::server_shutting_down;
  close_in_turn(time, sessions_.size());
}

void lane_sessions::reconnect() {
  constexpr milliseconds time_per_session{2};
  if (close_as_ == disconnect_reason::server_shutting_down || all_closed_) return;
  close_in_turn(time_per_session * static_cast<milliseconds::rep>(sessions_.size()),
                sessions_.size());
}

void lane_sessions::shed(std::size_t count, duration time) {
  if (close_as_ == disconnect_reason::server_shutting_down || all_closed_ || count == 0) return;
  if (to_close_.empty() || !closes_all_) close_in_turn(time, count);
}

// Schedules `count` sessions to close evenly over `time`, so that their clients do not all
// reconnect at once.
void lane_sessions::close_in_turn(duration time, std::size_t count) {
  to_close_.clear();
  closes_all_ = count >= sessions_.size();
  for (const session_driver* session : sessions_.all()) {
    if (to_close_.size() < count) to_close_.push_back(session->id());
  }
  if (to_close_.empty()) return timer::cancel();
  between_closes_ = time / static_cast<duration::rep>(to_close_.size());
  // A random delay keeps the lanes from closing their sessions at the same moment.
  const auto first_delay =
      home_.random().below(static_cast<std::uint64_t>(between_closes_.count()) + 1);
  next_close_ = home_.now() + duration(static_cast<duration::rep>(first_delay));
  home_.arm(*this, next_close_);
}

// Closes the sessions that are due. Each close runs handlers, so their number in one turn is
// limited, unless the deadline of `close_all` has passed.
void lane_sessions::close_some(time_point now) {
  constexpr std::size_t closes_per_turn = 200;
  std::size_t closes_left = now < cut_off_at_ ? closes_per_turn : to_close_.size();
  for (; closes_left != 0 && !to_close_.empty() && next_close_ <= now;
       --closes_left, next_close_ += between_closes_) {
    session_driver* session = sessions_.find(to_close_.back());
    to_close_.pop_back();
    if (session != nullptr) session->close(close_as_);
  }
  if (closes_left == 0 && !to_close_.empty()) {
    (void)home_.post(
        [owner_engine = engine_.shared_from_this(), this] { close_some(home_.now()); });
    return;
  }
  if (!to_close_.empty()) return home_.arm(*this, next_close_);
  if (all_closed_ && sessions_.size() != 0) home_.arm(*this, cut_off_at_);
}

void lane_sessions::close_all(time_point until, std::function<void()> done) {
  timer::cancel();
  to_close_.clear();
  all_closed_ = std::move(done);
  cut_off_at_ = until;
  close_as_ = disconnect_reason::server_shutting_down;
  for (const session_driver* session : sessions_.all()) to_close_.push_back(session->id());
  std::ranges::reverse(to_close_);
  between_closes_ = duration::zero();
  next_close_ = home_.now();
  close_some(next_close_);
  home_.mark_dirty(*this);
}

// Closes the next scheduled sessions. If none is scheduled, the deadline of `close_all` has come.
void lane_sessions::on_timer(time_point now) {
  if (!to_close_.empty()) return close_some(now);
  std::size_t cut_count = 0;
  for (session_driver* session : sessions_.all()) {
    if (session->has_unfetched_messages()) ++cut_count;
    session->cut_off(engineio::close_cause::shutting_down);
  }
  if (cut_count != 0)
    options().log.warn("the stop has dropped messages that no poll has fetched sessions={}",
                       cut_count);
}

void lane_sessions::report_if_empty() {
  if (sessions_.size() != 0 || !ended_.empty() || all_closed_ == nullptr) return;
  timer::cancel();
  std::exchange(all_closed_, nullptr)();
}

}  // namespace gossamer::transport
