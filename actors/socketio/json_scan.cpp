// Validates JSON text in one pass, without recursion or allocation. For a top-level array it notes
// where the items lie (the outline), so that an event's name and arguments can stay text.
#include "actors/socketio/json_scan.hpp"

#include "gossamer/ascii.hpp"
#include "runtime/base/json_special.hpp"

#include <algorithm>
#include <array>
#include <bit>
#include <cstring>

namespace gossamer::socketio {
namespace {

bool is_hex(char character) {
  return is_digit(character) || (character >= 'a' && character <= 'f') ||
         (character >= 'A' && character <= 'F');
}

// The stack of open containers, with one bit for each: 1 for an object, 0 for an array.
class nesting {
 public:
  explicit nesting(std::size_t depth_max) : max_(std::min(depth_max, json_depth_ceiling)) {}
  [[nodiscard]] std::size_t depth() const { return depth_; }
  [[nodiscard]] bool in_object() const {
    return ((words_[(depth_ - 1) / 64] >> ((depth_ - 1) % 64)) & 1U) != 0;
  }
  bool push(bool is_object) {
    if (depth_ == max_) return false;
    auto& word = words_[depth_ / 64];
    const std::uint64_t bit = std::uint64_t{1} << (depth_ % 64);
    word = is_object ? word | bit : word & ~bit;
    ++depth_;
    return true;
  }
  void pop() { --depth_; }

 private:
  std::size_t max_;
  std::size_t depth_ = 0;
  std::uint64_t words_[json_depth_ceiling / 64];  // NOLINT: written before it is read
};

class checker {
 public:
  checker(std::string_view text, std::size_t depth_max)
      : cursor_(text.data()), end_(text.data() + text.size()), open_(depth_max) {}
  json_outline run();
  [[nodiscard]] const char* position() const { return cursor_; }

 private:
  enum class open_result : std::uint8_t { refused, empty, entered };
  bool value();
  open_result open(bool is_object);
  bool key();
  bool after_value(bool& is_done);
  bool scalar();
  bool string();
  bool escape();
  bool number();
  bool digits();
  bool word(std::string_view expected);
  void space() { cursor_ = skip_space(cursor_, end_); }
  [[nodiscard]] bool next_is(char character) const {
    return cursor_ != end_ && *cursor_ == character;
  }
  bool take(char character) {
    if (!next_is(character)) return false;
    ++cursor_;
    return true;
  }
  void item_begins();
  void item_ends();

