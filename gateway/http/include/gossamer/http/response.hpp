// An HTTP answer as handlers give it, and its encoding for the connection.
#pragma once

#include "gossamer/http/header_fields.hpp"
#include "gossamer/shared_frame.hpp"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

/// A body that is read in pieces while the client takes them, such as a file of
/// `responder::send_file`. Runs on: any thread.
class body_source {
 public:
  virtual ~body_source() = default;
  [[nodiscard]] virtual std::size_t size_bytes() const = 0;
  /// Reads `count` bytes from `offset` without blocking. Calls `done` once, on any thread, with
  /// exactly these bytes, or with nothing on failure.
  virtual void read(std::size_t offset, std::size_t count,
                    std::function<void(std::optional<std::string>)> done) const = 0;
};

/// An answer as plain data. `Content-Length`, `Date` and `Connection` are added when it is sent.
struct response {
  unsigned status = 200;
  bool close = false;         // The connection closes after this answer.
  bool compressible = false;  // The server may compress the body.
  header_fields headers;
  std::string body;
  shared_frame shared;  // A `raw` frame that many answers share. It replaces `body`.
  std::shared_ptr<const body_source> source{};  // If set, this replaces `body` and `shared`.

  [[nodiscard]] std::size_t body_bytes() const {
    if (source != nullptr) return source->size_bytes();
    return shared ? shared.payload().size() : body.size();
  }
};

/// Returns the name of a status, such as `Not Found` for 404, or else `Unknown`.
[[nodiscard]] std::string_view reason_phrase(unsigned status);

/// Makes an answer with a plain text body, which is the name of the status if `body` is empty.
[[nodiscard]] response plain_response(unsigned status, std::string body = {});

/// The facts about the request and its connection that the head of an answer depends on.
struct head_context {
  bool to_head = false;            // The method was HEAD, so the answer has a length but no body.
  bool close = false;              // The answer says `Connection: close`.
  std::uint32_t keep_alive_s = 0;  // The timeout in the `Keep-Alive` field; 0 omits the field.
  std::string_view date{};         // The `Date` field as an IMF-fixdate; empty omits the field.
};

/// The bytes of an answer. `head` includes the body, unless `body` or `source` is set.
struct encoded_response {
  shared_frame head;
  shared_frame body;                            // A body that many answers share, if any.
  std::shared_ptr<const body_source> source{};  // Null, or a body that is not empty.
};

/// Encodes an answer. The status line always says HTTP/1.1 (RFC 9110, 6.2). An answer with status
/// 1xx, 204 or 304 has no body, and no Content-Length unless `headers` has that field. Pure.
[[nodiscard]] encoded_response encode(const response& answer, const head_context& context);

/// Formats a time for a header field, such as `Sun, 06 Nov 1994 08:49:37 GMT`.
[[nodiscard]] std::string http_date(std::int64_t seconds_since_epoch);

}  // namespace gossamer::http
