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
bool parse_integer(std::string_view raw, T& out, double below) {
  const char* end = raw.data() + raw.size();
  const auto read = std::from_chars(raw.data(), end, out);
  if (read.ec == std::errc() && read.ptr == end) return true;
  const double value = parse_json_number(raw);
  const double lowest = static_cast<double>(std::numeric_limits<T>::min());
  if (!(value >= lowest && value < below)) return false;
  out = static_cast<T>(value);
  return true;
}

}  // namespace

bool whole_number(double given, std::int64_t& out) {
  constexpr double below = 9223372036854775808.0;  // 2^63
  const double whole = std::round(given);
  const double rounding = 1e-6 + 4 * std::numeric_limits<double>::epsilon() * std::abs(given);
  if (!(std::abs(whole - given) <= rounding && whole >= -below && whole < below)) return false;
  out = static_cast<std::int64_t>(whole);
  return true;
}

bool is_integral(std::string_view raw) {
  if (raw.find_first_of(".eE") == std::string_view::npos) return true;
  const double value = parse_json_number(raw);
  return std::isfinite(value) && std::trunc(value) == value;
}

bool parse_signed(std::string_view raw, std::int64_t& out) {
  return parse_integer(raw, out, 9223372036854775808.0);
}

bool parse_unsigned(std::string_view raw, std::uint64_t& out) {
  return parse_integer(raw, out, 18446744073709551616.0);
}

bool missing(json_reader& in, std::string_view what) {
  return in.fail("expected " + std::string(what) + ", got nothing");
}

bool read_members(json_reader& in, std::span<const described_member<value_reader>> members,
                  void* const* places) {
  std::bitset<64> seen;
  std::vector<bool> seen_more(members.size() > seen.size() ? members.size() : 0);
  const auto read_member = [&](std::string_view key) {
    const auto found = std::find_if(members.begin(), members.end(),
                                    [key](const auto& each) { return key == each.name; });
    if (found == members.end()) {
      in.take();
      return true;
    }
    const auto index = static_cast<std::size_t>(found - members.begin());
    if (index < seen.size()) {
      seen.set(index);
    } else {
      seen_more[index] = true;
    }
    return found->type->read(in, places[index]);
  };
  if (!in.each_member(read_member)) return false;
  for (std::size_t i = 0; i < members.size(); ++i) {
    const bool is_there = i < seen.size() ? seen.test(i) : seen_more[i];
    if (is_there || members[i].type->may_be_missing) continue;
    missing(in, members[i].type->expects());
    return in.inside_member(members[i].name);
  }
  return true;
}

void write_members(json_writer& out, std::span<const described_member<value_writer>> members,
                   const void* const* places) {
  out.begin_object();
  for (std::size_t i = 0; i < members.size(); ++i) {
    const value_writer& type = *members[i].type;
    if (type.has_value != nullptr && !type.has_value(places[i])) continue;
    out.key(members[i].name);
    type.write(out, places[i]);
  }
  out.end_object();
}

}  // namespace socketio

std::optional<conversion_error> args_view::read(std::size_t index, void* out,
                                                const socketio::value_reader& type) const {
  json_reader in(raw(index), attachments_);
  const bool may_read = index < count_ || type.may_be_missing;
  if (may_read ? type.read(in, out) : socketio::missing(in, type.expects())) return std::nullopt;
  in.inside_item(index);
  return in.take_error();
}

bool json_codec<boost::json::object>::read(json_reader& in, boost::json::object& out) {
  if (in.next() != json_kind::object) return in.expected("object");
  boost::json::value whole;
  if (!in.json(whole)) return false;
  out = std::move(whole.as_object());
  return true;
}

bool json_codec<boost::json::array>::read(json_reader& in, boost::json::array& out) {
  if (in.next() != json_kind::array) return in.expected("array");
  boost::json::value whole;
  if (!in.json(whole)) return false;
  out = std::move(whole.as_array());
  return true;
}

bool json_codec<args>::read(json_reader& in, args& out) {
  if (in.next() != json_kind::array) return in.expected("array");
  const auto outline = socketio::outline_json(in.take(), socketio::json_depth_ceiling);
  std::string_view items = outline.items;
  std::string cleared;
  if (in.is_foreign()) {
    cleared = items;
    socketio::marks::clear(cleared);
    items = cleared;
  }
  out = args(items, outline.item_count, in.attachments());
  return true;
}

bool json_codec<std::nullptr_t>::read(json_reader& in, std::nullptr_t& out) {
  if (in.next() != json_kind::null) return in.expected("null");
  in.take();
  out = nullptr;
  return true;
}

}  // namespace gossamer
