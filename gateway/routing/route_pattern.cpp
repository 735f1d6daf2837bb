// Parses route patterns such as `/files/:id/*`, and matches paths against them segment by segment.
#include "gossamer/http/route_pattern.hpp"

#include "gateway/http/percent.hpp"
#include "gossamer/ascii.hpp"

namespace gossamer::http {

route_pattern::route_pattern(std::string_view pattern) {
  if (!pattern.starts_with('/')) segments_.push_back({std::string(), /*parameter=*/false});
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
  captures output;
  if (!match(path, {}, output)) return std::nullopt;
  route_params params;
  for (const auto& [name, raw] : output) {
    params.emplace_back(name, percent_decoded(raw).value_or(std::string(raw)));
  }
  return params;
}

std::optional<std::size_t> route_pattern::match(std::string_view path, const rules& match_rules,
                                                captures& output) const {
  const auto old_size = output.size();
  auto rest = path;
  if (take(rest, match_rules, output)) return path.size() - rest.size();
  output.resize(old_size);
  return std::nullopt;
}

// Consumes the matching segments of `path`. After a mismatch, the caller must undo the additions to
// `output`.
bool route_pattern::take(std::string_view& path, const rules& match_rules, captures& output) const {
  auto count = segments_.size();
  if (match_rules.prefix || (match_rules.slash_may_be_missing && !rest_)) {
    // Trailing empty segments are ignored, but the route `/` needs its one empty segment.
    const std::size_t count_min = match_rules.prefix ? 0 : 1;
    while (count > count_min && segments_[count - 1].text.empty()) --count;
  }
  for (std::size_t i = 0; i < count; ++i) {
    if (!path.starts_with('/')) return false;
    const auto& [text, parameter] = segments_[i];
    const auto sent_text = routing::take_segment(path);
    if (parameter) {
      if (sent_text.empty()) return false;
      output.emplace_back(text, sent_text);
    } else if (sent_text != text) {
      std::string buffer;
      const auto spelling = with_upper_escapes(sent_text, buffer);
      if (match_rules.case_sensitive ? spelling != text : !equal_ignoring_case(spelling, text))
        return false;
    }
  }
  if (match_rules.prefix) return true;
  if (!rest_) return path.empty() || (path == "/" && match_rules.slash_may_follow);
  if (!path.starts_with('/')) return false;
  output.emplace_back("*", path.substr(1));
  return true;
}

}  // namespace gossamer::http
