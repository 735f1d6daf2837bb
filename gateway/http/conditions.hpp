// Decides the status and the bytes of the answer to a conditional request or a range request for a
// file (RFC 9110, 13 and 14).
//
// Pure.
#pragma once

#include "gossamer/http/request.hpp"
#include "gossamer/http/response.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>

namespace gossamer::http {

struct file_version {
  std::size_t size_bytes = 0;
  std::string_view etag;                   // The entity tag as it is sent, with its quotes.
  std::optional<std::int64_t> modified{};  // The time of the last change, in seconds since 1970.
};

struct byte_range {
  std::size_t offset = 0;
  std::size_t count = 0;
};

/// Sets the status of `answer`, and the fields that name the version and the range. Returns the
/// bytes to send, or nothing for 304, 412 and 416. A request for several ranges gets the whole
/// file.
[[nodiscard]] std::optional<byte_range> apply_conditions(const request& incoming,
                                                         const file_version& file,
                                                         response& answer);

/// True if an `If-None-Match` field is `*` or names this entity tag, by weak comparison.
[[nodiscard]] bool etag_matches(std::string_view if_none_match, std::string_view etag);

}  // namespace gossamer::http
