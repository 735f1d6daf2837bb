// Builds a Boost.JSON value from text. boost::json::parse would not do, because it refuses unpaired
// surrogates and very large exponents, which clients send.
#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"

#include <boost/json/value_stack.hpp>

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <string>
#include <vector>

namespace gossamer {
namespace {

void push_number(boost::json::value_stack& stack, std::string_view raw) {
  const char* end = raw.data() + raw.size();
  std::int64_t integer = 0;
  if (const auto conversion = std::from_chars(raw.data(), end, integer);
      conversion.ec == std::errc() && conversion.ptr == end) {
    return stack.push_int64(integer);
  }
  std::uint64_t large = 0;
  if (const auto conversion = std::from_chars(raw.data(), end, large);
      conversion.ec == std::errc() && conversion.ptr == end) {
    return stack.push_uint64(large);
  }
  stack.push_double(socketio::parse_json_number(raw));
}

// Builds a tree from valid text with a list of open containers instead of recursion.
class tree_builder {
 public:
  explicit tree_builder(std::string_view text)
      : cursor_(text.data()), end_(text.data() + text.size()) {}

  boost::json::value run() {
    stack_.reset();
    for (bool is_done = false; !is_done;) {
      cursor_ = socketio::skip_space(cursor_, end_);
      if (cursor_ == end_) break;
      step();
      is_done = open_.empty() && value_count_ != 0;
    }
    if (!open_.empty() || value_count_ == 0) return nullptr;
    return stack_.release();
  }

 private:
  struct level {
    bool is_object = false;
    std::size_t count = 0;
  };

  void step() {
    const char character = *cursor_;
    if (character == '{' || character == '[') {
      open_.push_back({character == '{', 0});
      ++cursor_;
    } else if (character == '}' || character == ']') {
      close();
    } else if (character == ',' || character == ':') {
      ++cursor_;
    } else {
      scalar();
    }
  }

  void close() {
    ++cursor_;
    if (open_.empty()) return;
    const level container = open_.back();
    open_.pop_back();
    if (container.is_object) {
      stack_.push_object(container.count);
    } else {
      stack_.push_array(container.count);
    }
    count_value();
  }

  void count_value() {
    ++value_count_;
    if (!open_.empty()) ++open_.back().count;
  }

  void scalar() {
    const json_kind kind = socketio::kind_at(cursor_, end_);
    const char* begin = cursor_;
    cursor_ = std::max(socketio::skip_value(cursor_, end_), begin + 1);
    const std::string_view raw(begin, static_cast<std::size_t>(cursor_ - begin));
    if (kind == json_kind::string) {
      const char* after = socketio::skip_space(cursor_, end_);
      buffer_.clear();
      socketio::append_decoded(buffer_, socketio::unquoted(raw));
      const bool is_key = after != end_ && *after == ':' && !open_.empty();
      if (is_key) return stack_.push_key({buffer_.data(), buffer_.size()});
      stack_.push_string({buffer_.data(), buffer_.size()});
    } else if (kind == json_kind::number) {
      push_number(stack_, raw);
    } else if (kind == json_kind::boolean) {
      stack_.push_bool(raw == "true");
    } else {
      stack_.push_null();
    }
    count_value();
  }

  const char* cursor_;
  const char* end_;
  boost::json::value_stack stack_;
  std::vector<level> open_;
  std::size_t value_count_ = 0;
  std::string buffer_;
};

}  // namespace

boost::json::value to_json_value(std::string_view text) {
  return tree_builder(text).run();
}

}  // namespace gossamer
