// Decodes the escapes of JSON strings, and converts numbers to and from text with the same results
// as JavaScript, so that clients see the same bytes as from a Node server.
#include "actors/socketio/json_text.hpp"

#include <algorithm>
#include <array>
#include <charconv>
#include <cmath>
#include <cstdint>
#include <limits>

namespace gossamer::socketio {
namespace {

void append_code_point(std::string& output, std::uint32_t code) {
  const auto push = [&output](std::uint32_t byte) { output += static_cast<char>(byte); };
  if (code < 0x80) return push(code);
  if (code < 0x800) {
    push(0xc0U | (code >> 6U));
  } else if (code < 0x10000) {
    push(0xe0U | (code >> 12U));
    push(0x80U | ((code >> 6U) & 0x3fU));
  } else {
    push(0xf0U | (code >> 18U));
    push(0x80U | ((code >> 12U) & 0x3fU));
    push(0x80U | ((code >> 6U) & 0x3fU));
  }
  push(0x80U | (code & 0x3fU));
}

constexpr std::uint32_t no_unit = 0xffffffffU;
// Returns the code unit of the escape `\uXXXX` at the start of `raw`, or `no_unit` for other text.
std::uint32_t unit_at(std::string_view raw) {
  if (raw.size() < 6 || raw[0] != '\\' || raw[1] != 'u') return no_unit;
  std::uint32_t unit = 0;
  const auto [end, error] = std::from_chars(raw.data() + 2, raw.data() + 6, unit, 16);
  return error == std::errc() && end == raw.data() + 6 ? unit : no_unit;
}

// Decodes the escape at the start of `raw` and returns its length.
std::size_t append_decoded_escape(std::string& output, std::string_view raw) {
  if (raw.size() < 2) return raw.size();
  switch (raw[1]) {
    case 'b': output += '\b'; return 2;
    case 'f': output += '\f'; return 2;
    case 'n': output += '\n'; return 2;
    case 'r': output += '\r'; return 2;
    case 't': output += '\t'; return 2;
    case 'u': break;
    default: output += raw[1]; return 2;
  }
  const std::uint32_t unit = unit_at(raw);
  if (unit == no_unit) return 2;
  if ((unit & 0xfc00U) == 0xd800U) {
    const std::uint32_t low = unit_at(raw.substr(6));
    if ((low & 0xfffffc00U) == 0xdc00U) {
      append_code_point(output, 0x10000U + ((unit & 0x3ffU) << 10U) + (low & 0x3ffU));
      return 12;
    }
  }
  append_code_point(output, unit);
  return 6;
}

}  // namespace

void append_decoded(std::string& output, std::string_view raw) {
  while (!raw.empty()) {
    const std::size_t plain_size = std::min(raw.find('\\'), raw.size());
    output += raw.substr(0, plain_size);
    raw.remove_prefix(plain_size);
    if (!raw.empty()) raw.remove_prefix(append_decoded_escape(output, raw));
  }
}

// This follows ECMAScript's Number::toString. It writes the fewest digits that identify the value,
// and uses an exponent below 1e-6 and from 1e21 on.
void append_js_number(std::string& output, double value) {
  if (std::isnan(value)) {
    output += "NaN";
    return;
  }
  if (std::isinf(value)) {
    output += value < 0 ? "-Infinity" : "Infinity";
    return;
  }
  if (value == 0) {
    output += '0';
    return;
  }
  if (value < 0) output += '-';
  value = std::fabs(value);
  std::array<char, 64> buffer{};
  if (value >= 1e-6 && value < 1e21) {
    const auto conversion = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value,
                                          std::chars_format::fixed);
    std::string_view digits(buffer.data(),
                            static_cast<std::size_t>(conversion.ptr - buffer.data()));
    if (value < 9007199254740992.0 || digits.contains('.')) {
      output += digits;
      return;
    }
  }
  const auto conversion = std::to_chars(buffer.data(), buffer.data() + buffer.size(), value,
                                        std::chars_format::scientific);
  const std::string_view scientific(buffer.data(),
                                    static_cast<std::size_t>(conversion.ptr - buffer.data()));
  const std::size_t exponent_offset = scientific.find('e');
  std::string digits(scientific.substr(0, exponent_offset));
  int exponent = 0;
  const std::string_view power = scientific.substr(exponent_offset + 1);
  std::from_chars(power.data() + (power[0] == '+' ? 1 : 0), power.data() + power.size(), exponent);
  // An integer beyond 2^53 is written as its shortest digits, padded with zeros.
  if (exponent < 21 && exponent > 0) {
    std::erase(digits, '.');
    digits.resize(static_cast<std::size_t>(exponent) + 1, '0');
    output += digits;
    return;
  }
  output += digits;
  output += exponent < 0 ? "e-" : "e+";
  output += std::to_string(std::abs(exponent));
}

void append_json_number(std::string& output, double value) {
  if (!std::isfinite(value)) {
    output += "null";
  } else {
    append_js_number(output, value);
  }
}

// from_chars reports only "out of range". The decimal exponent says whether the value is too large
// or too small.
double parse_json_number(std::string_view raw) {
  double value = 0;
  const auto parsed = std::from_chars(raw.data(), raw.data() + raw.size(), value);
  if (parsed.ec != std::errc::result_out_of_range) return value;
  const bool is_negative = raw.starts_with('-');
  const std::size_t exponent_offset = std::min(raw.find_first_of("eE"), raw.size());
  const std::string_view mantissa = raw.substr(0, exponent_offset);
  const auto point = static_cast<std::int64_t>(std::min(mantissa.find('.'), exponent_offset));
  const auto first = static_cast<std::int64_t>(mantissa.find_first_of("123456789"));
  std::int64_t power = 0;
  if (exponent_offset != raw.size()) {
    std::string_view digits = raw.substr(exponent_offset + 1);
    if (digits.starts_with('+')) digits.remove_prefix(1);
    const auto conversion = std::from_chars(digits.data(), digits.data() + digits.size(), power);
    if (conversion.ec != std::errc())
      power = digits.starts_with('-') ? -1'000'000'000'000 : 1'000'000'000'000;
  }
  value = power > first - point ? std::numeric_limits<double>::infinity() : 0.0;
  return is_negative ? -value : value;
}

}  // namespace gossamer::socketio
