// Finds the end of a request head. Refuses forbidden bytes as they come, so that garbage is
// answered at once and not after a timeout.
//
// Refused: control characters, a line feed without carriage return and the reverse, a folded field
// line (RFC 9112, 5.2), a request line that does not end in ` HTTP/d.d`.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <string_view>

namespace gossamer::http {

class head_scanner {
 public:
  enum class outcome : std::uint8_t { more, complete, bad };
  struct scan_result {
    outcome status;
    std::size_t used_bytes;  // For a complete head, this count ends after the empty line.
  };

  /// Scans the next bytes. Empty lines before the request line are allowed (RFC 9112, 2.2) and
  /// count as bytes of the head.
  [[nodiscard]] scan_result read(std::string_view data);
  /// The number of bytes of the head that were scanned so far.
  [[nodiscard]] std::size_t bytes() const { return bytes_; }

 private:
  [[nodiscard]] std::size_t skip_printable(std::string_view data);
  [[nodiscard]] outcome step(char character);
  [[nodiscard]] outcome end_of_line();
  [[nodiscard]] bool looks_like_version() const;

  static constexpr std::size_t tail_size = 9;  // The length of ` HTTP/1.1`.
  char tail_[tail_size] = {};                  // The last bytes of the request line.
  std::size_t bytes_ = 0;
  std::uint32_t line_bytes_ = 0;
  bool request_line_ = true;
  bool after_cr_ = false;
};

}  // namespace gossamer::http
