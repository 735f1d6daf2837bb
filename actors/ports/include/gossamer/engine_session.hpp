// The interfaces between an Engine.IO session and the Socket.IO code above it, so that this code
// does not depend on HTTP or WebSockets.
//
// The gateway implements `engine_session`. The actors implement `client` and `session_acceptor`.
// The soft limit, the hard limit and the cap are `options::send_soft_bytes`, `send_hard_bytes` and
// `send_cap_bytes`.
//
// Runs on: the session's lane, which is the thread that owns it. No call in either direction may
// block.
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
  /// The frames go out at the end of this turn of the lane, or with the next poll.
  queued,
  /// The frames are queued, but too many bytes wait for the client. Call `check_budget` after the
  /// loop that sends.
  over_limit,
  /// The session has ended, and nothing was queued.
  closed,
};

/// One Engine.IO session. It lives until `client::on_close` has returned.
class engine_session {
 public:
  [[nodiscard]] virtual lane& home() const = 0;
  [[nodiscard]] virtual const session_id& id() const = 0;
  /// Returns the Engine.IO revision: 4, or 3 for Socket.IO clients 1.x and 2.x.
  [[nodiscard]] virtual int revision() const = 0;
  [[nodiscard]] virtual transport_kind transport() const = 0;
  [[nodiscard]] virtual std::shared_ptr<const handshake_info> handshake() const = 0;

  /// Queues the frames of one message: text, then attachments. Never closes the session and never
  /// calls the client object.
  virtual send_status send(std::span<const shared_frame> frames) = 0;
  /// True if a volatile packet may be sent now. On a WebSocket, all bytes of earlier turns must be
  /// sent, and the queue must be below the soft limit. With polling, a GET must be waiting.
  [[nodiscard]] virtual bool ready_for_volatile() const = 0;
  [[nodiscard]] virtual std::size_t queued_bytes() const = 0;
  /// Closes the session of a client that is over the cap, or that is over the hard limit and has
  /// taken no byte for 5 s.
  virtual void check_budget() = 0;
  /// Ends the session after its queue has been sent. A polling client has a limited time to fetch
  /// the queue. Calls `on_close`, perhaps before this returns. Repeated calls do nothing.
  virtual void close(disconnect_reason reason) = 0;

  /// Returns the account that is charged for the session's use of shared resources. At first, that
  /// is the client's address.
  [[nodiscard]] virtual detail::account_id account() const { return {}; }
  virtual void charge_to(detail::account_id /*account*/) {}
  /// Reports that the client object's `pending_input_bytes` or `room_bytes` have grown by this
  /// size.
  virtual void note_buffered(std::size_t /*size_bytes*/) {}

 protected:
  ~engine_session() = default;
};

/// The Socket.IO side of a session.
class client {
 public:
  virtual ~client() = default;
  /// Takes a text message without its Engine.IO type. The view is valid only during the call.
  virtual void on_text(std::string_view message) = 0;
  virtual void on_binary(bytes message) = 0;
  /// Reports that the session's send queue is empty: the kernel or a poll has taken all bytes.
  virtual void on_drain() {}
  /// Returns the size of the messages that wait in this object. It counts towards
  /// `options::buffer_bytes_max`.
  [[nodiscard]] virtual std::size_t pending_input_bytes() const { return 0; }
  /// Returns the memory of the client's rooms, if it is in unusually many. It counts towards
  /// `options::buffer_bytes_max` too.
  [[nodiscard]] virtual std::size_t room_bytes() const { return 0; }
  /// Reports the end of the session, which destroys the client object after this call.
  virtual void on_close(disconnect_reason reason) = 0;
};

/// Makes the client object of each new session. A program may have its own acceptor; see
/// server::mount_engine.
class session_acceptor {
 public:
  /// Returns the client object for a session whose open packet has just been queued.
  /// Runs on: the session's lane.
  [[nodiscard]] virtual std::unique_ptr<client> on_session(engine_session& session) = 0;

 protected:
  ~session_acceptor() = default;
};

}  // namespace gossamer
