// TLS for listeners: certificates from PEM files, chosen by server name.
//
// TLS 1.2 and later, no renegotiation, no compression, ALPN `http/1.1`. Buffers of idle connections
// are released. The handshake has the time of a request head (server_options::headers_timeout).
#pragma once

#include "gateway/http/ticket_key.hpp"
#include "gateway/http/tls_filter.hpp"
#include "gossamer/http_options.hpp"
#include "gossamer/result.hpp"

#include <memory>
#include <string>

namespace gossamer::http {

/// Loads the certificates of `options`.
/// Errors: errc::bad_certificate (a file cannot be read, key and certificate do not match, a bad
/// cipher list, no certificate); `detail`, if given, then describes the problem.
///
/// `key_source`, if given, has the keys for the tickets of TLS 1.3. A ticket of TLS 1.2 contains
/// the secret of its connection, so its key is random and never leaves the context.
[[nodiscard]] result<std::shared_ptr<tls_context>> make_tls_context(
    const tls_options& options, std::string* detail = nullptr, ticket_key_source key_source = {});

}  // namespace gossamer::http
