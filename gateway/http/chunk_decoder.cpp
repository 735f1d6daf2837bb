// The state machine for chunked request bodies. It is strict, so that a proxy and this server
// cannot disagree about where a request ends.
#include "gateway/http/chunk_decoder.hpp"

#include "runtime/base/form.hpp"

#include <algorithm>

namespace gossamer::http {
namespace {

constexpr std::uint16_t size_line_bytes_max = 256;
constexpr std::uint16_t trailer_bytes_max = 4096;

bool is_control(char character) {
  const auto byte = static_cast<unsigned char>(character);
  return (byte < 0x20 && character != '\t') || byte == 0x7f;
}

}  // namespace

chunk_decoder::outcome chunk_decoder::read(std::string_view& input, std::string& body,
                                           std::size_t body_bytes_max) {
  while (!input.empty()) {
    if (state_ == state::data) {
      const auto size =
          static_cast<std::size_t>(std::min<std::uint64_t>(chunk_bytes_left_, input.size()));
      body.append(input.substr(0, size));
      input.remove_prefix(size);
      chunk_bytes_left_ -= size;
      if (chunk_bytes_left_ == 0) state_ = state::data_cr;
      continue;
    }
    const char character = input.front();
    input.remove_prefix(1);
    const outcome progress =
        step(character, body_bytes_max - std::min(body_bytes_max, body.size()));
    if (progress != outcome::more) return progress;
  }
  return outcome::more;
}

chunk_decoder::outcome chunk_decoder::step(char character, std::size_t body_bytes_left) {
  const auto expect = [&](char expected, state next) {
    state_ = next;
    line_bytes_ = 0;
    return character == expected ? outcome::more : outcome::bad;
  };
  switch (state_) {
    case state::size_first:
    case state::size: return size_digit(character, body_bytes_left);
    case state::extension:
      if (++line_bytes_ > size_line_bytes_max) return outcome::bad;
      return end_of_size_line(character);
    case state::size_lf:
      return expect('\n', chunk_bytes_left_ == 0 ? state::trailer_first : state::data);
    case state::data_cr: return expect('\r', state::data_lf);
    case state::data_lf: return expect('\n', state::size_first);
    case state::end_lf: return character == '\n' ? outcome::complete : outcome::bad;
    case state::data:
    case state::trailer_first:
    case state::trailer:
    case state::trailer_lf: break;
  }
  return in_trailer(character);
}

chunk_decoder::outcome chunk_decoder::size_digit(char character, std::size_t body_bytes_left) {
  if (++line_bytes_ > size_line_bytes_max) return outcome::bad;
  const int digit = hex_value(character);
  if (digit < 0) return state_ == state::size_first ? outcome::bad : end_of_size_line(character);
  if (state_ == state::size_first) chunk_bytes_left_ = 0;
  state_ = state::size;
  chunk_bytes_left_ = chunk_bytes_left_ * 16 + static_cast<std::uint64_t>(digit);
  return chunk_bytes_left_ > body_bytes_left ? outcome::too_large : outcome::more;
}

chunk_decoder::outcome chunk_decoder::end_of_size_line(char character) {
  if (character == '\r') {
    state_ = state::size_lf;
    return outcome::more;
  }
  if (is_control(character)) return outcome::bad;
  // Only an extension may follow the digits, because other servers read `5 ` or `0x5` differently.
  if (state_ == state::size && character != ';') return outcome::bad;
  state_ = state::extension;
  return outcome::more;
}

chunk_decoder::outcome chunk_decoder::in_trailer(char character) {
  if (++line_bytes_ > trailer_bytes_max) return outcome::bad;
  if (state_ == state::trailer_lf) {
    state_ = state::trailer_first;
    return character == '\n' ? outcome::more : outcome::bad;
  }
  if (character == '\r') {
    state_ = state_ == state::trailer_first ? state::end_lf : state::trailer_lf;
    return outcome::more;
  }
  const bool is_folded = state_ == state::trailer_first && (character == ' ' || character == '\t');
  state_ = state::trailer;
  return is_folded || is_control(character) ? outcome::bad : outcome::more;
}

}  // namespace gossamer::http
