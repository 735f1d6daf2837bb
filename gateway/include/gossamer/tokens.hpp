// Checks JSON Web Tokens, with ready middleware for sockets and routes. Link with gossamer::tokens.
//
//     const gossamer::token_checker tokens({.secrets = {secret}});
//     io.use(tokens.for_sockets());
//     io.on("user", [](gossamer::socket client) { return client.data<gossamer::token>().user; });
//
// docs/api/tokens.md has the rules.
#pragma once

#include "gossamer/errc.hpp"
#include "gossamer/http/route_function.hpp"
#include "gossamer/json_codec.hpp"
#include "gossamer/log.hpp"
#include "gossamer/socket.hpp"
#include "gossamer/task.hpp"
#include "gossamer/token.hpp"

#include <functional>
#include <memory>
#include <string>

namespace gossamer {

namespace tokens {
class key_store;
}

/// A cheap value for any thread, whose copies share the keys. With `jwks`, a thread of its own
/// loads the keys, until the last copy is destroyed.
class token_checker {
 public:
  /// Does not wait until the keys at a `jwks` URL are loaded.
  /// Errors: throws std::invalid_argument, whose message begins with the bad option's name.
  explicit token_checker(token_options options);

  /// Checks a token of at most 8 KiB. Waits only if it needs a key that must be loaded.
  /// Errors: token_invalid and token_expired; keys_unavailable is temporary.
  [[nodiscard]] task<outcome<token>> check(std::string text) const;

  /// Returns middleware for `nsp::use` that checks `auth.token`, and stores the result as
  /// `socket::data<token>()`. A refusal has the error's code as its message. For keys_unavailable,
  /// the middleware closes the connection, so that the client tries again. It also closes it when
  /// the socket's `data<token>()` expires, which a handler may replace by a newer token.
  [[nodiscard]] std::function<task<>(socket, next)> for_sockets() const;
  /// Returns middleware for routes that checks `Authorization`, and attaches the `token` to the
  /// request. It refuses a request with 401, or with 503 for keys_unavailable.
  [[nodiscard]] http::route_function for_routes() const;

 private:
  friend class tokens::key_store;
  std::shared_ptr<tokens::key_store> keys_;
};

}  // namespace gossamer
