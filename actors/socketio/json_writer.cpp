// Writes C++ values as JSON text. A binary value becomes an attachment, and a placeholder,
// `{"_placeholder":true,"num":i}`, stands for it in the text. Data that only looks like a
// placeholder gets a mark: tabs after its key. A `lossless_scope` keeps NaN and the infinities.
#include "actors/socketio/json_text.hpp"
#include "gossamer/json.hpp"
#include "gossamer/json_marks.hpp"
#include "gossamer/placeholders.hpp"
#include "runtime/base/json_special.hpp"

#include <array>
#include <charconv>
#include <cmath>
#include <fmt/format.h>
#include <optional>
#include <utility>

namespace gossamer {
namespace {

template <class Number>
void append_number(std::string& output, Number value) {
  std::array<char, 32> buffer{};
  const auto conversion = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value);
  output.append(buffer.data(), conversion.ptr);
}

// Appends a string in which only ASCII is escaped, so that any bytes are read back as they were.
void append_exact_string(std::string& output, std::string_view text) {
  output += '"';
  for (const char *cursor = text.data(), *const end = cursor + text.size();; ++cursor) {
    const char* const plain = std::exchange(cursor, find_json_special(cursor, end));
    output.append(plain, cursor);
    if (cursor == end) break;
    output += *cursor < ' ' ? fmt::format("\\u{:04x}", int{*cursor}) : std::string{'\\', *cursor};
  }
  output += '"';
}

// Returns the string whose memory this thread's next `scratch_text` takes over.
std::string& idle_scratch() {
  static thread_local std::string text;
  return text;
}
constexpr std::size_t scratch_bytes_max = 64U << 10U;

thread_local bool is_lossless = false;

}  // namespace

socketio::lossless_scope::lossless_scope() : was_active_(std::exchange(is_lossless, true)) {}

socketio::lossless_scope::~lossless_scope() {
  is_lossless = was_active_;
}

bool socketio::lossless_scope::is_active() {
  return is_lossless;
}

socketio::scratch_text::scratch_text() : text_(std::move(idle_scratch())) {
  text_.clear();
}

socketio::scratch_text::~scratch_text() {
  if (text_.capacity() <= scratch_bytes_max) idle_scratch() = std::move(text_);
}

void json_writer::separate() {
  if (comma_) text_ += ',';
  comma_ = true;
}

void json_writer::scalar(std::string_view json) {
  separate();
  text_ += json;
}

void json_writer::open(char bracket) {
  separate();
  text_ += bracket;
  comma_ = false;
}

void json_writer::close(char bracket) {
  text_ += bracket;
  comma_ = true;
}

void json_writer::integer(std::int64_t input) {
  separate();
  append_number(text_, input);
}

void json_writer::unsigned_integer(std::uint64_t input) {
  separate();
  append_number(text_, input);
}

void json_writer::non_finite(double input) {
  if (!socketio::lossless_scope::is_active()) return null();
  scalar(std::isnan(input) ? socketio::nan_text
         : input > 0       ? socketio::infinity_text
                           : socketio::minus_infinity_text);
}

void json_writer::number(double input) {
  if (!std::isfinite(input)) return non_finite(input);
  separate();
  if (is_in_message_) return append_number(text_, input);
  socketio::append_json_number(text_, input);
}

// Writes the shortest digits that give the same float: 0.1F is `0.1`, not `0.10000000149011612`.
void json_writer::number(float input) {
  if (!std::isfinite(input)) return non_finite(input);
  separate();
  append_number(text_, input);
}

void json_writer::string(std::string_view input) {
  separate();
  if (is_in_message_) return append_exact_string(text_, input);
  append_json_string(text_, input);
}

void json_writer::key(std::string_view name) {
  string(name);
  if (!attachments_.empty() && name == "_placeholder") text_ += socketio::marks::no_placeholder;
  text_ += ':';
  comma_ = false;
}

void json_writer::binary(const bytes& attachment) {
  separate();
  placeholder(attach(attachment));
}

// Text without attachments needs no marks (json_marks.hpp). So the first attachment must mark
// whatever looks like a placeholder in the text that is already written.
std::size_t json_writer::attach(const bytes& attachment) {
  if (attachments_.empty() && (text_.contains("_placeholder") || text_.contains("\\u"))) {
    const std::string earlier = std::exchange(text_, {});
    socketio::append_without_placeholders(text_, earlier);
  }
  attachments_.push_back(attachment);
  return attachments_.size() - 1;
}

void json_writer::append_data(std::string_view json) {
  if (!attachments_.empty()) return socketio::append_without_placeholders(text_, json);
  text_ += json;
}

void json_writer::raw(std::string_view json) {
  separate();
  append_data(json);
}

void json_writer::placeholder(std::size_t number) {
  text_ += R"({"_placeholder":true,"num":)";
  append_number(text_, number);
  text_ += '}';
}

void json_writer::json(const boost::json::value& input) {
  switch (input.kind()) {
    case boost::json::kind::null: return null();
    case boost::json::kind::bool_: return boolean(input.get_bool());
    case boost::json::kind::int64: return integer(input.get_int64());
    case boost::json::kind::uint64: return unsigned_integer(input.get_uint64());
    case boost::json::kind::double_:
      // Even a lossless_scope writes null here, because a JSON tree would read `{"_number":"NaN"}`
      // back as an object.
      if (!std::isfinite(input.get_double())) return null();
      return number(input.get_double());
    case boost::json::kind::string:
      return string({input.get_string().data(), input.get_string().size()});
    case boost::json::kind::array:
      begin_array();
      for (const auto& item : input.get_array()) json(item);
      return end_array();
    case boost::json::kind::object:
      begin_object();
      for (const auto& member : input.get_object()) {
        key({member.key().data(), member.key().size()});
        json(member.value());
      }
      return end_object();
  }
}

// Copies existing arguments into the output, and renumbers their placeholders.
void json_writer::splice(const args_view& arguments) {
  if (arguments.empty()) return;
  separate();
  const auto attachments = arguments.attachments();
  std::string_view items = arguments.items();
  if (!attachments.empty()) {
    // Placeholders that share an attachment go on sharing it, so the result is never larger.
    std::vector<std::optional<std::size_t>> renumbered(attachments.size());
    std::size_t copied_size = 0;
    for (const auto& reference : socketio::find_placeholders(items)) {
      if (!reference.num || *reference.num >= attachments.size()) continue;
      auto& number = renumbered[*reference.num];
      if (!number) number = attach(attachments[*reference.num]);
      append_data(items.substr(copied_size, reference.begin - copied_size));
      placeholder(*number);
      copied_size = reference.end;
    }
    items.remove_prefix(copied_size);
  }
  append_data(items);
}

}  // namespace gossamer
