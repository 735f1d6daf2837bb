// Decodes a body in chunked transfer coding (RFC 9112, 7.1).
//
//     4;ext=1\r\n Wiki\r\n ... 0\r\n [ trailer fields ] \r\n
//
// It is strict: lines end with CR LF, and sizes are only hexadecimal digits. Extensions and
// trailers are dropped.
//
// Pure.
// Limits: 256 bytes for a size line, 4 KiB for all trailers.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer::http {

class chunk_decoder {
 public:
  enum class outcome : std::uint8_t { more, complete, bad, too_large };

  /// Appends the decoded bytes to `body`, and removes the bytes it reads from `input`. After
  /// `complete` the rest is the next request. `body` never exceeds `body_bytes_max`.
  [[nodiscard]] outcome read(std::string_view& input, std::string& body,
                             std::size_t body_bytes_max);

 private:
  /// What the next byte must be.
  enum class state : std::uint8_t {
    size_first,  // The first digit of a chunk's size.
    size,        // A further digit, or the end of the size.
    extension,   // The rest of the size line.
    size_lf,     // The line feed of the size line.
    data,
    data_cr,
    data_lf,
    trailer_first,  // The first byte of a trailer line.
    trailer,
    trailer_lf,
    end_lf,  // The line feed of the final empty line.
  };
  [[nodiscard]] outcome step(char character, std::size_t body_bytes_left);
  [[nodiscard]] outcome size_digit(char character, std::size_t body_bytes_left);
  [[nodiscard]] outcome end_of_size_line(char character);
  [[nodiscard]] outcome in_trailer(char character);

  state state_ = state::size_first;
  std::uint16_t line_bytes_ = 0;
  std::uint64_t chunk_bytes_left_ = 0;
};

}  // namespace gossamer::http
