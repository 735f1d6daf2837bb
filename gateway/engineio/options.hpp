// The protocol options of an Engine.IO server. The defaults are Socket.IO's.
#pragma once

#include "runtime/base/time.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace gossamer::engineio {

/// A transport as a request names it. Nodes exchange these numbers.
enum class transport_name : std::uint8_t { polling = 0, websocket = 1 };

struct transport_set {
  bool polling = true;
  bool websocket = true;
  [[nodiscard]] bool contains(transport_name name) const {
    return name == transport_name::polling ? polling : websocket;
  }
};

struct options {
  std::string path = "/socket.io";
  bool add_trailing_slash = true;
  milliseconds ping_interval{25'000};
  milliseconds ping_timeout{20'000};
  milliseconds upgrade_timeout{10'000};
  /// The largest POST body or WebSocket message in bytes. Clients receive it as `maxPayload`.
  std::size_t max_http_buffer_size = 1'000'000;
  transport_set transports;
  bool allow_upgrades = true;
  /// True to accept clients of revision 3 (Socket.IO 1.x and 2.x).
  bool allow_eio3 = false;
  /// A message for every client, sent right after the open packet.
  std::optional<std::string> initial_packet;
};

/// The prefix of all request paths: `path`, with a trailing slash if `add_trailing_slash` is set.
[[nodiscard]] std::string mount_path(const options& settings);

/// True if a session that starts on `transport` may upgrade to WebSocket.
[[nodiscard]] bool offers_upgrade(const options& settings, transport_name transport);

}  // namespace gossamer::engineio
