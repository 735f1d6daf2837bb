// The parts of the JSON codecs that need not be templates, so that they are compiled only once:
// integers, the members of structs, and Boost.JSON values.
#include "gossamer/json_codec.hpp"

#include "actors/socketio/json_scan.hpp"
#include "actors/socketio/json_text.hpp"
#include "gossamer/json_marks.hpp"

#include <algorithm>
#include <bitset>
#include <charconv>
#include <cmath>
#include <limits>
#include <vector>

namespace gossamer {
namespace socketio {
namespace {

// Plain digits give the exact value; `1e3` and `3.0` go through a double.
template <class T>
bool parse_integer(std::string_view raw, T& output, double upper_bound) {
  const char* end = raw.data() + raw.size();
  const auto conversion = std::from_chars(raw.data(), end, output);
  if (conversion.ptr == end) return conversion.ec == std::errc();
  const double value = parse_json_number(raw);
  const double lowest = static_cast<double>(std::numeric_limits<T>::min());
  if (!(value >= lowest && value < upper_bound)) return false;
  output = static_cast<T>(value);
  return true;
}

}  // namespace

bool whole_number(double number, std::int64_t& output) {
  constexpr double upper_bound = 9223372036854775808.0;  // 2^63
  const double rounded = std::round(number);
  const double tolerance = 1e-6 + 4 * std::numeric_limits<double>::epsilon() * std::abs(number);
  if (!(std::abs(rounded - number) <= tolerance && rounded >= -upper_bound &&
        rounded < upper_bound))
    return false;
  output = static_cast<std::int64_t>(rounded);
  return true;
}

bool is_integral(std::string_view raw) {
  if (raw.find_first_of(".eE") == std::string_view::npos) return true;
  const double value = parse_json_number(raw);
  return std::isfinite(value) && std::trunc(value) == value;
}

bool parse_signed(std::string_view raw, std::int64_t& output) {
  return parse_integer(raw, output, 9223372036854775808.0);
}

bool parse_unsigned(std::string_view raw, std::uint64_t& output) {
  return parse_integer(raw, output, 18446744073709551616.0);
}

bool missing(json_reader& reader, std::string_view expected_type) {
  return reader.fail("expected " + std::string(expected_type) + ", got nothing");
}

// Reads each known key into its member at `places`, skips unknown keys, and then reports the first
// required member that was absent. Only a struct with over 64 members needs `present_overflow`.
bool read_members(json_reader& reader, std::span<const described_member<value_reader>> members,
                  void* const* places) {
  std::bitset<64> present;
  std::vector<bool> present_overflow(members.size() > present.size() ? members.size() : 0);
  const auto read_member = [&](std::string_view key) {
    const auto field = std::find_if(members.begin(), members.end(),
                                    [key](const auto& candidate) { return key == candidate.name; });
    if (field == members.end()) {
      reader.skip_unknown();
      return true;
    }
    const auto index = static_cast<std::size_t>(field - members.begin());
    if (index < present.size()) {
      present.set(index);
    } else {
      present_overflow[index] = true;
    }
    return field->type->read(reader, places[index]);
  };
  if (!reader.each_member(read_member)) return false;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const bool is_present = i < present.size() ? present.test(i) : present_overflow[i];
    if (is_present || members[i].type->may_be_missing) continue;
    missing(reader, members[i].type->expects());
    return reader.inside_member(members[i].name);
  }
  return true;
}

void write_members(json_writer& writer, std::span<const described_member<value_writer>> members,
                   const void* const* places) {
  writer.begin_object();
  for (std::size_t i = 0; i < members.size(); ++i) {
    const value_writer& type = *members[i].type;
    if (type.has_value != nullptr && !type.has_value(places[i]) && !writer.is_in_message())
      continue;
    writer.key(members[i].name);
    type.write(writer, places[i]);
  }
  writer.end_object();
}

}  // namespace socketio

std::optional<conversion_error> args_view::read(std::size_t index, void* output,
                                                const socketio::value_reader& type) const {
  json_reader reader(raw(index), attachments_);
  const bool may_read = index < count_ || type.may_be_missing;
  if (may_read ? type.read(reader, output) : socketio::missing(reader, type.expects()))
    return std::nullopt;
  reader.inside_item(index);
  return reader.take_error();
}

bool json_codec<boost::json::object>::read(json_reader& reader, boost::json::object& output) {
  if (reader.next() != json_kind::object) return reader.expected("object");
  boost::json::value tree;
  if (!reader.json(tree)) return false;
  output = std::move(tree.as_object());
  return true;
}

bool json_codec<boost::json::array>::read(json_reader& reader, boost::json::array& output) {
  if (reader.next() != json_kind::array) return reader.expected("array");
  boost::json::value tree;
  if (!reader.json(tree)) return false;
  output = std::move(tree.as_array());
  return true;
}

// Tabs in foreign text become spaces, because inside `args` they mark values such as `undefined`.
bool json_codec<args>::read(json_reader& reader, args& output) {
  if (reader.next() != json_kind::array) return reader.expected("array");
  const auto outline = socketio::outline_json(reader.take(), socketio::json_depth_ceiling);
  std::string_view items = outline.items;
  std::string cleared;
  if (reader.is_foreign()) {
    cleared = items;
    socketio::marks::clear(cleared);
    items = cleared;
  }
  output = args(items, outline.item_count, reader.attachments());
  return true;
}

bool json_codec<std::nullptr_t>::read(json_reader& reader, std::nullptr_t& output) {
  if (reader.next() != json_kind::null) return reader.expected("null");
  reader.take();
  output = nullptr;
  return true;
}

}  // namespace gossamer
