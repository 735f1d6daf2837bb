// Converts the texts of parameters and form fields to C++ types. Each text is rewritten as JSON, so
// that the JSON reader of the target type can be used.
#include "gateway/routing/arguments_text.hpp"

#include "gossamer/ascii.hpp"
#include "gossamer/json_string.hpp"
#include "runtime/base/utf8.hpp"

#include <algorithm>
#include <array>
#include <charconv>

namespace gossamer::http::routing {
namespace {

// Returns the body's media type in lower case, or an empty text if the body has a content coding or
// a charset other than UTF-8.
std::string media_type(const request& incoming) {
  const auto coding = incoming.header("Content-Encoding");
  if (coding && !equal_ignoring_case(*coding, "identity")) return {};
  auto field = lower_case(incoming.header("Content-Type").value_or(""));
  std::erase_if(field, [](char c) { return c == ' ' || c == '\t' || c == '"'; });
  constexpr std::string_view charset = ";charset=";
  if (const auto offset = field.find(charset); offset != std::string::npos) {
    const auto rest = std::string_view(field).substr(offset + charset.size());
    const auto name = rest.substr(0, rest.find(';'));
    if (name != "utf-8" && name != "utf8") return {};
  }
  return field.substr(0, field.find(';'));
}

std::string as_json_string(std::string_view text) {
  std::string output;
  append_json_string(output, text);
  return output;
}

// Returns the JSON of the number or boolean that the text spells, or else of the string.
std::string as_json_scalar(std::string_view text) {
  if (text.empty()) return "null";
  if (text == "on" || text == "true") return "true";
  if (text == "false") return "false";
  // A number may have no exponent, so that it is always finite. Leading zeros, as in the parts of a
  // date, are removed because JSON forbids them.
  const bool is_negative = text.starts_with('-');
  auto digits = text.substr(is_negative ? 1 : 0);
  while (digits.size() > 1 && digits[0] == '0' && is_digit(digits[1])) digits.remove_prefix(1);
  const bool is_decimal =
      digits.size() <= 40 &&
      std::all_of(digits.begin(), digits.end(), [](char c) { return is_digit(c) || c == '.'; });
  if (is_decimal && is_json(digits)) return (is_negative ? "-" : "") + std::string(digits);
  return as_json_string(text);
}

std::string as_json_array(std::span<const std::string> texts,
                          std::string (*to_json_item)(std::string_view)) {
  std::string output = "[";
  for (const auto& text : texts)
    output.append(output.size() == 1 ? "" : ",").append(to_json_item(text));
  return output + "]";
}

}  // namespace

bool reads_as_scalar(std::string_view text, void* output, const socketio::value_reader& type) {
  const std::string json = as_json_scalar(text);
  json_reader reader(json);
  return reader.next() != json_kind::string && type.read(reader, output);
}

std::string canonical_scalar(std::string text) {
  if (text.empty() || (text != "on" && text[0] != '-' && !is_digit(text[0]))) return text;
  std::string json = as_json_scalar(text);
  if (json.starts_with('"')) return text;
  if (double number = 0; json.contains('.') && json_reader(json).number(number)) {
    std::array<char, 80> digits{};  // `as_json_scalar` accepts decimals of at most 40 characters.
    json.assign(digits.data(), std::to_chars(digits.data(), digits.data() + digits.size(), number,
                                             std::chars_format::fixed)
                                   .ptr);
  }
  return json == "-0" ? "0" : json;
}

bool has_json_type(const request& incoming) {
  const auto type = media_type(incoming);
  return type == "application/json" ||
         (type.starts_with("application/") && type.ends_with("+json"));
}

bool has_form_type(const request& incoming) {
  return media_type(incoming) == "application/x-www-form-urlencoded";
}

// Tries the first text as a scalar and as a string, and then all texts as an array.
std::optional<conversion_error> read_texts(std::span<const std::string> texts, void* output,
                                           const socketio::value_reader& type) {
  const auto read_json = [&](const std::string& json) -> std::optional<conversion_error> {
    json_reader reader(json);
    if (type.read(reader, output)) return std::nullopt;
    return reader.take_error();
  };
  if (texts.empty() && type.may_be_missing) return std::nullopt;
  if (!std::all_of(texts.begin(), texts.end(), [](const auto& text) { return is_utf8(text); })) {
    return conversion_error({}, "expected UTF-8, got other bytes");
  }
  std::optional<conversion_error> problem;
  if (!texts.empty()) {
    problem = read_json(as_json_scalar(texts.front()));
    if (!problem || !read_json(as_json_string(texts.front()))) return std::nullopt;
  }
  const bool takes_array = !read_json("[]");
  if (!takes_array)
    return problem ? problem : conversion_error({}, "expected " + type.expects() + ", got nothing");
  if (!read_json(as_json_array(texts, as_json_string))) return std::nullopt;
  return read_json(as_json_array(texts, as_json_scalar));
}

}  // namespace gossamer::http::routing