  const char* cursor_;
  const char* end_;
  nesting open_;
  std::size_t item_count_ = 0;
  const char* first_begin_ = nullptr;
  const char* first_end_ = nullptr;
  const char* second_begin_ = nullptr;
  const char* last_end_ = nullptr;
  bool top_is_array_ = false;
};

void checker::item_begins() {
  ++item_count_;
  if (item_count_ == 1) first_begin_ = cursor_;
  if (item_count_ == 2) second_begin_ = cursor_;
}

void checker::item_ends() {
  last_end_ = cursor_;
  if (item_count_ == 1) first_end_ = cursor_;
}

bool checker::word(std::string_view expected) {
  if (static_cast<std::size_t>(end_ - cursor_) < expected.size()) return false;
  if (std::memcmp(cursor_, expected.data(), expected.size()) != 0) return false;
  cursor_ += expected.size();
  return true;
}

bool checker::digits() {
  const char* begin = cursor_;
  while (cursor_ != end_ && is_digit(*cursor_)) ++cursor_;
  return cursor_ != begin;
}

bool checker::number() {
  take('-');
  if (!take('0') && !digits()) return false;
  if (take('.') && !digits()) return false;
  if (next_is('e') || next_is('E')) {
    ++cursor_;
    if (!take('+')) take('-');
    return digits();
  }
  return true;
}

bool checker::escape() {
  if (cursor_ == end_) return false;
  const char character = *cursor_++;
  if (character != 'u') return character != '\0' && std::strchr("\"\\/bfnrt", character) != nullptr;
  if (end_ - cursor_ < 4 || !std::all_of(cursor_, cursor_ + 4, is_hex)) return false;
  cursor_ += 4;
  return true;
}

bool checker::string() {
  if (!take('"')) return false;
  for (;;) {
    cursor_ = find_json_special(cursor_, end_);
    if (take('"')) return true;
    if (!take('\\') || !escape()) return false;
  }
}

bool checker::scalar() {
  if (cursor_ == end_) return false;
  switch (*cursor_) {
    case '"': return string();
    case 't': return word("true");
    case 'f': return word("false");
    case 'n': return word("null");
    default: return number();
  }
}

bool checker::key() {
  space();
  if (!string()) return false;
  space();
  return take(':');
}

// Opens a container and goes to its first value, or past an empty container.
checker::open_result checker::open(bool is_object) {
  ++cursor_;
  if (!open_.push(is_object)) return open_result::refused;
  space();
  if (take(is_object ? '}' : ']')) {
    open_.pop();
    return open_result::empty;
  }
  return !is_object || key() ? open_result::entered : open_result::refused;
}

// Checks one value with everything inside it.
bool checker::value() {
  for (bool is_done = false; !is_done;) {
    space();
    if (cursor_ == end_) return false;
    const bool is_object = *cursor_ == '{';
    const bool is_array = *cursor_ == '[';
    if (open_.depth() == 0) top_is_array_ = is_array;
    if (open_.depth() == 1 && top_is_array_) item_begins();
    if (is_object || is_array) {
      const open_result outcome = open(is_object);
      if (outcome == open_result::refused) return false;
      if (outcome == open_result::entered) continue;
    } else if (!scalar()) {
      return false;
    }
    if (!after_value(is_done)) return false;
  }
  return true;
}

// Closes the containers that end at the cursor, and goes to the next value. Sets `is_done` once the
// outermost value has ended. Returns false for invalid text.
bool checker::after_value(bool& is_done) {
  for (;;) {
    if (open_.depth() == 0) {
      is_done = true;
      return true;
    }
    if (open_.depth() == 1 && top_is_array_) item_ends();
    space();
    const bool is_object = open_.in_object();
    if (take(',')) return !is_object || key();
    if (!take(is_object ? '}' : ']')) return false;
    open_.pop();
  }
}

json_outline checker::run() {
  json_outline outline;
  space();
  const json_kind kind = kind_at(cursor_, end_);
  if (kind == json_kind::none || !value()) return outline;
  space();
  if (cursor_ != end_) return outline;
  outline.kind = kind;
  if (kind != json_kind::array || item_count_ == 0) return outline;
  const auto between = [](const char* from, const char* to) {
    return std::string_view(from, static_cast<std::size_t>(to - from));
  };
  outline.item_count = item_count_;
  outline.first = between(first_begin_, first_end_);
  // Tabs after the last item belong to it, because they may mark it as a value such as `undefined`.
  while (*last_end_ == '\t') ++last_end_;
  outline.items = between(first_begin_, last_end_);
  if (second_begin_ != nullptr) outline.rest = between(second_begin_, last_end_);
  return outline;
}

}  // namespace

json_outline outline_json(std::string_view text, std::size_t depth_max) {
  return checker(text, depth_max).run();
}

std::size_t json_fault_offset(std::string_view text) {
  checker scan(text, json_depth_ceiling);
  (void)scan.run();
  return static_cast<std::size_t>(scan.position() - text.data());
}

json_kind kind_at(const char* cursor, const char* end) {
  if (cursor == end) return json_kind::none;
  switch (*cursor) {
    case '{': return json_kind::object;
    case '[': return json_kind::array;
    case '"': return json_kind::string;
    case 't':
    case 'f': return json_kind::boolean;
    case 'n': return json_kind::null;
    default: return *cursor == '-' || is_digit(*cursor) ? json_kind::number : json_kind::none;
  }
}

const char* skip_space(const char* cursor, const char* end) {
  while (cursor != end && (*cursor == ' ' || *cursor == '\n' || *cursor == '\t' || *cursor == '\r'))
    ++cursor;
  return cursor;
}

const char* skip_string(const char* cursor, const char* end) {
  if (cursor != end) ++cursor;
  while (cursor != end) {
    cursor = find_json_special(cursor, end);
    if (cursor == end) break;
    if (*cursor == '"') return cursor + 1;
    cursor += *cursor == '\\' && end - cursor > 1 ? 2 : 1;
  }
  return cursor;
}

const char* skip_value(const char* cursor, const char* end) {
  std::size_t depth = 0;
  cursor = skip_space(cursor, end);
  while (cursor != end) {
    if (*cursor == '"') {
      cursor = skip_string(cursor, end);
    } else if (*cursor == '{' || *cursor == '[') {
      ++depth;
      ++cursor;
      continue;
    } else if (*cursor == '}' || *cursor == ']') {
      if (depth == 0) return cursor;
      --depth;
      ++cursor;
    } else if (depth == 0) {
      return std::find_if(cursor, end, [](char character) {
        return character == ',' || character == ']' || character == '}' || character == ' ' ||
               character == '\n' || character == '\t' || character == '\r';
      });
    } else {
      ++cursor;
      continue;
    }
    if (depth == 0) return cursor;
  }
  return cursor;
}

}  // namespace gossamer::socketio
