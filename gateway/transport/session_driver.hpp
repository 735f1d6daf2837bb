// Connects one Engine.IO session to its transports and its timer. The state machine
// `engineio::session` decides, and this driver executes its effects.
//
// Runs on: its lane.
// Owns: the client (the Socket.IO side), and the outbox while frames wait for a poll. The WebSocket
// belongs to its http::connection.
// Limits: engine_options limits the outgoing bytes; max_http_buffer_size limits each incoming
// payload or message.
//
// The client gets on_close as soon as the session closes, even if the last packets still wait for a
// poll. It is destroyed at the end of that turn. The driver is destroyed at the end of the turn in
// which the session ends. So both may close the session from within any call.
#pragma once

#include "gateway/engineio/payload.hpp"
#include "gateway/engineio/session.hpp"
#include "gateway/http/buffer_audit.hpp"
#include "gateway/transport/messages.hpp"
#include "gateway/transport/outbox.hpp"
#include "gateway/transport/websocket_stream.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/ids.hpp"
#include "runtime/lanes/pollable.hpp"
#include "runtime/lanes/timer_wheel.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gossamer::transport {

class lane_sessions;
struct unread_post;

class session_driver final : public websocket_session, private timer, private flushable {
 public:
  /// `parameters` is the parsed handshake request.
  session_driver(lane_sessions& owner, const session_id& id, const engineio::request& parameters,
                 std::shared_ptr<const handshake_info> handshake);
  ~session_driver() override;

  /// \name The interface `engine_session`, which the Socket.IO side calls
  [[nodiscard]] lane& home() const override;
  [[nodiscard]] const session_id& id() const override { return id_; }
  [[nodiscard]] int revision() const override { return session_.revision(); }
  [[nodiscard]] transport_kind transport() const override;
  [[nodiscard]] std::shared_ptr<const handshake_info> handshake() const override {
    return handshake_;
  }
  send_status send(std::span<const shared_frame> frames) override;
  [[nodiscard]] bool ready_for_volatile() const override;
  [[nodiscard]] std::size_t queued_bytes() const override;
  void check_budget() override;
  void close(disconnect_reason reason) override;
  [[nodiscard]] account_id account() const override { return account_; }
  void charge_to(account_id account) override;
  void note_buffered(std::size_t size_bytes) override;

  /// \name For http::buffer_audit. The connection's send queue counts with the connection.
  [[nodiscard]] http::buffer_usage measure_buffers();
  void evict() { cut_off(engineio::close_cause::slow_client); }

  /// \name The beginning: call one of these once, right after construction
  /// The first poll gets the open packet before the application learns of the session.
  void begin(const request_key& first_poll);
  void begin(websocket_stream& stream);

  /// \name Requests
  /// Call this before any request. Ends the session if its client has been silent for too long,
  /// even if the timer has not run yet. Returns true if the session has ended.
  [[nodiscard]] bool has_expired();
  [[nodiscard]] std::optional<engineio::errc> refuses(const engineio::request& parameters) const {
    return session_.refuses(parameters);
  }
  [[nodiscard]] bool poll_waiting() const { return session_.poll_waiting(); }
  void poll_arrived(const request_key& key);
  /// Registers a new POST. If the session refuses the POST, answers it and returns false.
  [[nodiscard]] bool post_begins(const request_key& key, bool octet_stream);
  void post_body(const request_key& key, std::string body, bool octet_stream);
  void request_aborted(const request_key& key);
  /// Answers a waiting poll without a message, so that the client polls again.
  void release_poll();
  /// True if the request must wait because a POST is only partly delivered. The driver then takes
  /// it, and handles it after the POST.
  [[nodiscard]] bool defers(session_request& request);
  /// Delivers the next packets of the POST that is only partly delivered.
  void continue_post();

  /// \name WebSocket
  /// Makes the WebSocket the probe of an upgrade. Returns false if the session refuses it; the
  /// caller must then call `close_probe`.
  [[nodiscard]] bool takes_probe(websocket_stream& probe, const engineio::request& parameters);
  void close_probe(websocket_stream& probe) const;
  /// Completes the upgrade. Called when everything that was queued on the lane before the upgrade
  /// packet has run.
  void upgrade_now();

  /// True if the outbox has more than heartbeats and the DISCONNECT packets of Socket.IO.
  [[nodiscard]] bool has_unfetched_messages() const;
  /// Ends the session without waiting for a poll.
  void cut_off(engineio::close_cause cause);

 private:
  friend class session_table;

