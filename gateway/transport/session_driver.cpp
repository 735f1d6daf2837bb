// Does the I/O of one Engine.IO session on its lane, as the state machine `session_` demands.
// `client_` is the Socket.IO side. The *outbox* has the frames for the next poll, the *budget*
// bounds the bytes that wait for the client, and the *probe* is a WebSocket that the client tests
// before it upgrades. A request key of `{}` means no request.
#include "gateway/transport/session_driver.hpp"

#include "actors/ports/fault_listener.hpp"
#include "actors/ports/heartbeat_listener.hpp"
#include "actors/ports/poll_listener.hpp"
#include "actors/ports/upgrade_listener.hpp"
#include "gateway/engineio/base64.hpp"
#include "gateway/engineio/jsonp.hpp"
#include "gateway/engineio/payload.hpp"
#include "gateway/engineio/query.hpp"
#include "gateway/transport/answers.hpp"
#include "gateway/transport/lane_sessions.hpp"
#include "gateway/transport/unread_post.hpp"
#include "runtime/base/limits.hpp"
#include "runtime/base/rate_limit.hpp"
#include "runtime/base/utf8.hpp"
#include "runtime/lanes/lane.hpp"
#include "runtime/lanes/paused_lanes.hpp"
#include "runtime/lanes/silence.hpp"

#include <algorithm>
#include <iterator>
#include <limits>
#include <utility>

