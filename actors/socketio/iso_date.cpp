// Converts between milliseconds since 1970 and JavaScript's ISO dates, so that the dates of msgpack
// clients can pass through JSON text.
#include "actors/socketio/iso_date.hpp"

#include <charconv>

namespace gossamer::socketio {
namespace {

constexpr std::int64_t day_ms = 86'400'000;
constexpr std::int64_t era_days = 146'097;  // An era is the calendar's cycle of 400 years.

struct civil_date {
  std::int64_t year = 0;
  std::int64_t month = 0;  // January is 1.
  std::int64_t day = 0;    // The first day of a month is 1.
};

// Converts days since 1970 to the proleptic Gregorian calendar. It computes with years that begin
// in March, so that the leap day comes last. std::chrono would not do, because its years end at
// 32767.
civil_date civil_of(std::int64_t days) {
  days += 719'468;  // The days now count from 0000-03-01.
  const std::int64_t era = (days >= 0 ? days : days - (era_days - 1)) / era_days;
  const std::int64_t day_of_era = days - era * era_days;
  const std::int64_t year_of_era =
      (day_of_era - day_of_era / 1460 + day_of_era / 36'524 - day_of_era / 146'096) / 365;
  const std::int64_t day_of_year =
      day_of_era - (365 * year_of_era + year_of_era / 4 - year_of_era / 100);
  const std::int64_t month = (5 * day_of_year + 2) / 153;  // March is 0.
  civil_date date;
  date.day = day_of_year - (153 * month + 2) / 5 + 1;
  date.month = month < 10 ? month + 3 : month - 9;
  date.year = year_of_era + era * 400 + (date.month <= 2 ? 1 : 0);
  return date;
}

std::int64_t days_of(civil_date date) {
  const std::int64_t year = date.month <= 2 ? date.year - 1 : date.year;
  const std::int64_t era = (year >= 0 ? year : year - 399) / 400;
  const std::int64_t year_of_era = year - era * 400;
  const std::int64_t day_of_year =
      (153 * (date.month > 2 ? date.month - 3 : date.month + 9) + 2) / 5 + date.day - 1;
  const std::int64_t day_of_era =
      year_of_era * 365 + year_of_era / 4 - year_of_era / 100 + day_of_year;
  return era * era_days + day_of_era - 719'468;
}

void append_padded(std::string& output, std::int64_t value, std::size_t width) {
  const std::string digits = std::to_string(value);
  if (digits.size() < width) output.append(width - digits.size(), '0');
  output += digits;
}

// Takes exactly `width` digits and then `separator` from `text`. Returns false if they are missing.
bool take(std::string_view& text, std::size_t width, char separator, std::int64_t& output) {
  if (text.size() <= width || text[width] != separator || text[0] == '-') return false;
  const char* end = text.data() + width;
  const auto conversion = std::from_chars(text.data(), end, output);
  text.remove_prefix(width + 1);
  return conversion.ec == std::errc() && conversion.ptr == end;
}

}  // namespace

void append_iso_date(std::string& output, std::int64_t ms) {
  if (!is_date_ms(ms)) return;
  const std::int64_t days = (ms >= 0 ? ms : ms - (day_ms - 1)) / day_ms;
  const std::int64_t ms_of_day = ms - days * day_ms;
  const civil_date date = civil_of(days);
  if (date.year >= 0 && date.year <= 9999) {
    append_padded(output, date.year, 4);
  } else {
    output += date.year < 0 ? '-' : '+';
    append_padded(output, date.year < 0 ? -date.year : date.year, 6);
  }
  append_padded(output += '-', date.month, 2);
  append_padded(output += '-', date.day, 2);
  append_padded(output += 'T', ms_of_day / 3'600'000, 2);
  append_padded(output += ':', ms_of_day / 60'000 % 60, 2);
  append_padded(output += ':', ms_of_day / 1000 % 60, 2);
  append_padded(output += '.', ms_of_day % 1000, 3);
  output += 'Z';
}

std::optional<std::int64_t> parse_iso_date(std::string_view text) {
  const std::string_view original = text;
  const bool has_long_year = text.starts_with('-') || text.starts_with('+');
  const bool is_negative = text.starts_with('-');
  if (has_long_year) text.remove_prefix(1);
  civil_date date;
  std::int64_t hour = 0;
  std::int64_t minute = 0;
  std::int64_t second = 0;
  std::int64_t fraction = 0;
  if (!take(text, has_long_year ? 6 : 4, '-', date.year) || !take(text, 2, '-', date.month) ||
      !take(text, 2, 'T', date.day) || !take(text, 2, ':', hour) || !take(text, 2, ':', minute) ||
      !take(text, 2, '.', second) || !take(text, 3, 'Z', fraction)) {
    return {};
  }
  if (is_negative) date.year = -date.year;
  const std::int64_t ms =
      days_of(date) * day_ms + hour * 3'600'000 + minute * 60'000 + second * 1000 + fraction;
  // Writing the date again detects fields out of range, such as month 13.
  std::string canonical;
  append_iso_date(canonical, ms);
  if (canonical != original) return {};
  return ms;
}

}  // namespace gossamer::socketio
