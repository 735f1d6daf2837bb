// The life of a Node application's child: it joins the other workers, serves until the link closes,
// and stops in order. When the application's server closes, it hands its sessions over and goes on
// to send the application's events.
//
//     gossamer bridge VERSION FOLDER APPLICATION SERVER DESCRIPTION IDENTITY HOST_OPS ROLE
//     [options]
//
// ROLE is `emit`, `serve` or, for a server with Socket.IO's default parser, `serve-json`.
//
// Only the package in gateway/npm_package starts it, with the descriptors of app_driver.hpp.
#pragma once

#include "gossamer/options.hpp"

#include <optional>
#include <string>
#include <vector>

namespace gossamer::npm_child {

struct child_arguments {
  std::string folder;  // of the worker_group; empty for a process without a cluster
  std::string application;
  std::string server;       // Sessions are unknown to the requests of a server with another name.
  std::string description;  // of the worker_group
  std::string identity;     // See `control::application_hooks`.
  std::string host_ops_listen;  // the address of `host_ops`, or empty
  bool only_emits = false;
  bool has_default_parser = false;
};

/// Removes the command and its arguments from the front. Empty if they are for something else.
/// Errors: throws std::invalid_argument if no package of this version has started the program.
[[nodiscard]] std::optional<child_arguments> take_arguments(std::vector<std::string>& words);

/// Ends the process when the application has gone. `ops_listen` may be empty.
/// Errors: throws std::invalid_argument for a bad option, and std::runtime_error if it cannot
/// start.
[[noreturn]] void serve(const child_arguments& arguments, options settings,
                        const std::string& ops_listen);

}  // namespace gossamer::npm_child
