// The state machine of one Engine.IO session: heartbeat, requests, transport upgrade, close.
//
// The *outbox* is the caller's list of frames for the next poll (GET). The *probe* is a WebSocket
// that the client tests before it upgrades from polling.
//
// Pure: no socket, no timer, no clock, no heap. The caller passes each event with the time, then
// executes the returned effects in order. Messages do not pass through the session: it returns
// `deliver`, and decides when and on which transport the outbox is sent.
//
//              websocket_arrived       2probe          5
//     polling ------------------> probing ---> probed ---> websocket
//        ^                           |           |
//        +--- other packet, lost, upgrade_timeout+
//
// In revision 4 the server pings, and the client must answer within ping_timeout. In revision 3 the
// client pings, at least once in ping_interval + ping_timeout, and may send binary POSTs. All else
// is the same.
//
// A session ends if the client is silent, not if it is slow: any bytes, even part of a message,
// give it another ping_timeout. If a deadline is `overdue`, the caller reads everything that the
// client has sent before it calls `tick`.
//
// Intended differences from engine.io 6.6.13:
// - Any bytes count as a sign of life. In engine.io only pongs do.
// - The heartbeat deadline survives a change of transport. engine.io loses the timer.
// - The first noop of an upgrade is sent with `3probe`, not up to 100 ms later.
// - A poll that waits when the upgrade packet arrives gets `6`, not `1`.
// - A second WebSocket is closed even if the session began on WebSocket.
// - A POST that began before the upgrade packet is delivered, and WebSocket data waits for it.
//   engine.io destroys the request.
// - Packet `1` over WebSocket closes the session. engine.io ignores it.
#pragma once

#include "gateway/engineio/close_cause.hpp"
#include "gateway/engineio/effects.hpp"
#include "gateway/engineio/options.hpp"
#include "gateway/engineio/packet.hpp"
#include "gateway/engineio/request.hpp"
#include "runtime/base/time.hpp"

#include <optional>

namespace gossamer::engineio {

/// The source of a packet.
enum class channel : std::uint8_t { transport, probe };

class session {
 public:
  /// Makes a session that starts on `transport`. The caller sends the open packet first.
  /// `first_ping_in` is at most ping_interval. The caller varies it, so that clients that connected
  /// together are not pinged together. `revision` is 3 or 4. `settings` must outlive the session.
  session(const options& settings, transport_name transport, duration first_ping_in, time_point now,
          int revision = 4);

  [[nodiscard]] transport_name transport() const { return transport_; }
  [[nodiscard]] int revision() const { return revision_3_ ? 3 : 4; }
  [[nodiscard]] bool open() const { return phase_ == phase::open; }
  [[nodiscard]] bool closed() const { return phase_ == phase::closed; }
  [[nodiscard]] bool poll_waiting() const { return poll_waiting_; }
  [[nodiscard]] bool upgrading() const { return upgrade_ != upgrade::none; }
  [[nodiscard]] close_cause cause() const { return cause_; }

  /// Checks a request against the session. Returns the error, or nothing if the request passes.
  [[nodiscard]] std::optional<errc> refuses(const request& parameters) const;

  /// A GET has arrived.
  [[nodiscard]] effects poll_arrived(bool outbox_empty, time_point now);
  /// The client has aborted the waiting GET.
  [[nodiscard]] effects poll_aborted();
  /// A POST has begun. Its packets follow, then `post_finished` or `post_aborted`.
  [[nodiscard]] effects post_arrived(bool octet_stream);
  [[nodiscard]] effects post_finished();
  [[nodiscard]] effects post_aborted();

  /// A WebSocket with this sid has opened.
  [[nodiscard]] effects websocket_arrived(time_point now);
  /// A WebSocket has ended. If it was the transport, the session ends with `cause`.
  [[nodiscard]] effects websocket_lost(channel source, close_cause cause);

  /// Handles a packet of the current POST, or of a WebSocket.
  [[nodiscard]] effects receive(channel source, const packet& incoming, time_point now);
  /// The client has sent data that is not a packet. After `refuse_request` the caller may still
  /// pass the rest of a POST; it has no effect.
  [[nodiscard]] effects receive_garbage(channel source);

  /// Bytes have arrived, but no whole packet.
  void bytes_arrived(time_point now);
  /// Tells the session that the caller holds back the client's packets, so an awaited pong counts
  /// as received. The pings go on: they keep the client's own timer from expiring, and find a
  /// connection that has gone.
  void not_reading(time_point now);

  /// Answers the waiting poll, if there is one, because the outbox has frames now. The call is not
  /// needed on WebSocket, where frames are sent at once.
  [[nodiscard]] effects outbox_filled();

  /// Ends the session after the queued frames are sent. A polling client has
  /// `limits::polling_close_ms` to fetch them.
  [[nodiscard]] effects close(close_cause cause, time_point now);
  /// Ends the session at once.
  [[nodiscard]] effects abort(close_cause cause);

  /// Sends pings and applies timeouts. Call it when `deadline()` has passed.
  [[nodiscard]] effects tick(time_point now);
  /// Returns when `tick` is next due, or `time_point::max()` after the session's end. Any event may
  /// change this time.
  [[nodiscard]] time_point deadline() const;
  /// True if `tick` will end the session or its probe because the client has been silent.
  [[nodiscard]] bool overdue(time_point now) const;

 private:
  enum class phase : std::uint8_t { open, closing, closed };
  enum class upgrade : std::uint8_t { none, probing, probed };

  effects receive_on_transport(const packet& incoming, time_point now);
  effects receive_on_probe(const packet& incoming, time_point now);
  effects client_closed();
  effects adopt_probe();
  effects abort_refusing(close_cause cause);
  effects abort_by_packet(close_cause cause);
  void abort(effects& actions, close_cause cause);
  effects ping_received(time_point now);
  effects pong_received(time_point now);
  [[nodiscard]] bool awaits_client() const { return awaiting_pong_ || revision_3_; }
  void drop_probe(effects& actions);
  void tick_upgrade(effects& actions, time_point now);
  void tick_heartbeat(effects& actions, time_point now);
  void finish(effects& actions, close_cause cause);
  void answer_poll(effects& actions, effect answer);

  const options* settings_;
  /// The time of the next ping, or the client's deadline while `awaits_client()`.
  time_point heartbeat_at_;
  time_point upgrade_until_;  // The deadline of the current upgrade.
  time_point noop_at_;        // In the state `probed`: when a noop may next end a poll.
  time_point close_until_;    // In the phase `closing`: the deadline for the last poll.
  transport_name transport_;
  phase phase_ = phase::open;
  upgrade upgrade_ = upgrade::none;
  close_cause cause_ = close_cause::none;
  bool poll_waiting_ : 1 = false;
  bool post_active_ : 1 = false;
  bool post_holds_websocket_ : 1 = false;
  bool awaiting_pong_ : 1 = false;
  bool pongs_may_be_late_ : 1 = false;  // `not_reading` has counted a pong before it was read.
  const bool revision_3_ : 1;
};

static_assert(sizeof(session) <= 56);

}  // namespace gossamer::engineio
