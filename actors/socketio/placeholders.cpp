// Scans JSON text for placeholders, the objects `{"_placeholder":true,"num":i}` that stand for
// binary attachments. A mark, two tabs after the key, says that such an object is ordinary data.
#include "gossamer/placeholders.hpp"

#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"
#include "gossamer/json_marks.hpp"

#include <algorithm>
#include <charconv>
#include <string>

namespace gossamer::socketio {
namespace {

// An array or object whose end the scan has not reached yet.
struct level {
  std::size_t begin = 0;
  std::size_t found_before = 0;  // The number of placeholders before this container.
  bool is_placeholder = false;
  std::string_view num;
  // The next two fields describe the object as a client sees it, which ignores marks.
  std::string_view seen_flag{};  // The text from the value of `_placeholder` on.
  bool has_num = false;
};

// True if a client would take the object for a placeholder. JavaScript's parsers look for
// `_placeholder: true`, and python-socketio for any truthy value beside a `num`.
bool resembles_placeholder(const level& object) {
  const std::string_view flag = object.seen_flag;
  if (flag.empty() || flag.starts_with("false") || flag.starts_with("null")) return false;
  return flag.starts_with("true") || object.has_num;
}

// Returns the name of a key from the text between its quotes. Escapes are decoded into `buffer`.
std::string_view name_of_key(std::string_view raw, std::string& buffer) {
  if (!raw.contains('\\')) return raw;
  buffer.clear();
  append_decoded(buffer, raw);
  return buffer;
}

// Converts the value of `num` to an attachment's index. As in JavaScript, `1.0` and `1e0` are 1.
std::optional<std::size_t> index_of(std::string_view raw) {
  if (raw.empty() || kind_at(raw.data(), raw.data() + raw.size()) != json_kind::number) return {};
  const double value = parse_json_number(raw);
  if (!(value >= 0 && value < 1e9)) return {};
  const auto index = static_cast<std::size_t>(value);
  if (static_cast<double>(index) != value) return {};
  return index;
}

class finder {
 public:
  explicit finder(std::string_view text)
      : text_(text), cursor_(text.data()), end_(text.data() + text.size()) {}

  std::vector<placeholder> run() {
    while (cursor_ != end_) step();
    return std::move(placeholders_);
  }
  /// True if `run` has found data that clients would misread; see `fits_default_parser`.
  [[nodiscard]] bool misleads_clients() const { return misleads_clients_; }

 private:
  void step() {
    switch (*cursor_) {
      case '{':
      case '[':
        open_.push_back({offset(cursor_++), placeholders_.size(), /*is_placeholder=*/false, {}});
        return;
      case '}':
      case ']': close(); return;
      case '"': string(); return;
      default: ++cursor_; return;
    }
  }

  // Reads a string. If it is the key `_placeholder` or `num`, notes its value in the open object.
  void string() {
    const char* begin = cursor_ + 1;
    cursor_ = skip_string(cursor_, end_);
    const char* value = skip_space(cursor_, end_);
    if (value == end_ || *value != ':' || open_.empty()) return;
    const std::string_view raw(begin, static_cast<std::size_t>(cursor_ - begin - 1));
    const std::string_view name = name_of_key(raw, buffer_);
    if (name == "hasOwnProperty") misleads_clients_ = true;
    if (name != "_placeholder" && name != "num") return;
    value = skip_space(value + 1, end_);
    if (name == "num") {
      open_.back().has_num = true;
    } else {
      open_.back().seen_flag = text_.substr(offset(value));
      if (marks::tabs_at(cursor_, end_) == marks::no_placeholder.size()) return;
    }
    std::string_view scalar;
    const json_kind kind = kind_at(value, end_);
    if (kind == json_kind::number || kind == json_kind::boolean) {
      scalar = {value, static_cast<std::size_t>(skip_value(value, end_) - value)};
    }
    if (name == "num") {
      open_.back().num = scalar;
    } else {
      open_.back().is_placeholder = scalar == "true";
    }
  }

  void close() {
    ++cursor_;
    if (open_.empty()) return;
    const level container = open_.back();
    open_.pop_back();
    if (!container.is_placeholder && resembles_placeholder(container)) misleads_clients_ = true;
    if (!container.is_placeholder) return;
    // Placeholders that are nested inside this placeholder do not count.
    placeholders_.resize(container.found_before);
    placeholders_.push_back({container.begin, offset(cursor_), index_of(container.num)});
  }

  [[nodiscard]] std::size_t offset(const char* cursor) const {
    return static_cast<std::size_t>(cursor - text_.data());
  }

  std::string_view text_;
  const char* cursor_;
  const char* end_;
  std::vector<level> open_;
  std::vector<placeholder> placeholders_;
  std::string buffer_;
  bool misleads_clients_ = false;
};

bool all_in_range(const std::vector<placeholder>& placeholders, std::size_t attachment_count) {
  return std::ranges::all_of(
      placeholders, [&](const placeholder& p) { return p.num && *p.num < attachment_count; });
}

}  // namespace

std::vector<placeholder> find_placeholders(std::string_view text) {
  return finder(text).run();
}

bool placeholders_in_range(std::string_view text, std::size_t attachment_count) {
  return all_in_range(find_placeholders(text), attachment_count);
}

bool fits_default_parser(std::string_view text, std::size_t attachment_count) {
  if (attachment_count == 0) return true;
  finder search(text);
  return all_in_range(search.run(), attachment_count) && !search.misleads_clients();
}

void append_without_placeholders(std::string& output, std::string_view text) {
  const char* copied = text.data();
  const char* const end = copied + text.size();
  std::string buffer;
  for (const char* cursor = std::find(copied, end, '"'); cursor != end;
       cursor = std::find(cursor, end, '"')) {
    const char* const name = cursor + 1;
    cursor = skip_string(cursor, end);
    const char* const colon = skip_space(cursor, end);
    if (colon == end || *colon != ':') continue;
    if (name_of_key(std::string_view(name, cursor - 1), buffer) != "_placeholder") continue;
    output.append(copied, cursor).append(marks::no_placeholder);
    copied = colon;
  }
  output.append(copied, end);
}

}  // namespace gossamer::socketio
