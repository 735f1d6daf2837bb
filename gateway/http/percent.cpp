// Percent-encodes and decodes the parts of URLs, and normalizes the spelling of paths for routing.
#include "gateway/http/percent.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/form.hpp"

#include <algorithm>
#include <cstddef>

namespace gossamer::http {
namespace {

bool is_unreserved(char character) {
  return is_alphanumeric(character) || std::string_view("-_.!~*'()").contains(character);
}

// Decodes a name or a value of a query. If one escape is invalid, no escape is decoded.
std::string parameter_decoded(std::string_view text) {
  std::string spaced(text);
  std::replace(spaced.begin(), spaced.end(), '+', ' ');
  return percent_decoded(spaced).value_or(spaced);
}

bool is_path_char(char character) {
  return is_unreserved(character) || std::string_view("/$&+,;=:@").contains(character);
}

std::string encoded_unless(std::string_view text, bool (*is_kept)(char)) {
  constexpr std::string_view digits = "0123456789ABCDEF";
  std::string output;
  output.reserve(text.size());
  for (const char character : text) {
    if (is_kept(character)) {
      output += character;
      continue;
    }
    const auto byte = static_cast<unsigned char>(character);
    output += '%';
    output += digits[byte >> 4U];
    output += digits[byte & 15U];
  }
  return output;
}

// Consumes `query` up to the next parameter of that name, and returns its decoded value.
std::optional<std::string> take_parameter(std::string_view& query, std::string_view name) {
  while (!query.empty()) {
    const auto end = query.find('&');
    const auto pair = query.substr(0, end);
    query = end == std::string_view::npos ? std::string_view{} : query.substr(end + 1);
    const auto equals = pair.find('=');
    if (parameter_decoded(pair.substr(0, equals)) != name) continue;
    return equals == std::string_view::npos ? std::string()
                                            : parameter_decoded(pair.substr(equals + 1));
  }
  return std::nullopt;
}

}  // namespace

std::string percent_encoded(std::string_view text) {
  return encoded_unless(text, is_unreserved);
}

std::string url_encoded(std::string_view url) {
  return encoded_unless(url, [](char character) {
    return is_path_char(character) || std::string_view("%?#[]").contains(character);
  });
}

std::string_view with_upper_escapes(std::string_view text, std::string& buffer) {
  const auto is_wide = [](char c) { return static_cast<unsigned char>(c) >= 0x80; };
  if (std::ranges::none_of(text, [&](char c) { return c == '%' || is_wide(c); })) return text;
  buffer.clear();
  for (std::size_t i = 0; i < text.size(); ++i) {
    const auto spelling = text.substr(i, text[i] == '%' ? 3 : 1);
    if (const auto byte = percent_decoded(spelling); byte && is_wide(byte->front())) {
      buffer += percent_encoded(*byte);
      i += spelling.size() - 1;
    } else {
      buffer += text[i];
    }
  }
  return buffer;
}

bool has_ambiguous_host(std::string_view url) {
  const auto first = url.find_first_of(":/?#");
  const bool has_scheme = first != std::string_view::npos && url[first] == ':';
  if (!has_scheme && !url.starts_with("//")) return false;
  const auto end =
      url.find_first_of("/?#", url.find_first_not_of("/\\", has_scheme ? first + 1 : 0));
  return url.substr(0, end).contains('\\');
}

std::optional<std::string> canonical_path(std::string_view path) {
  const auto decoded = percent_decoded(path);
  if (!decoded || decoded->contains("//")) return std::nullopt;
  return encoded_unless(*decoded, is_path_char);
}

std::optional<std::string> query_parameter(std::string_view query, std::string_view name) {
  return take_parameter(query, name);
}

std::vector<std::string> query_parameters(std::string_view query, std::string_view name) {
  std::vector<std::string> values;
  while (auto next = take_parameter(query, name)) values.push_back(std::move(*next));
  return values;
}

}  // namespace gossamer::http
