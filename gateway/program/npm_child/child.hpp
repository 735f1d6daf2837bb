// Runs this program as the child process of a Node application that uses the npm package. The
// application runs Socket.IO's handlers, and the child runs Engine.IO, the rooms and the cluster.
// They exchange messages over a Unix socket, the link. Each process of the application is a worker,
// and has its own child. docs/internals/wire/node.md has the details.
//
// The child joins the children of the other workers, serves until the link closes, and stops in
// order. When the application's server closes, the child hands its sessions over to other nodes,
// and goes on sending the application's events.
//
//     gossamer bridge VERSION FOLDER APPLICATION SERVER DESCRIPTION IDENTITY HOST_OPS ROLE
//     [options]
//
// ROLE is `emit`, `serve` or, for a server with Socket.IO's default parser, `serve-json`. With
// rules of affinity, `+keys` follows.
//
// Only gateway/npm_package starts this command, with the descriptors that app_driver.hpp names.
#pragma once

#include "gossamer/options.hpp"

#include <optional>
#include <string>
#include <vector>

namespace gossamer::npm_child {

struct link_board;

struct child_arguments {
  std::string folder;  // The folder of the `worker_group`. Empty for a process without a cluster.
  std::string application;
  /// Names the Socket.IO server. Requests of a server with another name cannot find its sessions.
  std::string server;
  std::string description;      // Describes the `worker_group` for processes that only emit.
  std::string identity;         // Names the application for commands such as `gossamer emit`.
  std::string host_ops_listen;  // The address that `host_ops` serves, or an empty text.
  bool only_emits = false;
  bool has_default_parser = false;
  bool has_affinity = false;
  link_board* board = nullptr;  // It stays mapped until the process ends.
};

/// Removes `bridge` and its arguments from the front of `words`, and returns the arguments. Returns
/// nothing if the words are for another command.
/// Errors: throws std::invalid_argument if no package of this version has started the program.
[[nodiscard]] std::optional<child_arguments> take_arguments(std::vector<std::string>& words);

/// Serves until the application has gone, and then ends the process. `ops_listen` may be empty.
/// Errors: throws std::invalid_argument for a bad option, and std::runtime_error if the child
/// cannot start.
[[noreturn]] void serve(const child_arguments& arguments, options settings,
                        const std::string& ops_listen);

}  // namespace gossamer::npm_child
