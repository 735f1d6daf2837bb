// Finds the end of a request head as its bytes arrive, and refuses invalid bytes before the head is
// parsed.
#include "gateway/http/head_scanner.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>

namespace gossamer::http {

head_scanner::scan_result head_scanner::read(std::string_view data) {
  for (std::size_t i = 0; i < data.size(); ++i) {
    if (line_bytes_ != 0 && !after_cr_) i += skip_printable(data.substr(i));
    if (i == data.size()) break;
    const outcome status = step(data[i]);
    if (status == outcome::more) continue;
    bytes_ += i + 1;
    return {status, i + 1};
  }
  bytes_ += data.size();
  return {outcome::more, data.size()};
}

// A fast path: consumes the printable bytes within a line, which `step` would only count, and
// returns their number.
std::size_t head_scanner::skip_printable(std::string_view data) {
  const auto is_control = [](unsigned char byte) { return byte < 0x20 || byte == 0x7f; };
  auto size =
      static_cast<std::size_t>(std::find_if(data.begin(), data.end(), is_control) - data.begin());
  if (request_line_) {
    if (size < tail_size) return 0;
    std::copy_n(data.data() + size - tail_size, tail_size, tail_);
  }
  line_bytes_ += size;
  return size;
}

head_scanner::outcome head_scanner::step(char character) {
  if (after_cr_) {
    after_cr_ = false;
    return character == '\n' ? end_of_line() : outcome::bad;
  }
  if (character == '\r') {
    after_cr_ = true;
    return outcome::more;
  }
  const auto byte = static_cast<unsigned char>(character);
  if ((byte < 0x20 && character != '\t') || byte == 0x7f) return outcome::bad;
  if (line_bytes_ == 0 && (character == ' ' || character == '\t')) return outcome::bad;
  ++line_bytes_;
  if (request_line_) {
    std::copy(tail_ + 1, tail_ + tail_size, tail_);
    tail_[tail_size - 1] = character;
  }
  return outcome::more;
}

head_scanner::outcome head_scanner::end_of_line() {
  const bool is_empty = line_bytes_ == 0;
  line_bytes_ = 0;
  if (!request_line_) return is_empty ? outcome::complete : outcome::more;
  if (is_empty) return outcome::more;
  request_line_ = false;
  return looks_like_version() ? outcome::more : outcome::bad;
}

bool head_scanner::looks_like_version() const {
  const std::string_view tail(tail_, tail_size);
  return tail.starts_with(" HTTP/") && is_digit(tail[6]) && tail[7] == '.' && is_digit(tail[8]);
}

}  // namespace gossamer::http
