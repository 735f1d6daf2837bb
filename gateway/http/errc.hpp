// Why a connection ended, and why a request was refused.
//
// `protocol::on_closed` gets an `errc`. A `refusal` is an answer that HTTP itself gives before a
// handler sees the request. Each has a status, a counter and a short name for logs.
#pragma once

#include "gossamer/result.hpp"

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::http {

enum class errc : std::uint8_t {
  closed_by_us = 1,  // close_after_flush() was called without a better reason.
  closed_by_peer,    // The client ended the stream or the connection.
  aborted,           // abort() was called without a better reason.
  close_timeout,     // The client did not take the last bytes in time.
  timeout,           // No request came in time.
  write_stalled,     // The client took no byte of an answer for too long.
  tls_failed,        // A TLS handshake or record was invalid.
  tls_timeout,       // The TLS handshake did not finish in time.
  server_stopping,
  bad_certificate,  // A PEM file, a key or the cipher list is bad or missing.
  bad_address,      // The text is no IP address, known name or usable path.
  not_a_directory,  // The directory of static files does not exist.
  too_large,        // The static files exceed a limit.
  unreadable_file,  // A file could not be read.
  stopped,          // The lanes accept no more work.
};
[[nodiscard]] const boost::system::error_category& error_category();
[[nodiscard]] error_code make_error_code(errc value);

/// Why HTTP itself refuses a request, with the status of the answer. The values are the indexes of
/// the counters.
enum class refusal : std::uint8_t {
  malformed,        // 400: not HTTP/1.x, a bad byte, a bare line feed, a folded field
  bad_host,         // 400: several Host fields, or none in HTTP/1.1
  bad_framing,      // 400: an ambiguous length, which allows request smuggling (RFC 9112, 6.3)
  bad_chunk,        // 400: an invalid chunk header or trailer
  transfer_coding,  // 501: a transfer coding other than `chunked`
  bad_version,      // 505: an unsupported version of HTTP
  bad_expectation,  // 417: an Expect field other than `100-continue`
  head_too_large,   // 431: a head over limits::http_head_bytes_max
  too_many_fields,  // 431: more fields than limits::http_header_fields_max
  body_too_large,   // 413: a body over the limit of its route
  head_timeout,     // 408
  body_timeout,     // 408
  server_full,      // 503: beyond server_options::connections_max or the limit of open files
  count             // the number of reasons
};
inline constexpr std::size_t refusal_count = static_cast<std::size_t>(refusal::count);
[[nodiscard]] unsigned status_of(refusal reason);
[[nodiscard]] std::string_view text(refusal reason);

}  // namespace gossamer::http

template <>
struct boost::system::is_error_code_enum<gossamer::http::errc> : std::true_type {};
