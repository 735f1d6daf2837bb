// The options of `server::serve_admin_ui`, which serves Socket.IO's official Admin UI.
//
//     io.serve_admin_ui({.password = password});
//
// docs/operations.md says what it shows.
#pragma once

#include "gossamer/options.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

namespace gossamer {

/// `disconnect` ends a socket, and `close` its whole connection.
enum class admin_action : std::uint8_t { join, leave, disconnect, close };

struct admin_command {
  admin_action action = admin_action::join;
  std::string nsp;
  std::string target;  // a socket's id or a room; empty: all sockets
  std::string room;    // to join or to leave
};

struct admin_ui_options {
  /// Of the user `admin`: at least 8 bytes, and the same on all nodes.
  std::string password{};
  /// Lets admins join, leave and disconnect.
  bool write = false;
  /// The sockets of the whole cluster that an admin sees: 0 to 10,000.
  std::size_t sockets_max = 1'000;
  /// The events that this node traces in a second, while an admin is connected: 0 to 1,000.
  std::size_t events_max = 0;
  /// The header fields, query parameters and members of data and events whose texts are shown,
  /// beside some harmless ones. Names such as `cookie` and `token` are refused.
  std::vector<std::string> shown_fields{};
  /// The folder `ui/dist` of the npm package. By default `.admin-ui` in `options::client_dir`.
  std::string dir{};
  /// An address of its own, instead of the operators' one.
  std::optional<listen_options> listen{};
  /// Runs a command instead of the server. An exception is logged. Runs on: the first lane.
  std::function<void(const admin_command&)> execute{};
};

}  // namespace gossamer
