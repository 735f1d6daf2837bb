// Port between the actors and the gateway: an Engine.IO session as the Socket.IO side sees it.
//
// The gateway implements `engine_session`. The actors implement `client` and `session_acceptor`.
// All calls in both directions run on the session's lane, and none of them may block.
#pragma once

#include "gossamer/account_id.hpp"
#include "gossamer/bytes.hpp"
#include "gossamer/ids.hpp"
#include "gossamer/session.hpp"
#include "gossamer/shared_frame.hpp"

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace gossamer {

class lane;

/// The result of `send`.
enum class send_status : std::uint8_t {
  queued,      // sent at the end of this turn of the lane, or with the next poll
  over_limit,  // queued, but the client is over its byte budget: call check_budget() after the loop
  closed,      // the session has ended; nothing was queued
};

/// One Engine.IO session. Lives until `client::on_close` has returned.
class engine_session {
 public:
  [[nodiscard]] virtual lane& home() const = 0;
  [[nodiscard]] virtual const session_id& id() const = 0;
  /// Engine.IO revision: 4 (3 for clients 1.x and 2.x).
  [[nodiscard]] virtual int revision() const = 0;
  [[nodiscard]] virtual transport_kind transport() const = 0;
  [[nodiscard]] virtual std::shared_ptr<const handshake_info> handshake() const = 0;

  /// Queues the frames of one message: text, then attachments. Never closes the session and never
  /// calls the client object.
  virtual send_status send(std::span<const shared_frame> frames) = 0;
  /// True if a volatile packet may be sent now. WebSocket: all bytes of earlier turns are sent, and
  /// the queue is below the soft limit. Polling: a GET waits.
  [[nodiscard]] virtual bool ready_for_volatile() const = 0;
  [[nodiscard]] virtual std::size_t queued_bytes() const = 0;
  /// Closes the session of a client that is over the cap, or that is over the hard limit and has
  /// taken no byte for the stall time.
  virtual void check_budget() = 0;
  /// Ends the session after its queue has been sent, within the limits of the polling close time.
  /// Calls `on_close`, perhaps before this returns. Repeated calls do nothing.
  virtual void close(disconnect_reason reason) = 0;

  /// Whom the session's use of shared resources is charged to; at first its address.
  [[nodiscard]] virtual detail::account_id account() const { return {}; }
  virtual void charge_to(detail::account_id /*account*/) {}
  /// The client object's `pending_input_bytes` or `room_bytes` have grown by so much.
  virtual void note_buffered(std::size_t /*size_bytes*/) {}

 protected:
  ~engine_session() = default;
};

/// The Socket.IO side of a session.
class client {
 public:
  virtual ~client() = default;
  /// A text message from the client, without its Engine.IO type. The view is valid until return.
  virtual void on_text(std::string_view message) = 0;
  virtual void on_binary(bytes message) = 0;
  /// The queue is empty: the kernel or a poll has taken all bytes.
  virtual void on_drain() {}
  /// The size of the messages that wait in this object. They count towards `buffer_bytes_max`.
  [[nodiscard]] virtual std::size_t pending_input_bytes() const { return 0; }
  /// The memory of unusually many rooms. It counts towards `buffer_bytes_max` too.
  [[nodiscard]] virtual std::size_t room_bytes() const { return 0; }
  /// The last call. The session then destroys the client object.
  virtual void on_close(disconnect_reason reason) = 0;
};

/// Makes the client object of each new session. A program may have its own, see
/// server::mount_engine.
class session_acceptor {
 public:
  /// The open packet has been queued. Runs on: the session's lane.
  [[nodiscard]] virtual std::unique_ptr<client> on_session(engine_session& session) = 0;

 protected:
  ~session_acceptor() = default;
};

/// Other names that released programs use.
using connection = engine_session;
using close_reason = disconnect_reason;

}  // namespace gossamer
