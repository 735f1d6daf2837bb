// Chooses a content coding that a client accepts, and compresses whole bodies with gzip, deflate or
// brotli.
//
// Pure.
#pragma once

#include "gossamer/http/response.hpp"
#include "gossamer/http_options.hpp"

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace gossamer::http {

enum class coding : std::uint8_t { identity, gzip, deflate, br };
inline constexpr std::size_t coding_count = 4;
/// Returns the coding's name for Content-Encoding, which is empty for identity.
[[nodiscard]] std::string_view text(coding value);

/// The codings in which an answer is available, as bits. Identity is always available.
using codings = std::uint8_t;
[[nodiscard]] constexpr codings set_of(coding value) {
  return static_cast<codings>(1U << static_cast<unsigned>(value));
}

/// Returns the best coding of `available` for an Accept-Encoding field (RFC 9110, 12.5.3): the
/// highest weight wins, then br, gzip, deflate, identity. Without the field, returns identity.
[[nodiscard]] coding choose_coding(std::optional<std::string_view> accept, codings available);

/// Compresses `content` at a `level` from 1 (fast) to 9 (small). Returns nothing if the library
/// fails.
/// `deflate` is the zlib format, as RFC 9110 says.
[[nodiscard]] std::optional<std::string> compressed(coding encoding, std::string_view content,
                                                    int level = 6);

/// True for text and other formats that are not compressed already.
[[nodiscard]] bool is_compressible(std::string_view content_type);

/// Like `choose_coding`, for a body that is compressed per request, with gzip or deflate.
[[nodiscard]] coding choose_quick_coding(std::optional<std::string_view> accept);

/// Compresses the body in place and sets Content-Encoding, if the answer is `compressible`, has at
/// least `options.threshold` bytes, and becomes smaller.
void compress(response& answer, coding encoding, const compression_options& options);

}  // namespace gossamer::http
