#include "gossamer/http/route_pattern.hpp"

#include "gateway/http/percent.hpp"
#include "gossamer/ascii.hpp"

namespace gossamer::http {

route_pattern::route_pattern(std::string_view pattern) {
  if (!pattern.starts_with('/')) segments_.push_back({std::string(), false});
  while (pattern.starts_with('/')) {
    const auto text = routing::take_segment(pattern);
    if (text == "*" && pattern.empty()) {
      rest_ = true;
      return;
    }
    const bool parameter = text.size() > 1 && text.front() == ':';
    std::string buffer;
    segments_.push_back(
        {std::string(parameter ? text.substr(1) : with_upper_escapes(text, buffer)), parameter});
  }
}

std::optional<route_params> route_pattern::match(std::string_view path) const {
  captures found;
  if (!match(path, {}, found)) return std::nullopt;
  route_params params;
  for (const auto& [name, raw] : found) {
    params.emplace_back(name, percent_decoded(raw).value_or(std::string(raw)));
  }
  return params;
}

std::optional<std::size_t> route_pattern::match(std::string_view path, const rules& how,
                                                captures& found) const {
  const auto before = found.size();
  auto rest = path;
  if (take(rest, how, found)) return path.size() - rest.size();
  found.resize(before);
  return std::nullopt;
}

bool route_pattern::take(std::string_view& path, const rules& how, captures& found) const {
  auto count = segments_.size();
  if (how.prefix || (how.slash_may_be_missing && !rest_)) {
    const std::size_t least = how.prefix ? 0 : 1;  // the route `/` is its slash
    while (count > least && segments_[count - 1].text.empty()) --count;
  }
  for (std::size_t i = 0; i < count; ++i) {
    if (!path.starts_with('/')) return false;
    const auto& [text, parameter] = segments_[i];
    const auto given = routing::take_segment(path);
    if (parameter) {
      if (given.empty()) return false;
      found.emplace_back(text, given);
    } else if (given != text) {
      std::string buffer;
      const auto spelling = with_upper_escapes(given, buffer);
      if (how.case_sensitive ? spelling != text : !equal_ignoring_case(spelling, text))
        return false;
    }
  }
  if (how.prefix) return true;
  if (!rest_) return path.empty() || (path == "/" && how.slash_may_follow);
  if (!path.starts_with('/')) return false;
  found.emplace_back("*", path.substr(1));
  return true;
}

}  // namespace gossamer::http
