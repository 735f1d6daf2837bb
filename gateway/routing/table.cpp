// Indexes route patterns in a tree of path segments, so that a request tests only the routes that
// may match.
#include "gateway/routing/table.hpp"

#include "gossamer/ascii.hpp"

#include <algorithm>

namespace gossamer::http::routing {

// In the outermost router, the route `/a/` never matches the path `/a`. Programs for earlier
// releases rely on that.
route_pattern::rules rules_for(const layer& candidate, const application_settings& settings,
                               bool is_in_outermost) {
  return {!candidate.is_route, settings.case_sensitive, !settings.strict_slashes,
          !settings.strict_slashes && !(is_in_outermost && candidate.is_route)};
}

// A simple hash will do: the program chooses the keys, so clients cannot provoke collisions.
std::size_t path_index::without_case::operator()(std::string_view text) const {
  std::size_t hash = 0;
  for (const char character : text)
    hash = hash * 131 + static_cast<unsigned char>(lower_case(character));
  return hash;
}

bool path_index::without_case::operator()(std::string_view a, std::string_view b) const {
  return equal_ignoring_case(a, b);
}

void path_index::add(const std::vector<route_pattern::segment>& segments, std::uint32_t number) {
  auto end = segments.end();
  while (end != segments.begin() && (end - 1)->text.empty()) --end;
  std::size_t node_index = 0;
  for (auto segment = segments.begin(); segment != end; ++segment) {
    auto& child = segment->parameter ? nodes_[node_index].parameter
                                     : nodes_[node_index].literals[segment->text];
    if (child == 0) child = nodes_.size();
    node_index = child;
    if (node_index == nodes_.size()) nodes_.emplace_back();
  }
  nodes_[node_index].ending.push_back(number);
}

path_index::numbers path_index::candidates(std::string_view path) const {
  numbers matches;
  collect(nodes_.front(), path, matches);
  std::sort(matches.begin(), matches.end());
  return matches;
}

void path_index::collect(const node& parent, std::string_view path, numbers& matches) const {
  for (const auto number : parent.ending) matches.push_back(number);
  if (!path.starts_with('/')) return;
  const auto literal = parent.literals.find(take_segment(path));
  if (literal != parent.literals.end()) collect(nodes_[literal->second], path, matches);
  if (parent.parameter != 0) collect(nodes_[parent.parameter], path, matches);
}

}  // namespace gossamer::http::routing