  void websocket_text(std::string_view text) override;
  void websocket_binary(std::string_view data) override;
  void websocket_heard() override;
  void websocket_oversize() override;
  void websocket_drained() override;
  void websocket_stops() override;
  void websocket_lost(websocket_stream& stream, engineio::close_cause cause) override;
  void websocket_destroyed(websocket_stream& stream) override;
  [[nodiscard]] bool takes_rest() const override { return on_websocket() && !is_over_rate(); }
  void on_timer(time_point now) override;
  void flush() override;

  void start_client();
  /// Queues a frame on the current transport. Returns the number of queued bytes.
  std::size_t put(const shared_frame& frame);
  void put_open_packets();
  void receive(engineio::channel origin, const engineio::packet& incoming,
               const request_key& request);
  void receive_post(unread_post&& post);
  void receive_packet(engineio::payload_reader& reader, const request_key& request);
  void end_post(unread_post& post);
  void websocket_packet(const engineio::packet& incoming);
  [[nodiscard]] bool deliver(const engineio::packet& incoming);
  void execute(const engineio::effects& actions, const request_key& request);
  void execute(engineio::effect action, const request_key& request);
  void answer_poll(engineio::effect action);
  [[nodiscard]] engineio::payload_form answer_form(engineio::effect action) const;
  void respond(std::string payload, engineio::payload_form form, bool compressible);
  std::size_t send_over_websocket(const shared_frame& frame);
  void drained();
  void adopt_probe();
  void close_websocket();
  void announce_stop();
  void finish();
  void end_client();
  [[nodiscard]] time_point stalled_at() const;
  [[nodiscard]] time_point due_at() const;
  [[nodiscard]] bool may_expire(time_point now);
  void recheck_later(duration wait);
  void rearm();
  void count_packet();
  [[nodiscard]] bool is_over_rate() const;
  [[nodiscard]] bool awaits_queue() const;
  [[nodiscard]] bool must_wait() const { return is_over_rate() || awaits_queue(); }
  [[nodiscard]] time_point unthrottled_at() const;
  void throttle();
  void unthrottle_if_due(time_point now);
  [[nodiscard]] static bool is_about_poll(const session_request& request);
  void give_outbox_back();
  [[nodiscard]] engineio::channel websocket_channel() const;
  [[nodiscard]] disconnect_reason reason() const;
  [[nodiscard]] std::size_t budget() const;
  [[nodiscard]] bool on_websocket() const {
    return session_.transport() == engineio::transport_name::websocket;
  }

  lane_sessions& owner_;
  session_driver* next_in_bucket_ = nullptr;
  session_id id_;
  /// The size of a message over `send_hard_bytes` that an empty queue has accepted, or 0.
  std::uint32_t oversize_bytes_ = 0;
  engineio::session session_;
  std::unique_ptr<client> client_;
  std::shared_ptr<const handshake_info> handshake_;
  account_id account_ = address_account(handshake_->address());
  websocket_stream* websocket_ = nullptr;  // The probe, or the transport.
  std::unique_ptr<outbox> outbox_;
  std::unique_ptr<unread_post> unread_;  // The body of `post_`, while it is only partly delivered.
  time_point armed_for_{};
  time_point rate_state_{};  // This client's state for the `rate_limit` of packets.
  request_key poll_;         // The GET that waits.
  // The POST being read. The following members fill its padding.
  [[no_unique_address]] request_key post_;
  disconnect_reason close_as_ = disconnect_reason::forced_close;
  std::uint16_t open_pings_ = 0;       // Unanswered pings. There are several only while throttled.
  std::uint8_t reading_seconds_ = 0;   // The time that the client gets to read the last answer.
  bool drained_ : 1 = false;           // A call of the client's on_drain is due.
  bool started_ : 1 = false;           // The acceptor's on_session has returned.
  const bool jsonp_ : 1;               // Polls are answered with scripts.
  const bool base64_ : 1;              // In revision 3, polls take no binary data.
  bool websocket_base64_ : 1 = false;  // In revision 3, the WebSocket takes no binary data.
  bool expiring_ : 1 = false;          // A deadline has passed, perhaps by the server's own delay.
  bool extended_ : 1 = false;          // The client has got extra time for such a delay.
  bool throttled_ : 1 = false;         // Incoming packets wait for the rate limit or a full queue.
  bool was_charged_ : 1 = false;       // `owner_` has a `source_pause` for this session.
  bool is_audited_ : 1 = false;        // The session is registered with the lane's buffer_audit.
  const bool is_python_ : 1 = engineio::is_python_client(*handshake_);
};

static_assert(sizeof(session_driver) <= 256, "an idle client would take the next size class");

}  // namespace gossamer::transport
