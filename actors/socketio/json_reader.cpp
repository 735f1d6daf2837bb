// Reads C++ values from JSON text that is known to be valid, without building a tree. A failed read
// stores its problem and returns false, and each enclosing read adds its part of the path.
#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"
#include "gossamer/json.hpp"
#include "gossamer/placeholders.hpp"

#include <algorithm>
#include <charconv>
#include <cstdint>
#include <limits>
#include <stdexcept>
#include <vector>

namespace gossamer {
namespace {

constexpr std::size_t path_name_bytes_max = 64;

}  // namespace

std::string conversion_error::message() const {
  if (path.empty()) return problem;
  return path.substr(path[0] == '.' ? 1 : 0) + ": " + problem;
}

conversion_error conversion_error::under(std::string_view prefix) && {
  path.insert(0, prefix);
  return std::move(*this);
}

void throw_exception_from_error(const conversion_error& error, const boost::source_location&) {
  throw std::invalid_argument(error.message());
}

std::string_view name_of(json_kind kind) {
  switch (kind) {
    case json_kind::none: return "nothing";
    case json_kind::null: return "null";
    case json_kind::boolean: return "boolean";
    case json_kind::number: return "number";
    case json_kind::string: return "string";
    case json_kind::array: return "array";
    case json_kind::object: return "object";
  }
  return "nothing";
}

bool is_json(std::string_view text) {
  return socketio::outline_json(text, socketio::json_depth_ceiling).kind != json_kind::none;
}

json_kind json_reader::next() {
  cursor_ = socketio::skip_space(cursor_, end_);
  if (cursor_ != end_ && *cursor_ == ',') cursor_ = socketio::skip_space(cursor_ + 1, end_);
  return socketio::kind_at(cursor_, end_);
}

std::string_view json_reader::take() {
  next();
  const char* begin = cursor_;
  cursor_ = socketio::skip_value(cursor_, end_);
  return {begin, static_cast<std::size_t>(cursor_ - begin)};
}

void json_reader::skip_unknown() {
  const std::string_view value = take();
  if (unknown_ != nullptr) unknown_->push_back(value);
}

bool json_reader::boolean(bool& output) {
  if (next() != json_kind::boolean) return expected("boolean");
  output = take() == "true";
  return true;
}

bool json_reader::number(std::string_view& raw, std::string_view expected_type) {
  if (next() != json_kind::number) return expected(expected_type);
  raw = take();
  return true;
}

// Reads NaN or an infinity, which only a program's own messages between nodes can carry. For other
// values, it returns false and leaves the cursor where it was.
bool json_reader::non_finite(double& output) {
  if (next() == json_kind::number || !socketio::lossless_scope::is_active()) return false;
  const mark start = position();
  const std::string_view raw = take();
  constexpr double infinity = std::numeric_limits<double>::infinity();
  if (raw == socketio::nan_text || raw == "null") {
    output = std::numeric_limits<double>::quiet_NaN();
  } else if (raw == socketio::infinity_text || raw == socketio::minus_infinity_text) {
    output = raw == socketio::infinity_text ? infinity : -infinity;
  } else {
    cursor_ = start;
  }
  return cursor_ != start;
}

bool json_reader::number(double& output) {
  if (non_finite(output)) return true;
  std::string_view raw;
  if (!number(raw)) return false;
  output = socketio::parse_json_number(raw);
  return true;
}

bool json_reader::string(std::string& output, std::string_view expected_type) {
  if (next() != json_kind::string) return expected(expected_type);
  output.clear();
  socketio::append_decoded(output, socketio::unquoted(take()));
  return true;
}

// Reads a placeholder, `{"_placeholder":true,"num":i}`, and returns the attachment i in `output`.
bool json_reader::binary(bytes& output) {
  if (next() != json_kind::object) return expected("binary");
  const mark start = position();
  const std::string_view raw = take();
  const auto placeholders = socketio::find_placeholders(raw);
  if (placeholders.size() != 1 || placeholders[0].begin != 0 || !placeholders[0].num ||
      *placeholders[0].num >= attachments_.size()) {
    cursor_ = start;
    return expected("binary");
  }
  output = attachments_[*placeholders[0].num];
  return true;
}

bool json_reader::json(boost::json::value& output) {
  if (next() == json_kind::none) return expected("value");
  output = to_json_value(take());
  return true;
}

bool json_reader::expected(std::string_view expected_type) {
  std::string problem = "expected ";
  problem += expected_type;
  problem += ", got ";
  problem += name_of(next());
  return fail(std::move(problem));
}

bool json_reader::fail(std::string problem) {
  error_ = conversion_error({}, std::move(problem));
  return false;
}

bool json_reader::fail(conversion_error error) {
  error_ = std::move(error);
  return false;
}

bool json_reader::inside_item(std::size_t index) {
  error_.path.insert(0, "[" + std::to_string(index) + "]");
  return false;
}

// Member names may come from a client, so errors repeat only short printable ones.
bool json_reader::inside_member(std::string_view name) {
  const bool is_printable = name.size() <= path_name_bytes_max && is_plain_json(name);
  error_.path.insert(0, is_printable ? "." + std::string(name) : ".?");
  return false;
}

bool json_reader::open(char bracket) {
  if (cursor_ == end_ || *cursor_ != bracket) return false;
  ++cursor_;
  return true;
}

bool json_reader::more(char closing) {
  if (next() == json_kind::none) {
    if (cursor_ != end_ && *cursor_ == closing) ++cursor_;
    return false;
  }
  return true;
}

bool json_reader::take_key(std::string& key) {
  if (!string(key, "name")) return false;
  cursor_ = socketio::skip_space(cursor_, end_);
  if (cursor_ != end_ && *cursor_ == ':') ++cursor_;
  return true;
}

}  // namespace gossamer
