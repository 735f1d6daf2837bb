// Reads and prints ack ids. They are doubles, so that a client's id is rounded as in JavaScript.
#include "actors/socketio/json_text.hpp"
#include "gossamer/args.hpp"

#include <array>
#include <charconv>
#include <cmath>

namespace gossamer::socketio {
namespace {

constexpr double exact_max = 9007199254740992.0;  // 2^53

}  // namespace

ack_id ack_id::parse(std::string_view digits) {
  ack_id id;
  id.value_ = parse_json_number(digits);
  return id;
}

std::optional<std::uint64_t> ack_id::exact() const {
  if (!(value_ >= 0 && value_ <= exact_max)) return {};
  return static_cast<std::uint64_t>(value_);
}

void ack_id::append_to(std::string& output) const {
  const auto integer = exact();
  if (!integer) return append_js_number(output, value_);
  std::array<char, 24> buffer{};
  const auto conversion = std::to_chars(buffer.data(), buffer.data() + buffer.size(), *integer);
  output.append(buffer.data(), conversion.ptr);
}

std::string ack_id::text() const {
  std::string output;
  append_to(output);
  return output;
}

}  // namespace gossamer::socketio
