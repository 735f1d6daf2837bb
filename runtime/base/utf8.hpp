// Checks and repairs UTF-8 (RFC 3629; Unicode 15, table 3-7). Valid text has no overlong forms, no
// surrogates, and nothing above U+10FFFF.
//
// The server sends clients' text on to other clients, also in WebSocket text frames, and a browser
// closes a connection with invalid UTF-8 (RFC 6455, 8.1). So the server must refuse invalid text
// from clients.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

namespace gossamer {

/// Checks text that arrives in pieces. A code point may begin in one piece and end in the next.
class utf8_checker {
 public:
  /// Checks the next piece. Returns false as soon as a byte cannot be part of valid text; do not
  /// use the checker after that.
  [[nodiscard]] bool feed(std::string_view piece);
  /// True if the text so far ends with a complete code point.
  [[nodiscard]] bool complete() const { return missing_ == 0; }

 private:
  bool begin_code_point(std::uint8_t first);

  std::uint8_t missing_ = 0;  // The number of continuation bytes that must still come.
  std::uint8_t low_ = 0x80;   // The next continuation byte must lie in [low_, high_].
  std::uint8_t high_ = 0xbf;
};

[[nodiscard]] inline bool is_utf8(std::string_view text) {
  utf8_checker checker;
  return checker.feed(text) && checker.complete();
}

/// Replaces each maximal invalid part of `text` by U+FFFD, as browsers and Node do (WHATWG
/// Encoding, "UTF-8 decode").
[[nodiscard]] std::string repaired_utf8(std::string_view text);

}  // namespace gossamer
