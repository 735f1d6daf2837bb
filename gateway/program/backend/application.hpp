// Backend mode lets a backend in any language serve Socket.IO clients. This class installs its
// tokens, hooks, HTTP API and presence on the main namespace of a server. See docs/backends.md.
#pragma once

#include "gateway/program/backend/settings.hpp"
#include "gossamer/admin_ui.hpp"
#include "gossamer/server.hpp"

#include <memory>

namespace gossamer::backend {

struct context;

/// Makes a gap reconnect its clients, unless the user has chosen. Call it before the server is
/// made.
void prepare(options& server_options);

class application {
 public:
  /// Errors: throws std::invalid_argument for a bad file of secrets or keys.
  application(server& io, const settings& config, const server_facts& facts);
  application(const application&) = delete;
  application& operator=(const application&) = delete;
  /// Drops the hooks that wait.
  ~application();

  /// Returns the function that runs the Admin UI's commands, for `admin_ui_options::execute`.
  [[nodiscard]] std::function<void(const admin_command&)> admin_commands() const;
  /// Returns the function that closes this node's clients while `server_facts::is_fenced`.
  [[nodiscard]] std::function<void()> client_closer() const;
  /// Returns a function for any thread, which is false until `auth_jwks` has been loaded once.
  [[nodiscard]] std::function<bool()> key_check() const;
  /// Call it after the server has stopped. Waits one `hook_timeout` for the last hooks.
  void finish();

 private:
  std::shared_ptr<context> context_;
};

}  // namespace gossamer::backend
