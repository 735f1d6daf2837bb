// What a program learns about an Engine.IO session: how it travels, what its first request said and
// why it ended. And what a program may set for sessions that return.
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

/// Why a session or a socket ended: one list for clients, handlers, actors and metrics, in the
/// words of Socket.IO. docs/internals/architecture.md says which cause leads to which reason.
enum class disconnect_reason : std::uint8_t {
  transport_error,
  transport_close,
  forced_close,  // the application or the Socket.IO side closed the session
  ping_timeout,
  parse_error,  // an illegal Engine.IO packet
  server_shutting_down,
  forced_server_close,
  // These end a socket only. Its session continues.
  client_namespace_disconnect,
  server_namespace_disconnect,
};

/// For example `transport close`, as handlers of Node's `disconnect` event see it.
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

/// The first request of a session. Immutable, shared by the sockets of the session, and compact:
/// fields are searched in the request's head when they are read.
/// Runs on: any thread.
class handshake_info {
 public:
  virtual ~handshake_info() = default;
  /// The target with its query, e.g. `/socket.io/?EIO=4&transport=websocket`.
  [[nodiscard]] virtual std::string_view url() const = 0;
  /// A header field. The name is not case-sensitive; repeated fields are joined as in Node.
  [[nodiscard]] virtual std::optional<std::string> header(std::string_view name) const = 0;
  /// A query parameter, percent-decoded. If it is repeated, the last one, as in Node.
  [[nodiscard]] virtual std::optional<std::string> query(std::string_view name) const = 0;
  /// Calls `visit(name, value)` for each header field (names in lower case, each once) or query
  /// parameter, in order.
  using visitor = void (*)(void* context, std::string_view name, std::string_view value);
  virtual void each_header(visitor visit, void* context) const = 0;
  virtual void each_query(visitor visit, void* context) const = 0;
  /// The IP address of the client, without port.
  [[nodiscard]] virtual std::string_view address() const = 0;
  /// True if the request came over TLS.
  [[nodiscard]] virtual bool secure() const = 0;
  /// True if the request had an Origin header.
  [[nodiscard]] virtual bool xdomain() const = 0;
  /// Wall clock of the handshake, in milliseconds since 1970.
  [[nodiscard]] virtual std::int64_t issued_ms() const = 0;
};

/// Connection state recovery: a client that returns in time gets back its id, rooms and data, and
/// the events that it missed. See docs/recovery.md.
struct connection_state_recovery_options {
  /// How long a client may be away, and how old an event may become.
  std::chrono::milliseconds max_disconnection_duration{120'000};
  /// If true, a client that returns is accepted without asking the middleware again.
  bool skip_middlewares = true;
  /// Bytes of stored events. An event counts once, however many lanes and sessions need it.
  std::size_t bytes_max = std::size_t{64} << 20U;
  /// Clients that are away at the same time. Each lane has an equal share.
  std::size_t sessions_max = 10'000;
  /// Stored events of one client.
  std::size_t session_events_max = 10'000;
  /// If true, `sockets_leave`, `disconnect_sockets` and `close_connections` end the sessions of the
  /// selected clients that are away, and `sockets_join` applies to them. If false, these recover
  /// with their old rooms, as in Node.
  bool revoke_when_away = false;
};

}  // namespace gossamer
