// A session's WebSocket: decodes the client's bytes and sends frames.
//
// Runs on: the session's lane.
//
// A WebSocket serves its session until it is detached or lost. Afterwards it only ends the
// connection. The session knows whether the WebSocket is its transport or the probe of an upgrade.
//
//     websocket_stream   decoding, close handshake, ping and pong of RFC 6455
//       plain_websocket       its connection lives on this lane
//       relayed_websocket     its connection lives on another lane (TLS) or node
#pragma once

#include "gateway/engineio/close_cause.hpp"
#include "gateway/http/protocol.hpp"
#include "gateway/websocket/close_code.hpp"
#include "gateway/websocket/frame_decoder.hpp"
#include "gossamer/engine_session.hpp"
#include "gossamer/shared_frame.hpp"
#include "runtime/base/accounts.hpp"
#include "runtime/base/time.hpp"

#include <cstddef>
#include <span>
#include <string_view>

namespace gossamer::http {
class connection;
}

namespace gossamer::transport {

class websocket_stream;

/// The interface through which a WebSocket calls its session.
class websocket_session : public engine_session {
 public:
  virtual void websocket_text(std::string_view text) = 0;
  virtual void websocket_binary(std::string_view data) = 0;
  /// Bytes have arrived, perhaps only part of a message.
  virtual void websocket_heard() = 0;
  /// A message exceeds the limit. `websocket_lost` follows.
  virtual void websocket_oversize() = 0;
  /// The kernel has taken everything queued.
  virtual void websocket_drained() = 0;
  /// The node with the connection stops. `websocket_lost` follows in this turn.
  virtual void websocket_stops() = 0;
  virtual void websocket_lost(websocket_stream& stream, engineio::close_cause cause) = 0;
  virtual void websocket_destroyed(websocket_stream& stream) = 0;
  /// True if the session still wants the unread bytes of a client that has reset its connection.
  [[nodiscard]] virtual bool takes_rest() const { return false; }

 protected:
  ~websocket_session() = default;
};

class websocket_stream {
 public:
  websocket_stream(const websocket_stream&) = delete;
  websocket_stream& operator=(const websocket_stream&) = delete;

  void attach(websocket_session& session) { session_ = &session; }
  /// Stops all calls to the session, and frees an unfinished message.
  void detach();

  /// Queues the frame. Returns the number of queued bytes.
  virtual std::size_t send(const shared_frame& frame) = 0;
  [[nodiscard]] virtual std::size_t queued_bytes() const = 0;
  [[nodiscard]] virtual bool unsent_from_earlier_turn() const = 0;
  [[nodiscard]] virtual time_point last_progress() const = 0;
  /// True if the connection lives on another lane or node.
  [[nodiscard]] virtual bool relayed() const { return false; }
  /// Charges the connection's fd and buffers to this user or address, if the connection is on this
  /// node.
  virtual void charge_to(account_id /*account*/) {}
  /// The memory of what the client has sent and the session has not got yet.
  [[nodiscard]] virtual std::size_t input_bytes() const { return decoder_.buffered_bytes(); }
  /// The frames that have not reached the connection yet.
  [[nodiscard]] virtual std::span<const shared_frame> waiting_frames() const { return {}; }
  /// True if the client negotiated permessage-deflate.
  [[nodiscard]] bool deflates() const { return decoder_.deflate(); }
  /// These functions stop and restart reading. No data is lost or reordered.
  virtual void hold() = 0;
  virtual void release() = 0;
  /// Sends a close frame after the queued frames, then ends the connection.
  void close(websocket::close_code code);
  /// Ends the connection after everything queued is sent.
  virtual void end() = 0;
  /// Ends the connection at once.
  virtual void abort() = 0;

 protected:
  websocket_stream(std::size_t message_bytes_max, bool deflate);
  virtual ~websocket_stream();

  /// Decodes the client's bytes. After hold(), the rest goes to hold_back().
  void consume(std::span<char> data);
  void lost();     // A subclass calls this when the connection is gone.
  void drained();  // A subclass calls this when the kernel has taken everything queued.
  void announce_stop() {
    if (session_ != nullptr) session_->websocket_stops();
  }
  [[nodiscard]] bool session_takes_rest() const {
    return session_ != nullptr && session_->takes_rest();
  }
  virtual void hold_back(std::span<char> rest) = 0;
  [[nodiscard]] virtual bool held() const = 0;

 private:
  void handle(const websocket::event& event);
  void free_unfinished();

  websocket_session* session_ = nullptr;
  [[no_unique_address]] websocket::frame_decoder decoder_;
  bool consuming_ = false;  // True during `consume`. The flag fills the decoder's padding.
};

/// A WebSocket whose connection lives on the session's lane.
class plain_websocket final : public http::protocol, public websocket_stream {
 public:
  plain_websocket(http::connection& connection, std::size_t message_bytes_max, bool deflate);
  /// Makes a new plain_websocket and sets it as the connection's protocol.
  static plain_websocket& put_on(http::connection& connection, std::size_t message_bytes_max,
                                 bool deflate);

  std::size_t send(const shared_frame& frame) override;
  [[nodiscard]] std::size_t queued_bytes() const override;
  [[nodiscard]] bool unsent_from_earlier_turn() const override;
  [[nodiscard]] time_point last_progress() const override;
  void charge_to(account_id account) override;
  void hold() override;
  void release() override;
  void end() override;
  void abort() override;

  void on_bytes(std::span<char> data) override { consume(data); }
  /// The connection takes no new frames once the client has ended its side, so the session loses
  /// this WebSocket.
  bool on_half_closed() override {
    lost();
    return false;
  }
  [[nodiscard]] bool takes_rest() const override { return session_takes_rest(); }
  void on_closed(error_code reason) override;
  void on_drained() override;

 private:
  void hold_back(std::span<char> rest) override;
  [[nodiscard]] bool held() const override;

  http::connection& connection_;
};
static_assert(sizeof(plain_websocket) <= 48, "an idle client would take the next size class");

}  // namespace gossamer::transport
