// An HTTP answer, and its bytes.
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

/// A body that is read in pieces while the client takes them, as `send_file` makes it. Any thread.
class body_source {
 public:
  virtual ~body_source() = default;
  [[nodiscard]] virtual std::size_t size_bytes() const = 0;
  /// Does not block. Calls `done` once, on any thread, with exactly these bytes or with nothing.
  virtual void read(std::size_t offset, std::size_t count,
                    std::function<void(std::optional<std::string>)> done) const = 0;
};

/// Plain data. `Content-Length`, `Date` and `Connection` are added when it is sent.
struct response {
  unsigned status = 200;
  bool close = false;         // the connection closes after it
  bool compressible = false;  // a content coding is allowed
  header_fields headers;
  std::string body;
  shared_frame shared;  // a `raw` frame that many answers share, instead of `body`
  std::shared_ptr<const body_source> source{};  // instead of both

  [[nodiscard]] std::size_t body_bytes() const {
    if (source != nullptr) return source->size_bytes();
    return shared ? shared.payload().size() : body.size();
  }
};

/// `Not Found` for 404; `Unknown` for a status without a name.
[[nodiscard]] std::string_view reason_phrase(unsigned status);

/// An answer with a plain text body, e.g. 404 `Not Found`.
[[nodiscard]] response plain_response(unsigned status, std::string body = {});

/// What the head of an answer depends on.
struct head_context {
  bool to_head = false;            // an answer to HEAD has a length but no body
  bool close = false;              // `Connection: close`
  std::uint32_t keep_alive_s = 0;  // for the `Keep-Alive` field; 0: no field
  std::string_view date{};         // IMF-fixdate; empty: no Date
};

/// The bytes of an answer. `head` includes the body unless that is shared.
struct encoded_response {
  shared_frame head;
  shared_frame body;                            // may be empty
  std::shared_ptr<const body_source> source{};  // null, or a body that is not empty
};

/// Pure. The status line always says HTTP/1.1 (RFC 9110, 6.2). Answers with status 1xx, 204 or 304
/// have no body and no Content-Length except one in `headers`.
[[nodiscard]] encoded_response encode(const response& answer, const head_context& context);

/// For example `Sun, 06 Nov 1994 08:49:37 GMT`.
[[nodiscard]] std::string http_date(std::int64_t seconds_since_epoch);

}  // namespace gossamer::http
