// The transitions of an Engine.IO session. Each returns *effects*, the I/O that the caller must do.
// The *outbox* has the packets for the next poll (GET), and the *probe* is a WebSocket that the
// client tests before it upgrades from polling.
#include "gateway/engineio/session.hpp"

#include "runtime/base/limits.hpp"

#include <algorithm>

namespace gossamer::engineio {
namespace {

// If a ping is sent at most this late, the client's time to answer counts from when the ping was
// due.
constexpr milliseconds ping_lateness{15};

}  // namespace

session::session(const options& settings, transport_name transport, duration first_ping_in,
                 time_point now, int revision)
    : settings_(&settings),
      heartbeat_at_(now + first_ping_in),
      transport_(transport),
      revision_3_(revision == 3) {
  if (revision_3_) heartbeat_at_ = now + settings.ping_interval + settings.ping_timeout;
}

std::optional<errc> session::refuses(const request& parameters) const {
  if (closed()) return errc::unknown_sid;
  if (!parameters.upgrade() && parameters.transport != transport_) return errc::transport_mismatch;
  if (parameters.revision != revision()) return errc::protocol_mismatch;
  return std::nullopt;
}

// ---- requests ----

effects session::poll_arrived(bool outbox_empty, time_point now) {
  if (closed() || transport_ == transport_name::websocket) return {effect::refuse_request};
  if (poll_waiting_) return abort_refusing(close_cause::poll_overlap);
  poll_waiting_ = true;
  effects actions;
  if (!outbox_empty) {
    // Even while closing, the messages go first and alone: clients act on a close packet before
    // they act on messages of the same payload.
    answer_poll(actions, effect::answer_poll);
  } else if (phase_ == phase::closing) {
    answer_poll(actions, effect::answer_late_close);
    finish(actions, cause_);
  } else if (upgrade_ == upgrade::probed && now >= noop_at_) {
    tick_upgrade(actions, now);
  }
  return actions;
}

effects session::poll_aborted() {
  if (!poll_waiting_) return {};
  poll_waiting_ = false;
  return abort(close_cause::poll_aborted);
}

effects session::post_arrived(bool octet_stream) {
  if (closed() || transport_ == transport_name::websocket) return {effect::refuse_request};
  if (post_active_) return abort_refusing(close_cause::post_overlap);
  if (octet_stream && !revision_3_) return abort_refusing(close_cause::bad_content);
  post_active_ = true;
  return {};
}

effects session::post_finished() {
  post_active_ = false;
  if (!post_holds_websocket_) return {};
  post_holds_websocket_ = false;
  if (closed()) return {};
  return {effect::release_websocket};
}

effects session::post_aborted() {
  // After the upgrade the session no longer depends on the POST.
  if (!post_active_ || post_holds_websocket_) return post_finished();
  post_active_ = false;
  return abort(close_cause::post_aborted);
}

effects session::outbox_filled() {
  effects actions;
  if (transport_ == transport_name::polling && poll_waiting_) {
    answer_poll(actions, effect::answer_poll);
  }
  return actions;
}

void session::answer_poll(effects& actions, effect answer) {
  if (!poll_waiting_) return;
  poll_waiting_ = false;
  actions.add(answer);
}

// ---- packets ----

effects session::receive(channel source, const packet& incoming, time_point now) {
  if (closed()) return {};
  return source == channel::probe ? receive_on_probe(incoming, now)
                                  : receive_on_transport(incoming, now);
}

effects session::receive_garbage(channel source) {
  if (closed()) return {};
  if (source == channel::transport)
    return open() ? abort_by_packet(close_cause::bad_packet) : effects{};
  effects actions;
  drop_probe(actions);
  return actions;
}

effects session::receive_on_transport(const packet& incoming, time_point now) {
  if (!open()) return {};
  bytes_arrived(now);
  switch (incoming.type) {
    case packet_type::message: return {effect::deliver};
    case packet_type::ping: return ping_received(now);
    case packet_type::pong: return pong_received(now);
    case packet_type::close: return client_closed();
    default: return {};
  }
}

effects session::client_closed() {
  effects actions;
  answer_poll(actions, effect::answer_poll_noop);
  if (transport_ == transport_name::websocket) actions.add(effect::close_websocket);
  finish(actions, close_cause::client_closed);
  return actions;
}

// ---- heartbeat ----

effects session::ping_received(time_point now) {
  if (!revision_3_) return abort_by_packet(close_cause::wrong_heartbeat);
  heartbeat_at_ = now + settings_->ping_interval + settings_->ping_timeout;
  return {effect::send_pong};
}

effects session::pong_received(time_point now) {
  if (revision_3_) return abort_by_packet(close_cause::wrong_heartbeat);
  // `not_reading` has counted this pong already.
  if (!awaiting_pong_ && pongs_may_be_late_) return {};
  awaiting_pong_ = false;
  heartbeat_at_ = now + settings_->ping_interval;
  return {};
}

void session::bytes_arrived(time_point now) {
  if (awaits_client()) heartbeat_at_ = std::max(heartbeat_at_, now + settings_->ping_timeout);
}

void session::not_reading(time_point now) {
  bytes_arrived(now);
  if (!awaiting_pong_) return;
  static_cast<void>(pong_received(now));
  pongs_may_be_late_ = true;
}

void session::tick_heartbeat(effects& actions, time_point now) {
  if (!open() || now < heartbeat_at_) return;
  if (awaits_client()) {
    // A client whose POST is being read is not silent. HTTP limits how long the POST may take.
    if (post_active_) return bytes_arrived(now);
    return abort(actions, close_cause::ping_timeout);
  }
  awaiting_pong_ = true;
  const bool is_in_time = now - heartbeat_at_ < ping_lateness;
  heartbeat_at_ = (is_in_time ? heartbeat_at_ : now) + settings_->ping_timeout;
  actions.add(effect::send_ping);
}

// ---- upgrade ----

effects session::websocket_arrived(time_point now) {
  if (!open() || upgrading() || transport_ == transport_name::websocket) {
    return {effect::refuse_websocket};
  }
  upgrade_ = upgrade::probing;
  upgrade_until_ = now + settings_->upgrade_timeout;
  return {effect::accept_probe};
}

effects session::receive_on_probe(const packet& incoming, time_point now) {
  if (!upgrading()) return {};
  effects actions;
  if (incoming.type == packet_type::ping && incoming.data == "probe") {
    upgrade_ = upgrade::probed;
    noop_at_ = now;
    actions.add(effect::send_probe_pong);
    tick_upgrade(actions, now);
  } else if (incoming.type == packet_type::upgrade) {
    actions = adopt_probe();
  } else {
    drop_probe(actions);
  }
  return actions;
}

// Completes the upgrade: the probe becomes the session's transport.
effects session::adopt_probe() {
  effects actions;
  upgrade_ = upgrade::none;
  answer_poll(actions, effect::answer_poll_noop);
  transport_ = transport_name::websocket;
  actions.add(effect::adopt_probe);
  if (phase_ == phase::closing) {
    actions.add(effect::close_websocket);
    finish(actions, cause_);
  } else if (post_active_) {
    post_holds_websocket_ = true;
    actions.add(effect::hold_websocket);
  }
  return actions;
}

void session::drop_probe(effects& actions) {
  if (!upgrading()) return;
  upgrade_ = upgrade::none;
  actions.add(effect::close_probe);
}

effects session::websocket_lost(channel source, close_cause cause) {
  if (closed()) return {};
  effects actions;
  if (source == channel::probe) {
    upgrade_ = upgrade::none;
  } else if (transport_ == transport_name::websocket) {
    finish(actions, cause);
  }
  return actions;
}

// Gives up an upgrade that takes too long. After a successful probe, ends the waiting poll with a
// noop, because the client upgrades only when it has no poll open.
void session::tick_upgrade(effects& actions, time_point now) {
  if (upgrading() && now >= upgrade_until_) drop_probe(actions);
  if (upgrade_ != upgrade::probed || !poll_waiting_ || now < noop_at_) return;
  answer_poll(actions, effect::answer_poll_noop);
  noop_at_ = now + milliseconds(limits::upgrade_noop_ms);
}

// ---- time ----

effects session::tick(time_point now) {
  effects actions;
  if (closed()) return actions;
  tick_upgrade(actions, now);
  if (phase_ == phase::closing && now >= close_until_) {
    finish(actions, cause_);
  } else {
    tick_heartbeat(actions, now);
  }
  return actions;
}

time_point session::deadline() const {
  if (closed()) return time_point::max();
  time_point next = phase_ == phase::closing ? close_until_ : heartbeat_at_;
  if (upgrading()) next = std::min(next, upgrade_until_);
  if (upgrade_ == upgrade::probed && poll_waiting_) next = std::min(next, noop_at_);
  return next;
}

bool session::overdue(time_point now) const {
  if (closed()) return false;
  if (upgrading() && now >= upgrade_until_) return true;
  return phase_ == phase::closing ? now >= close_until_ : awaits_client() && now >= heartbeat_at_;
}

// ---- the end ----

effects session::close(close_cause cause, time_point now) {
  if (!open()) return {};
  if (transport_ == transport_name::websocket || poll_waiting_) return abort(cause);
  phase_ = phase::closing;
  cause_ = cause;
  close_until_ = now + milliseconds(limits::polling_close_ms);
  return {};
}

effects session::abort(close_cause cause) {
  effects actions;
  if (!closed()) abort(actions, cause);
  return actions;
}

// Ends the session, and refuses the request that has broken the protocol.
effects session::abort_refusing(close_cause cause) {
  effects actions{effect::refuse_request};
  abort(actions, cause);
  return actions;
}

// Ends the session because of an illegal packet. If a POST brought the packet, that POST is refused
// too.
effects session::abort_by_packet(close_cause cause) {
  return post_active_ ? abort_refusing(cause) : abort(cause);
}

void session::abort(effects& actions, close_cause cause) {
  answer_poll(actions, effect::answer_poll_close);
  if (transport_ == transport_name::websocket) actions.add(effect::close_websocket);
  finish(actions, cause);
}

void session::finish(effects& actions, close_cause cause) {
  drop_probe(actions);
  phase_ = phase::closed;
  cause_ = cause;
  actions.add(effect::closed);
}

}  // namespace gossamer::engineio
