// Reads one HTTP/1.x request, which may come in pieces of any size.
//
// The head is parsed once it is complete. The caller then decides how large the body may be, before
// any of it is stored.
//
//     read() -> head -> accept_body(max) -> read() -> complete -> take()
//
// Pure.
// Limits: the constructor sets the limits of the head, and accept_body the limit of the body.
#pragma once

#include "gateway/http/chunk_decoder.hpp"
#include "gateway/http/errc.hpp"
#include "gateway/http/head_scanner.hpp"
#include "gossamer/http/request.hpp"

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

/// Parses a complete head, with its empty line, into `output`. Beast checks the syntax. Further
/// rules prevent request smuggling (RFC 9112, 6.3 and 3.2): `Transfer-Encoding` must be `chunked`
/// alone, and never comes with `Content-Length`; there is one length and one Host.
[[nodiscard]] std::optional<refusal> parse_head(std::string_view head, std::size_t fields_max,
                                                request& output);

class request_reader {
 public:
  enum class progress : std::uint8_t { more, head, complete, refused };

  request_reader(std::size_t head_bytes_max, std::size_t fields_max);

  /// Reads bytes, and removes them from `input`. After the result `head`, call accept_body. After
  /// `complete`, call take. After `refused`, see refusal_reason; the rest of the stream is useless.
  [[nodiscard]] progress read(std::string_view& input);
  /// Allows a body of up to `bytes_max`. A request that announces more is refused at once.
  [[nodiscard]] progress accept_body(std::size_t bytes_max);

  [[nodiscard]] refusal refusal_reason() const { return reason_; }
  [[nodiscard]] bool in_body() const { return stage_ == stage::body; }
  /// The memory of the unfinished head or body.
  [[nodiscard]] std::size_t buffered_bytes() const {
    return in_body() ? parsed_->body.size() : partial_head_.size();
  }
  /// The request so far. Call this only after `read` has returned `head`.
  [[nodiscard]] request& parsed() { return *parsed_; }
  /// Hands out the request, once `read` has returned `head`. The reader still writes the body into
  /// it, so the request must exist until it is `complete`.
  [[nodiscard]] std::unique_ptr<request> take() { return std::move(request_); }

 private:
  enum class stage : std::uint8_t { head, decide, body };
  [[nodiscard]] progress read_head(std::string_view& input);
  [[nodiscard]] progress read_body(std::string_view& input);
  [[nodiscard]] progress refuse(refusal reason);

  std::size_t head_bytes_max_;
  std::size_t fields_max_;
  std::size_t body_bytes_max_ = 0;
  stage stage_ = stage::head;
  refusal reason_ = refusal::malformed;
  head_scanner scanner_;
  chunk_decoder chunks_;
  std::string partial_head_;  // The bytes so far of a head that comes in pieces.
  std::unique_ptr<request> request_;
  request* parsed_ = nullptr;  // Points to the request, even after take().
};

}  // namespace gossamer::http
