// The facts about an Engine.IO session that a program can see: its transport, its first request and
// the reason for its end. The options for recovering a session are here too.
#pragma once

#include "gossamer/chrono.hpp"

#include <chrono>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer {

enum class transport_kind : std::uint8_t { polling, websocket };

/// The reason why a session or a socket ended: one list for clients, handlers, actors and metrics,
/// in the words of Socket.IO. docs/internals/architecture.md says which cause leads to which
/// reason. The numbers must not change, because the exit reasons of actors and the npm package use
/// them.
enum class disconnect_reason : std::uint8_t {
  transport_error,
  transport_close,
  forced_close,  // the application or the Socket.IO side closed the session
  ping_timeout,
  parse_error,  // the client sent an illegal Engine.IO packet
  server_shutting_down,
  forced_server_close,
  // The next two reasons end only a socket, whose session continues.
  client_namespace_disconnect,
  server_namespace_disconnect,
};

/// Returns the reason as handlers of Node's `disconnect` event see it, such as `transport close`.
[[nodiscard]] constexpr std::string_view text(disconnect_reason reason) {
  switch (reason) {
    case disconnect_reason::transport_error: return "transport error";
    case disconnect_reason::transport_close: return "transport close";
    case disconnect_reason::forced_close: return "forced close";
    case disconnect_reason::ping_timeout: return "ping timeout";
    case disconnect_reason::parse_error: return "parse error";
    case disconnect_reason::server_shutting_down: return "server shutting down";
    case disconnect_reason::forced_server_close: return "forced server close";
    case disconnect_reason::client_namespace_disconnect: return "client namespace disconnect";
    case disconnect_reason::server_namespace_disconnect: return "server namespace disconnect";
  }
  return "transport error";
}

/// The first request of a session. It is immutable, and the sockets of the session share it. To
/// save memory, a field is searched in the request's head each time it is read.
/// Runs on: any thread.
class handshake_info {
 public:
  virtual ~handshake_info() = default;
  /// Returns the request's target with its query, such as `/socket.io/?EIO=4&transport=websocket`.
  [[nodiscard]] virtual std::string_view url() const = 0;
  /// Returns a header field. The name ignores case, and repeated fields are joined as in Node.
  [[nodiscard]] virtual std::optional<std::string> header(std::string_view name) const = 0;
  /// Returns a query parameter, percent-decoded. The last of several values counts, as in Node.
  [[nodiscard]] virtual std::optional<std::string> query(std::string_view name) const = 0;
  /// `each_header` and `each_query` call a visitor for each header field or query parameter, in
  /// order. The names of header fields are in lower case, and each comes once.
  using visitor = void (*)(void* context, std::string_view name, std::string_view value);
  virtual void each_header(visitor visit, void* context) const = 0;
  virtual void each_query(visitor visit, void* context) const = 0;
  /// Returns the IP address of the client, without its port.
  [[nodiscard]] virtual std::string_view address() const = 0;
  /// True if the request came over TLS.
  [[nodiscard]] virtual bool secure() const = 0;
  /// True if the request had an Origin header.
  [[nodiscard]] virtual bool xdomain() const = 0;
  /// True if the request may be from a page of another origin that `options::cors` does not name.
  /// It has then lost the visitor's credentials. Only the client's own node knows this.
  [[nodiscard]] virtual bool is_foreign() const { return false; }
  /// Returns the time of the handshake by the wall clock, in milliseconds since 1970.
  [[nodiscard]] virtual std::int64_t issued_ms() const = 0;
};

/// Connection state recovery: a client that returns in time gets back its id, rooms and data, and
/// the events that it missed. See docs/guarantees.md#recovery.
struct connection_state_recovery_options {
  /// The longest time for which a client may stay disconnected, and for which an event is stored.
  std::chrono::milliseconds max_disconnection_duration{120'000};
  /// If true, a client that returns is accepted without asking the middleware again, as in
  /// Socket.IO. That suits middleware whose credentials work only once.
  bool skip_middlewares = false;
  /// The most bytes of stored events. An event counts once, however many threads and sessions need
  /// it.
  std::size_t bytes_max = std::size_t{64} << 20U;
  /// The most disconnected clients whose sessions are kept for recovery. Each lane has an equal
  /// share. With 0, the bound follows the number of clients.
  std::size_t sessions_max = 0;
  /// The most stored events of one client.
  std::size_t session_events_max = 10'000;
  /// If true, `disconnect_sockets` and `close_connections` end the selected sessions that are kept
  /// for recovery, `sockets_leave` ends those that lose a room, and `sockets_join` applies to them.
  /// If false, their clients recover with their old rooms, as with Socket.IO.
  bool revoke_when_away = true;
};

}  // namespace gossamer
