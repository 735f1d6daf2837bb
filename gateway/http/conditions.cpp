// Evaluates the If-* and Range fields of a request for a file, for caches and resumed downloads.
#include "gateway/http/conditions.hpp"

#include <algorithm>
#include <charconv>
#include <ctime>
#include <fmt/format.h>
#include <iomanip>
#include <limits>
#include <sstream>

namespace gossamer::http {
namespace {

std::string_view strong_part(std::string_view tag) {
  return tag.starts_with("W/") ? tag.substr(2) : tag;
}

std::optional<std::int64_t> date_in(std::optional<std::string_view> field) {
  if (!field) return std::nullopt;
  // These are the date formats of RFC 9110, 5.6.7. The added `;` matches only if the whole field
  // was read.
  for (const char* form :
       {"%a, %d %b %Y %H:%M:%S GMT;", "%A, %d-%b-%y %H:%M:%S GMT;", "%a %b %e %H:%M:%S %Y;"}) {
    std::istringstream input{std::string(*field) + ';'};
    input.imbue(std::locale::classic());
    std::tm parts{};
    if (input >> std::get_time(&parts, form)) return ::timegm(&parts);
  }
  return std::nullopt;
}

std::optional<std::size_t> position_in(std::string_view digits) {
  // If the number overflows, from_chars leaves this maximum in place.
  std::size_t position = std::numeric_limits<std::size_t>::max();
  const char* const end = digits.data() + digits.size();
  if (digits.empty() || std::from_chars(digits.data(), end, position).ptr != end)
    return std::nullopt;
  return position;
}

/// Parses a Range field. Returns nothing if the field must be ignored, and an empty range if the
/// range is outside the file.
std::optional<byte_range> range_in(std::string_view field, std::size_t size) {
  constexpr std::string_view unit = "bytes=";
  const std::size_t dash = field.find('-');
  if (!equal_ignoring_case(field.substr(0, unit.size()), unit) || dash == std::string_view::npos)
    return std::nullopt;
  const auto first = position_in(field.substr(unit.size(), dash - unit.size()));
  const auto last = position_in(field.substr(dash + 1));
  if (dash == unit.size() && last)
    return byte_range{size - std::min(size, *last), std::min(size, *last)};
  if (!first || (last ? *last < *first : dash + 1 != field.size())) return std::nullopt;
  if (*first >= size) return byte_range();
  return byte_range{*first, std::min(last.value_or(size), size - 1) - *first + 1};
}

unsigned status_for(const request& incoming, const file_version& file) {
  if (const auto tags = incoming.headers.joined("If-Match")) {
    bool is_named = false;
    each_list_item(*tags,
                   [&](std::string_view tag) { is_named |= tag == "*" || tag == file.etag; });
    if (!is_named) return 412;
  } else if (const auto date = date_in(incoming.header("If-Unmodified-Since"))) {
    if (file.modified > date) return 412;
  }
  if (const auto tags = incoming.headers.joined("If-None-Match"))
    return etag_matches(*tags, file.etag) ? 304 : 200;
  return file.modified && file.modified <= date_in(incoming.header("If-Modified-Since")) ? 304
                                                                                         : 200;
}

}  // namespace

bool etag_matches(std::string_view if_none_match, std::string_view etag) {
  if (trimmed(if_none_match) == "*") return true;
  bool is_named = false;
  each_list_item(if_none_match, [&](std::string_view tag) {
    is_named = is_named || strong_part(tag) == strong_part(etag);
  });
  return is_named;
}

std::optional<byte_range> apply_conditions(const request& incoming, const file_version& file,
                                           response& answer) {
  answer.headers.set("ETag", file.etag);
  if (file.modified) answer.headers.set("Last-Modified", http_date(*file.modified));
  answer.status = status_for(incoming, file);
  if (answer.status != 200) return std::nullopt;
  answer.headers.set("Accept-Ranges", "bytes");
  const auto version = incoming.header("If-Range");
  const bool is_current =
      !version || version == file.etag || (file.modified && file.modified == date_in(version));
  const auto range = range_in(incoming.header("Range").value_or(""), file.size_bytes);
  if (!range || !is_current || incoming.method != method::get)
    return byte_range{0, file.size_bytes};
  if (range->count == 0) {
    answer.status = 416;
    answer.headers.set("Content-Range", fmt::format("bytes */{}", file.size_bytes));
    return std::nullopt;
  }
  answer.status = 206;
  answer.headers.set("Content-Range",
                     fmt::format("bytes {}-{}/{}", range->offset, range->offset + range->count - 1,
                                 file.size_bytes));
  return range;
}

}  // namespace gossamer::http