namespace gossamer::transport {

using engineio::channel;
using engineio::close_cause;
using engineio::effect;
using engineio::effects;
using engineio::packet;
using engineio::transport_name;

session_driver::session_driver(lane_sessions& owner, const session_id& id,
                               const engineio::request& parameters,
                               std::shared_ptr<const handshake_info> handshake)
    : owner_(owner),
      id_(id),
      session_(owner.options(), *parameters.transport, owner.first_ping_in(), owner.home().now(),
               parameters.revision),
      handshake_(std::move(handshake)),
      jsonp_(parameters.jsonp),
      base64_(parameters.base64),
      websocket_base64_(parameters.base64) {}

session_driver::~session_driver() {
  if (is_audited_) owner_.buffers().remove(this);
  if (websocket_ != nullptr) websocket_->detach();
}

lane& session_driver::home() const {
  return owner_.home();
}

transport_kind session_driver::transport() const {
  return on_websocket() ? transport_kind::websocket : transport_kind::polling;
}

// ---- the beginning ----

void session_driver::begin(const request_key& first_poll) {
  put_open_packets();
  poll_ = first_poll;
  execute(session_.poll_arrived(/*outbox_empty=*/false, home().now()), first_poll);
  start_client();
}

void session_driver::begin(websocket_stream& stream) {
  websocket_ = &stream;
  stream.attach(*this);
  stream.charge_to(account_);
  put_open_packets();
  start_client();
}

void session_driver::put_open_packets() {
  const auto& options = owner_.options();
  put(shared_frame::make(frame_kind::text,
                         {engineio::open_packet(options, id_.text(), session_.transport())}));
  if (options.initial_packet) {
    put(shared_frame::make(frame_kind::text, {"4", *options.initial_packet}));
  }
}

// If the application closes the session within on_session, the client gets on_close right after.
void session_driver::start_client() {
  rearm();
  client_ = owner_.make_client(*this);
  started_ = true;
  if (!session_.open()) {
    end_client();
  } else if (client_ == nullptr) {
    close(disconnect_reason::forced_close);
  }
}

// ---- outgoing ----

send_status session_driver::send(std::span<const shared_frame> frames) {
  if (!session_.open()) return send_status::closed;
  std::size_t added_bytes = 0;
  std::size_t queued = 0;
  for (const shared_frame& frame : frames) {
    queued = put(frame);
    added_bytes += frame.size_bytes();
  }
  // Most queues are short and end with the turn, so they are not reported to the buffer audit.
  constexpr std::size_t audited_bytes_min = 4096;
  if (queued >= audited_bytes_min && (!on_websocket() || websocket_->relayed())) {
    for (const shared_frame& frame : frames) note_buffered(frame.share_bytes());
  }
  if (queued <= budget()) return send_status::queued;
  if (queued > added_bytes) return send_status::over_limit;
  // One message larger than the limit is allowed on an empty queue.
  oversize_bytes_ = static_cast<std::uint32_t>(
      std::min<std::size_t>(queued, std::numeric_limits<std::uint32_t>::max()));
  return send_status::queued;
}

std::size_t session_driver::put(const shared_frame& frame) {
  auto& counters = owner_.counters();
  counters.packets_sent.add();
  if (on_websocket()) return websocket_ == nullptr ? 0 : send_over_websocket(frame);
  if (outbox_ == nullptr) {
    outbox_ = owner_.outboxes().take();
    outbox_->since = home().now();
  }
  outbox_->frames.push_back(frame);
  outbox_->compressible = outbox_->compressible || !frame.plain_only();
  const auto size = engineio::payload_size(frame);
  outbox_->payload_bytes += size;
  counters.outbox_bytes.add(size);
  if (session_.poll_waiting()) home().mark_dirty(*this);
  return outbox_->payload_bytes;
}

std::size_t session_driver::send_over_websocket(const shared_frame& frame) {
  const bool is_unchanged = session_.revision() == 4 || frame.kind() != frame_kind::binary;
  const shared_frame& form =
      is_unchanged ? frame : owner_.revision_3_frame_of(frame, websocket_base64_);
  if (!websocket_->deflates() || frame.plain_only()) return websocket_->send(form);
  return websocket_->send(owner_.deflated(form));
}

std::size_t session_driver::queued_bytes() const {
  if (on_websocket()) return websocket_ == nullptr ? 0 : websocket_->queued_bytes();
  return outbox_ == nullptr ? 0 : outbox_->payload_bytes;
}

std::size_t session_driver::budget() const {
  return std::max<std::size_t>(owner_.options().send_hard_bytes, oversize_bytes_);
}

bool session_driver::ready_for_volatile() const {
  if (!session_.open() || queued_bytes() >= owner_.options().send_soft_bytes) return false;
  if (!on_websocket()) return session_.poll_waiting();
  return websocket_ != nullptr && !websocket_->unsent_from_earlier_turn();
}

void session_driver::check_budget() {
  const std::size_t queued = queued_bytes();
  if (session_.closed() || queued <= budget()) return;
  const std::size_t cap = std::max<std::size_t>(owner_.options().send_cap_bytes, oversize_bytes_);
  if (queued > cap) return cut_off(close_cause::slow_client);
  rearm();  // The timer detects a stalled client even if nothing more is sent.
}

// Returns the time at which to close a client that is over its byte budget and takes no bytes. A
// poll's answer may be on its way in a proxy or another process, so only its size tells how long
// the client can be reading it.
time_point session_driver::stalled_at() const {
  if (queued_bytes() <= budget()) return time_point::max();
  const time_point progress =
      on_websocket() ? websocket_->last_progress() : outbox_->since + seconds(reading_seconds_);
  return progress + owner_.options().send_stall;
}

// Runs at the end of a turn, so that one answer to a poll carries all frames of that turn.
void session_driver::flush() {
  if (session_.closed()) return;
  if (outbox_ != nullptr && !on_websocket()) execute(session_.outbox_filled(), {});
  const bool has_drained = drained_ && outbox_ == nullptr;
  drained_ = false;
  if (has_drained) drained();
  rearm();
}

void session_driver::drained() {
  oversize_bytes_ = 0;
  if (client_ != nullptr && !session_.closed()) client_->on_drain();
}

void session_driver::give_outbox_back() {
  if (outbox_ != nullptr) owner_.counters().outbox_bytes.subtract(outbox_->payload_bytes);
  owner_.outboxes().give_back(std::move(outbox_));
}

// ---- shared resources ----

void session_driver::charge_to(account_id account) {
  if (std::exchange(account_, account) != account && websocket_ != nullptr)
    websocket_->charge_to(account);
}

void session_driver::note_buffered(std::size_t size_bytes) {
  if (!is_audited_) owner_.buffers().add(*this);
  is_audited_ = true;
  owner_.buffers().note_growth(size_bytes);
}

http::buffer_usage session_driver::measure_buffers() {
  http::buffer_usage usage{account_};
  const auto add_output = [&](std::span<const shared_frame> frames, time_point progress) {
    for (const shared_frame& frame : frames) usage.output_bytes += frame.share_bytes();
    usage.is_output_stalled |=
        !frames.empty() && home().now() - progress >= milliseconds(limits::buffer_stall_ms);
  };
  if (outbox_ != nullptr) add_output(outbox_->waiting(), outbox_->since);
  if (websocket_ != nullptr) {
    if (const auto frames = websocket_->waiting_frames(); !frames.empty())
      add_output(frames, websocket_->last_progress());
    usage.input_bytes += websocket_->input_bytes();
  }
  if (unread_ != nullptr) {
    usage.input_bytes += unread_->size_bytes();
    for (const session_request& request : unread_->later_requests)
      usage.input_bytes += request.body.size();
  }
  if (client_ != nullptr) {
    usage.input_bytes += client_->pending_input_bytes();
    usage.room_bytes = client_->room_bytes();
  }
  is_audited_ = usage.size_bytes() != 0;
  return usage;
}

// ---- packets ----

// Handles one packet. If its handlers fill a queue for other nodes, the session is charged for
// that, and stops reading for a while.
void session_driver::receive(channel origin, const packet& incoming, const request_key& request) {
  owner_.counters().packets_received.add();
  if (origin == channel::transport) count_packet();
  const bool is_pong = incoming.type == engineio::packet_type::pong && origin == channel::transport;
  if (is_pong && open_pings_ != 0 && --open_pings_ == 0) {
    if (auto* const listener = dynamic_cast<detail::heartbeat_listener*>(client_.get()))
      listener->on_pong();
  }
  const effects actions = session_.receive(origin, incoming, home().now());
  if (!actions.contains(effect::deliver)) return execute(actions, request);
  source_scope source;
  if (!deliver(incoming)) execute(session_.receive_garbage(origin), request);
  if (source.charged().size_bytes == 0 || !session_.open()) return;
  was_charged_ = true;
  owner_.pause_of(*this).add(source.charged(), home().now());
}

// Passes a message to the Socket.IO side. Returns false if its base64 cannot be decoded.
bool session_driver::deliver(const packet& incoming) {
  switch (incoming.encoding) {
    case packet::form::text: client_->on_text(incoming.data); return true;
    case packet::form::binary: client_->on_binary(bytes(incoming.data)); return true;
    case packet::form::base64: break;
  }
  auto decoded = engineio::decode_base64(incoming.data);
  if (!decoded) return false;
  client_->on_binary(std::move(*decoded));
  return true;
}

channel session_driver::websocket_channel() const {
  return on_websocket() ? channel::transport : channel::probe;
}

void session_driver::websocket_text(std::string_view text) {
  const auto incoming =
      session_.revision() == 4 ? engineio::decode_packet(text) : engineio::decode_packet_v3(text);
  if (incoming) return websocket_packet(*incoming);
  execute(session_.receive_garbage(websocket_channel()), {});
  rearm();
}

void session_driver::websocket_packet(const packet& incoming) {
  if (incoming.type == engineio::packet_type::upgrade && !on_websocket()) {
    // The upgrade waits, because requests that other lanes received before this packet may still be
    // in this lane's queue.
    websocket_->hold();
    return owner_.call_later(id_, &session_driver::upgrade_now);
  }
  receive(websocket_channel(), incoming, {});
  if (must_wait() && on_websocket() && websocket_ != nullptr) throttle();
  rearm();
}

void session_driver::upgrade_now() {
  if (!session_.upgrading() || websocket_ == nullptr) return;
  websocket_->release();
  receive(channel::probe, {engineio::packet_type::upgrade, packet::form::text, {}}, {});
  rearm();
}

void session_driver::websocket_binary(std::string_view data) {
  websocket_packet(session_.revision() == 4 ? engineio::binary_message(data)
                                            : engineio::decode_binary_v3(data));
}

void session_driver::websocket_drained() {
  if (!on_websocket()) return;
  drained();
  rearm();
}

void session_driver::websocket_stops() {
  if (on_websocket()) announce_stop();
}

void session_driver::websocket_heard() {
  if (on_websocket()) session_.bytes_arrived(home().now());
}

void session_driver::websocket_oversize() {
  owner_.log_oversize();
}

bool session_driver::takes_probe(websocket_stream& probe, const engineio::request& parameters) {
  const effects actions = session_.websocket_arrived(home().now());
  if (!actions.contains(effect::accept_probe)) return false;
  websocket_ = &probe;
  websocket_base64_ = parameters.base64;
  probe.attach(*this);
  probe.charge_to(account_);
  rearm();
  return true;
}

void session_driver::websocket_lost(websocket_stream& stream, close_cause cause) {
  if (websocket_ != &stream) return;
  websocket_ = nullptr;
  if (!on_websocket()) owner_.counters().upgrades_failed.add();
  execute(session_.websocket_lost(websocket_channel(), cause), {});
  rearm();
}

void session_driver::websocket_destroyed(websocket_stream& stream) {
  if (websocket_ == &stream) websocket_ = nullptr;
}

// ---- the effects of the state machine ----

void session_driver::execute(const effects& actions, const request_key& request) {
  for (const effect action : actions) execute(action, request);
}

void session_driver::execute(effect action, const request_key& request) {
  switch (action) {
    case effect::deliver:
    case effect::accept_probe:
    case effect::refuse_websocket: return;  // `receive` and `takes_probe` handle these three.
    case effect::send_ping:
      put(owner_.ping_frame());
      ++open_pings_;
      if (auto* const listener = dynamic_cast<detail::heartbeat_listener*>(client_.get()))
        listener->on_ping();
      return;
    case effect::send_pong: put(owner_.pong_frame()); return;
    case effect::answer_poll:
    case effect::answer_poll_noop:
    case effect::answer_poll_close:
    case effect::answer_late_close: return answer_poll(action);
    case effect::refuse_request: return owner_.answer(request, empty_answer(400));
    case effect::send_probe_pong:
      owner_.counters().packets_sent.add();
      websocket_->send(owner_.probe_pong_frame());
      return;
    case effect::close_probe:
      owner_.counters().upgrades_failed.add();
      if (websocket_ != nullptr) close_probe(*std::exchange(websocket_, nullptr));
      return;
    case effect::adopt_probe: return adopt_probe();
    case effect::hold_websocket: return websocket_->hold();
    case effect::release_websocket: return websocket_->release();
    case effect::close_websocket: return close_websocket();
    case effect::closed: return finish();
  }
}

// python-engineio never connects again if a close frame answers its probe.
void session_driver::close_probe(websocket_stream& probe) const {
  probe.detach();
  if (session_.cause() == close_cause::slow_client) return probe.abort();
  if (is_python_) {
    probe.end();
  } else {
    probe.close(websocket::close_code::no_status);
  }
}

void session_driver::adopt_probe() {
  owner_.session_upgraded(*this);
  if (auto* const listener = dynamic_cast<detail::upgrade_listener*>(client_.get()))
    listener->on_upgrade();
  if (outbox_ == nullptr) return;
  for (const auto& frame : outbox_->waiting()) send_over_websocket(frame);
  give_outbox_back();
}

void session_driver::close_websocket() {
  if (websocket_ == nullptr) return;
  websocket_stream& websocket = *std::exchange(websocket_, nullptr);
  websocket.detach();
  if (session_.cause() == close_cause::slow_client) {
    websocket.abort();
  } else {
    websocket.close(websocket::close_code::no_status);
  }
}

// ---- the end ----

void session_driver::announce_stop() {
  if (auto* const listener = dynamic_cast<detail::heartbeat_listener*>(client_.get()))
    listener->on_stop();
}

void session_driver::close(disconnect_reason reason) {
  if (!session_.open()) return;
  close_as_ = reason;
  const bool is_shutdown = reason == disconnect_reason::server_shutting_down;
  if (is_shutdown) announce_stop();
  // Queued messages get an answer without the close packet: clients act on a close packet before
  // they act on messages of the same payload.
  if (outbox_ != nullptr && !on_websocket()) execute(session_.outbox_filled(), {});
  execute(session_.close(is_shutdown ? close_cause::shutting_down : close_cause::application,
                         home().now()),
          {});
  end_client();
  rearm();
}

bool session_driver::has_unfetched_messages() const {
  const auto is_message = [](const shared_frame& frame) {
    return frame.payload().size() > 1 && !frame.payload().starts_with("41");
  };
  return outbox_ != nullptr && std::ranges::any_of(outbox_->waiting(), is_message);
}

void session_driver::cut_off(close_cause cause) {
  if (cause == close_cause::slow_client) owner_.counters().slow_client_bytes.add(queued_bytes());
  if (cause == close_cause::shutting_down) close_as_ = disconnect_reason::server_shutting_down;
  execute(session_.abort(cause), {});
}

void session_driver::finish() {
  timer::cancel();
  give_outbox_back();
  owner_.session_ended(*this, session_.cause());
  // The requests that wait for the POST are refused, since the table no longer has the session.
  if (const auto post = std::move(unread_)) end_post(*post);
  end_client();
}

void session_driver::end_client() {
  if (!started_ || client_ == nullptr) return;
  // on_close may close the session again, so `client_` is empty before the call.
  client& ended_client = *client_;
  owner_.free_later(std::move(client_));
  if (reason() == disconnect_reason::transport_error) {
    if (auto* const listener = dynamic_cast<detail::fault_listener*>(&ended_client))
      listener->on_fault(engineio::text(session_.cause()));
  }
  ended_client.on_close(reason());
}

disconnect_reason session_driver::reason() const {
  switch (session_.cause()) {
    case close_cause::client_closed:
    case close_cause::websocket_closed: return disconnect_reason::transport_close;
    case close_cause::bad_packet: return disconnect_reason::parse_error;
    case close_cause::ping_timeout: return disconnect_reason::ping_timeout;
    case close_cause::application:
    case close_cause::shutting_down: return close_as_;
    default: return disconnect_reason::transport_error;
  }
}

// -- polling --------------------------------------------------------------------------------------

using engineio::payload_form;

// ---- requests ----

void session_driver::poll_arrived(const request_key& key) {
  if (!session_.poll_waiting()) poll_ = key;
  execute(session_.poll_arrived(outbox_ == nullptr, home().now()), key);
  if (auto* const listener = dynamic_cast<detail::poll_listener*>(client_.get()))
    listener->on_poll();
  rearm();
}

bool session_driver::post_begins(const request_key& key, bool octet_stream) {
  const effects actions = session_.post_arrived(octet_stream);
  const bool is_refused = actions.contains(effect::refuse_request);
  if (!is_refused) post_ = key;
  execute(actions, key);
  return !is_refused;
}

// An octet stream is always of revision 3: the session refuses it in revision 4.
void session_driver::post_body(const request_key& key, std::string body, bool octet_stream) {
  if (post_ != key) return owner_.answer(key, empty_answer(400));
  const bool is_text = jsonp_ || !octet_stream;
  if (is_text && !is_utf8(body)) body = repaired_utf8(body);
  unread_post post{.key = key};
  if (session_.revision() == 3) post.form = is_text ? payload_form::counted : payload_form::binary;
  if (jsonp_) {
    auto field = engineio::jsonp_body(body);
    if (!field) return end_post(post);
    body = std::move(*field);
  }
  post.body = std::move(body);
  receive_post(std::move(post));
}

// Delivers a limited number of packets per turn, since the lane has other clients to serve. A lane
// that backpressure has paused delivers no packets. It reads no connections, but a POST may still
// come through another lane or node.
void session_driver::receive_post(unread_post&& post) {
  engineio::payload_reader reader(std::string_view(post.body).substr(post.read_bytes), post.form);
  for (std::size_t count = 0;
       count < limits::payload_packets_per_turn && !is_paused(home()) && !must_wait(); ++count) {
    if (reader.done() || !session_.open()) return end_post(post);
    receive_packet(reader, post.key);
  }
  if (reader.done() || !session_.open()) return end_post(post);
  post.read_bytes = post.body.size() - reader.rest().size();
  const auto size_bytes = post.size_bytes();
  unread_ = std::make_unique<unread_post>(std::move(post));
  if (!is_audited_) note_buffered(size_bytes);
  if (must_wait()) {
    throttle();
  } else if (is_paused(home())) {
    owner_.call_when_reading(id_, &session_driver::continue_post);
  } else {
    owner_.call_later(id_, &session_driver::continue_post, size_bytes);
  }
  rearm();
}

void session_driver::receive_packet(engineio::payload_reader& reader, const request_key& request) {
  const auto next = reader.next();
  if (next) return receive(channel::transport, *next, request);
  execute(session_.receive_garbage(channel::transport), request);
}

void session_driver::continue_post() {
  if (const auto post = std::move(unread_)) receive_post(std::move(*post));
}

bool session_driver::defers(session_request& request) {
  if (unread_ == nullptr || unread_->later_requests.size() == unread_post::later_max) return false;
  if (throttled_ && (is_about_poll(request) || request.type == session_request::kind::aborted))
    return false;
  // Unless the session is throttled, an abort of this POST is ignored: its body is complete and is
  // still delivered.
  const bool is_abort = request.type == session_request::kind::aborted;
  if (!is_abort || request.key != unread_->key)
    unread_->later_requests.push_back(std::move(request));
  return true;
}

// Answers a POST, and handles the requests that have waited for it. If the session has ended during
// the POST, those requests are refused.
void session_driver::end_post(unread_post& post) {
  post_ = {};
  execute(session_.post_finished(), post.key);
  // This answer is ignored if the POST has been refused already.
  owner_.answer(post.key, post_answer(), account_);
  rearm();
  for (auto& request : post.later_requests) owner_.handle(std::move(request));
}

void session_driver::release_poll() {
  if (poll_waiting()) put(shared_frame::make(frame_kind::text, {"6"}));
}

void session_driver::request_aborted(const request_key& key) {
  if (key == poll_) {
    poll_ = {};
    execute(session_.poll_aborted(), key);
  } else if (key == post_) {
    post_ = {};
    execute(session_.post_aborted(), key);
  }
  rearm();
}

// ---- answers ----

// A script cannot contain binary data, so JSONP never uses the form `binary`.
payload_form session_driver::answer_form(effect action) const {
  if (session_.revision() == 4) return payload_form::separated;
  if (jsonp_ || base64_ || outbox_ == nullptr || action == effect::answer_poll_noop) {
    return payload_form::counted;
  }
  const bool any_binary =
      std::any_of(outbox_->frames.begin(), outbox_->frames.end(),
                  [](const shared_frame& frame) { return frame.kind() == frame_kind::binary; });
  return any_binary ? payload_form::binary : payload_form::counted;
}

void session_driver::answer_poll(effect action) {
  const bool is_late = action == effect::answer_late_close;
  const bool closes = is_late || action == effect::answer_poll_close;
  // python-engineio reconnects after a failed poll, but not after a close packet as other clients
  // do. So it gets a 400.
  if (is_python_ && closes && close_as_ != disconnect_reason::forced_server_close)
    return owner_.answer(std::exchange(poll_, {}), empty_answer(400));
  const payload_form form = answer_form(action);
  engineio::payload_writer payload(form);
  const bool compressible = outbox_ != nullptr && outbox_->compressible;
  if (action == effect::answer_poll_noop) {
    payload.add(engineio::packet_type::noop);
  } else if (is_python_ && session_.revision() == 4 && outbox_ != nullptr &&
             outbox_->waiting().size() > engineio::python_packets_max) {
    for (std::size_t i = 0; i < engineio::python_packets_max; ++i) {
      const shared_frame frame = outbox_->take();
      payload.add(frame);
      outbox_->payload_bytes -= engineio::payload_size(frame);
      owner_.counters().outbox_bytes.subtract(engineio::payload_size(frame));
    }
    outbox_->since = home().now();
  } else if (outbox_ != nullptr) {
    payload.reserve(outbox_->payload_bytes + 2);
    for (const auto& frame : outbox_->waiting()) payload.add(frame);
    give_outbox_back();
    drained_ = true;
    home().mark_dirty(*this);
  }
  if (is_late && payload.empty()) payload.add(engineio::packet_type::noop);
  if (closes) payload.add(engineio::packet_type::close);
  respond(payload.take(), form, compressible);
}

void session_driver::respond(std::string payload, payload_form form, bool compressible) {
  reading_seconds_ = static_cast<std::uint8_t>(
      std::min<std::size_t>(payload.size() / limits::poll_bytes_per_second_min, UINT8_MAX));
  if (jsonp_) {
    const auto query = engineio::query_of(handshake_->url());
    const auto index = engineio::find_parameter(query, "j", engineio::occurrence::last);
    payload = engineio::jsonp_answer(index.value_or(""), payload);
  }
  http::response answer = poll_answer(std::move(payload), form);
  answer.compressible = compressible;
  owner_.answer(std::exchange(poll_, {}), std::move(answer), account_);
}

// -- the rate limit -------------------------------------------------------------------------------

// A client that exceeds the rate limit for packets is read more slowly, and so is a client that
// fills a queue for other nodes. If a client over the rate resets its connection, its unread
// packets are lost.
//
// A WebSocket is not read after the packet that uses up its burst. A POST stops before the packet
// that is over the rate, and its answer is late. Polls are served meanwhile, so the client still
// receives messages.

void session_driver::count_packet() {
  const rate_limit& rate = owner_.packet_rate();
  if (rate.is_on()) rate_state_ = rate.spend(rate_state_, home().now());
}

bool session_driver::is_over_rate() const {
  const rate_limit& rate = owner_.packet_rate();
  return rate.is_on() && session_.open() && home().now() < rate.allows_at(rate_state_);
}

// True while the session pauses because its packets have filled a queue for other nodes.
bool session_driver::awaits_queue() const {
  return was_charged_ && session_.open() && owner_.pause_of(*this).is_paused(home().now());
}

time_point session_driver::unthrottled_at() const {
  if (!throttled_ || !session_.open()) return time_point::max();
  // The queue is checked again at the next tick of the lane's timers.
  if (awaits_queue()) return home().now() + milliseconds(1);
  return owner_.packet_rate().is_on() ? owner_.packet_rate().allows_at(rate_state_) : time_point{};
}

// Stops handling the client's packets. Polls that wait behind a POST are served now.
void session_driver::throttle() {
  throttled_ = true;
  if (is_over_rate()) owner_.counters().throttled.add();
  if (unread_ == nullptr) return websocket_->hold();
  auto& later = unread_->later_requests;
  const auto polls = std::stable_partition(
      later.begin(), later.end(), [](const auto& request) { return !is_about_poll(request); });
  std::vector<session_request> poll_requests(std::make_move_iterator(polls),
                                             std::make_move_iterator(later.end()));
  later.erase(polls, later.end());
  for (auto& request : poll_requests) owner_.handle(std::move(request));
}

bool session_driver::is_about_poll(const session_request& request) {
  using kind = session_request::kind;
  return request.type == kind::poll || request.type == kind::passed_on ||
         (request.type == kind::aborted && request.parameters.method == engineio::http_method::get);
}

void session_driver::unthrottle_if_due(time_point now) {
  if (!throttled_) return;
  // The pongs of a throttled client are not read, so only its polls show that it is still there.
  const auto& options = owner_.options();
  if (outbox_ != nullptr && now - outbox_->since > options.ping_interval + options.ping_timeout) {
    return cut_off(engineio::close_cause::ping_timeout);
  }
  session_.not_reading(now);
  if (now < unthrottled_at()) return;
  throttled_ = false;
  if (unread_ != nullptr) return continue_post();
  if (websocket_ != nullptr) websocket_->release();
}

// -- the timer ------------------------------------------------------------------------------------

// The timer of a session: it sends pings and ends the session of a client that is silent or slow.

namespace {

// If a deadline is checked this late, the server itself caused the delay.
constexpr milliseconds late_from{50};
// The interval at which to check whether the other lanes read again.
constexpr milliseconds recheck_interval{100};

}  // namespace

time_point session_driver::due_at() const {
  return std::min(session_.deadline(), stalled_at());
}

void session_driver::on_timer(time_point now) {
  unthrottle_if_due(now);
  const bool is_stalled = now >= stalled_at();
  if ((is_stalled || session_.overdue(now)) && !may_expire(now)) return;
  execute(session_.tick(now), {});
  if (is_stalled && !session_.closed()) return cut_off(close_cause::slow_client);
  check_budget();
  rearm();
}

// Returns true if a missed deadline may end the session now. Time in which lanes did not read does
// not count against clients. Data sent in that time is read first, then the client gets as much
// extra time as was lost.
bool session_driver::may_expire(time_point now) {
  expiring_ = true;
  if (!has_listened(home(), *this)) return false;
  const bool may_cross_lanes = !on_websocket() || (websocket_ != nullptr && websocket_->relayed());
  // The wait for other lanes is limited, because one lane that hangs must not keep the dead
  // sessions of all other lanes alive.
  const bool may_wait = now - due_at() < owner_.options().ping_timeout;
  if (may_cross_lanes && may_wait && !owner_.all_listening()) {
    recheck_later(recheck_interval);
    return false;
  }
  const duration delay = now - due_at();
  if (delay < late_from || extended_) return true;
  extended_ = true;
  recheck_later(std::min<duration>(delay, owner_.options().ping_timeout));
  return false;
}

void session_driver::recheck_later(duration wait) {
  armed_for_ = home().now() + wait;
  home().arm(*this, armed_for_);
}

bool session_driver::has_expired() {
  const auto now = home().now();
  // If the check itself is late, the timer decides: the client may have been sending.
  const bool is_certain = !expiring_ && !throttled_ && now - due_at() < late_from;
  if (is_certain && session_.overdue(now)) {
    execute(session_.tick(now), {});
    rearm();
  }
  return session_.closed();
}

// Sets the timer to the session's next deadline. Call it after each change of state.
void session_driver::rearm() {
  const time_point deadline = std::min(due_at(), unthrottled_at());
  if (deadline == time_point::max()) return timer::cancel();
  if (expiring_ && timer::armed() && deadline <= home().now())
    return;  // The timer is armed already, to check the missed deadline again.
  expiring_ = extended_ = false;
  if (deadline == armed_for_ && timer::armed()) return;
  armed_for_ = deadline;
  home().arm(*this, deadline);
}

}  // namespace gossamer::transport
