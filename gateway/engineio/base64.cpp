// Decodes the binary messages that polling clients send as base64, with or without padding and line
// breaks.
#include "gateway/engineio/base64.hpp"

#include "gateway/engineio/errc.hpp"

#include <algorithm>
#include <iterator>
#include <string>

namespace gossamer::engineio {
namespace {

std::string_view without_padding(std::string_view text) {
  for (int i = 0; i < 2 && !text.empty() && text.back() == '='; ++i) text.remove_suffix(1);
  return text;
}

bool is_blank(char character) {
  return character == '\r' || character == '\n' || character == ' ' || character == '\t';
}

std::string without_blanks(std::string_view text) {
  std::string output;
  output.reserve(text.size());
  std::remove_copy_if(text.begin(), text.end(), std::back_inserter(output), is_blank);
  return output;
}

// Decodes text without blanks.
result<bytes> decode_line(std::string_view text) {
  auto decoded = decode_unpadded_base64(without_padding(text));
  if (!decoded) return errc::bad_base64;
  return std::move(*decoded);
}

}  // namespace

result<bytes> decode_base64(std::string_view text) {
  auto decoded = decode_line(text);
  if (decoded) return decoded;
  // Blanks are rare, so only a failure looks for them.
  const std::string joined = without_blanks(text);
  return joined.size() == text.size() ? decoded : decode_line(joined);
}

}  // namespace gossamer::engineio
