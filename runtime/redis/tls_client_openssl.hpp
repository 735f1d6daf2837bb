// Secures a connection to Redis as the client of TLS 1.2 or later. It has no socket: the caller
// moves the bytes.
//
// The server's certificate must be signed by a trusted authority and have the server's name or
// address. Nothing is encrypted before that is verified.
#pragma once

#include "runtime/redis/failure.hpp"
#include "runtime/redis/url.hpp"

#include <memory>
#include <optional>
#include <string>
#include <string_view>

struct ssl_ctx_st;
struct ssl_st;

namespace gossamer::redis {

/// The trusted authorities and the client's certificate. Any thread may use a context.
using tls_context = std::shared_ptr<ssl_ctx_st>;

/// Reads the certificate files that the URL names. Returns null if the URL has no TLS.
/// Errors: throws std::invalid_argument if a file is unusable, or is given without TLS.
[[nodiscard]] tls_context make_tls_context(const url& location);

class tls_client {
 public:
  /// `name` is a host name, which is also sent as SNI, or an address.
  tls_client(const tls_context& context, const std::string& name);

  /// Continues the handshake, or appends the plaintext of `sealed` to `plain`.
  [[nodiscard]] std::optional<failure> read(std::string_view sealed, std::string& plain);
  [[nodiscard]] bool is_secure() const;
  /// Encrypts `plain` for `take_output`. Call it only if `is_secure`.
  [[nodiscard]] std::optional<failure> write(std::string_view plain);
  /// Appends the bytes that must be sent to the server.
  void take_output(std::string& output);

 private:
  [[nodiscard]] failure last_failure() const;

  const std::string name_;
  const std::unique_ptr<ssl_st, void (*)(ssl_st*)> ssl_;
};

}  // namespace gossamer::redis
