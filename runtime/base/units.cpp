// Parses durations and sizes in options, such as `1.5h` or `64MiB`. It uses only integers, so that
// a decimal fraction is either exact or refused.
#include "runtime/base/units.hpp"

#include <algorithm>
#include <initializer_list>

namespace gossamer {
namespace {

struct named_unit {
  std::string_view name;
  std::int64_t factor;
};

std::optional<std::int64_t> read_with_unit(std::string_view text,
                                           std::initializer_list<named_unit> units) {
  constexpr std::size_t digits_max = 18;
  const std::string_view digits = text.substr(0, text.find_first_not_of("0123456789."));
  text.remove_prefix(digits.size());
  if (text.size() > 1 && text.front() == ' ') text.remove_prefix(1);
  const auto* const unit = std::ranges::find(units, text, &named_unit::name);
  // A number without a unit must have no decimal point, because `1.000` may well mean a thousand.
  if ((unit == units.end() && !text.empty()) || digits.empty() || digits.size() > digits_max ||
      digits.ends_with('.') || std::ranges::count(digits, '.') > (text.empty() ? 0 : 1))
    return std::nullopt;
  std::int64_t value = 0;
  std::int64_t divisor = 0;
  for (const char character : digits) {
    divisor = character == '.' ? 1 : divisor * 10;
    if (character != '.') value = value * 10 + (character - '0');
  }
  divisor = std::max<std::int64_t>(divisor, 1);
  if (__builtin_mul_overflow(value, text.empty() ? 1 : unit->factor, &value) ||
      value % divisor != 0)
    return std::nullopt;
  return value / divisor;
}

}  // namespace

std::optional<std::int64_t> read_milliseconds(std::string_view text) {
  return read_with_unit(text, {{"ms", 1},
                               {"s", 1000},
                               {"m", 60'000},
                               {"min", 60'000},
                               {"h", 3'600'000},
                               {"d", 86'400'000}});
}

std::optional<std::int64_t> read_byte_count(std::string_view text) {
  return read_with_unit(text, {{"B", 1},
                               {"KiB", 1 << 10},
                               {"MiB", 1 << 20},
                               {"GiB", 1 << 30},
                               {"TiB", std::int64_t{1} << 40},
                               {"kB", 1000},
                               {"KB", 1000},
                               {"MB", 1'000'000},
                               {"GB", 1'000'000'000},
                               {"TB", 1'000'000'000'000}});
}

std::optional<std::int64_t> read_plain_count(std::string_view text) {
  return read_with_unit(text, {});
}

}  // namespace gossamer
