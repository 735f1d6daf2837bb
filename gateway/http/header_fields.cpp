// Edits and searches header fields in their wire form, one text of `Name: value` lines.
#include "gossamer/http/header_fields.hpp"

#include <algorithm>
#include <array>
#include <utility>

namespace gossamer::http {
namespace {

// Copies `text` with spaces in place of control characters, which could start a new header line.
// Returns the end of the copy.
char* copy_safely(std::string_view text, char* output) {
  static constexpr auto replacements = [] {
    std::array<char, 256> table{};
    for (int i = 0; i < 256; ++i)
      table[i] = (i < 0x20 && i != '\t') || i == 0x7f ? ' ' : static_cast<char>(i);
    return table;
  }();
  for (const char character : text) *output++ = replacements[static_cast<unsigned char>(character)];
  return output;
}

// Removes the lines before the next field with this name. Returns false if there is no such field.
bool skip_to(std::string_view& lines, std::string_view name) {
  while (lines.size() > name.size()) {
    if (lines[name.size()] == ':' && equal_ignoring_case(lines.substr(0, name.size()), name)) {
      return !name.contains(':');
    }
    lines.remove_prefix(lines.find('\n') + 1);
  }
  return false;
}

// If one of these fields is repeated, only its first value counts, as in Node's http module.
constexpr std::array<std::string_view, 18> single_fields{"age",
                                                         "authorization",
                                                         "content-length",
                                                         "content-type",
                                                         "etag",
                                                         "expires",
                                                         "from",
                                                         "host",
                                                         "if-modified-since",
                                                         "if-unmodified-since",
                                                         "last-modified",
                                                         "location",
                                                         "max-forwards",
                                                         "proxy-authorization",
                                                         "referer",
                                                         "retry-after",
                                                         "server",
                                                         "user-agent"};

}  // namespace

void add_repeated(std::string& values, std::string_view name, std::string_view value) {
  const bool is_single =
      std::any_of(single_fields.begin(), single_fields.end(),
                  [&](const auto& single_name) { return equal_ignoring_case(single_name, name); });
  if (is_single) return;
  values.append(equal_ignoring_case(name, "cookie") ? "; " : ", ").append(value);
}

void header_fields::add(std::string_view name, std::string_view value) {
  if (name.empty()) return;
  value = trimmed(value);
  const auto size = text_.size();
  text_.resize(size + name.size() + value.size() + 4);
  char* const begin = text_.data() + size;
  char* output = copy_safely(name, begin);
  if (name.contains(':')) std::replace(begin, output, ':', ' ');
  output = copy_safely(value, std::copy_n(": ", 2, output));
  std::copy_n("\r\n", 2, output);
}

void header_fields::set(std::string_view name, std::string_view value) {
  if (text_.empty()) return add(name, value);
  const std::string copy(value);  // `value` may point into `text_`, which `remove` changes.
  remove(name);
  add(name, copy);
}

void header_fields::remove(std::string_view name) {
  if (!has(name)) return;
  const std::string removed_name(name);
  std::string kept_text;
  kept_text.reserve(text_.size());
  std::string_view rest = text_;
  while (!rest.empty()) {
    const std::string_view before = rest;
    const field next = take(rest);
    if (!equal_ignoring_case(next.name, removed_name))
      kept_text += before.substr(0, before.size() - rest.size());
  }
  text_ = std::move(kept_text);
}

void header_fields::vary(std::string_view item) {
  const auto current = joined("Vary");
  if (!current) return add("Vary", item);
  if (*current == "*" || has_token("Vary", item)) return;
  set("Vary", item == "*" ? std::string("*") : *current + ", " + std::string(item));
}

std::optional<std::string_view> header_fields::find(std::string_view name) const {
  std::string_view rest = text_;
  if (!skip_to(rest, name)) return std::nullopt;
  return take(rest).value;
}

std::optional<std::string> header_fields::joined(std::string_view name) const {
  std::optional<std::string> values;
  for (std::string_view rest = text_; skip_to(rest, name);) {
    const auto value = take(rest).value;
    if (values) {
      values->append(", ").append(value);
    } else {
      values.emplace(value);
    }
  }
  return values;
}

std::optional<std::string> header_fields::combined(std::string_view name) const {
  std::optional<std::string> values;
  for (std::string_view rest = text_; skip_to(rest, name);) {
    const auto value = take(rest).value;
    if (values) {
      add_repeated(*values, name, value);
    } else {
      values.emplace(value);
    }
  }
  return values;
}

bool header_fields::has_token(std::string_view name, std::string_view token) const {
  bool is_listed = false;
  for (std::string_view rest = text_; !is_listed && skip_to(rest, name);) {
    each_list_item(take(rest).value, [&](std::string_view item) {
      is_listed = is_listed || equal_ignoring_case(item, token);
    });
  }
  return is_listed;
}

std::size_t header_fields::count(std::string_view name) const {
  std::size_t field_count = 0;
  for (std::string_view rest = text_; skip_to(rest, name); take(rest)) ++field_count;
  return field_count;
}

// Removes the first line from `rest`, and returns it as a field.
header_fields::field header_fields::take(std::string_view& rest) {
  const auto end = rest.find("\r\n");
  const auto line = rest.substr(0, end);
  rest.remove_prefix(std::min(rest.size(), line.size() + 2));
  const auto colon = line.find(':');
  if (colon == std::string_view::npos) return {line, {}};
  return {line.substr(0, colon), trimmed(line.substr(colon + 1))};
}

}  // namespace gossamer::http
