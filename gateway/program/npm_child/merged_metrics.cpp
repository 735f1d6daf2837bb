#include "gateway/program/npm_child/merged_metrics.hpp"

#include <algorithm>

namespace gossamer::npm_child {

void merged_metrics::add(unsigned worker, std::string_view text) {
  constexpr std::size_t comment_prefix_bytes = std::string_view("# TYPE ").size();
  const std::string label = "{worker=\"" + std::to_string(worker) + '"';
  auto family = families_.end();
  bool is_new = false;
  while (!text.empty()) {
    const std::string_view line = text.substr(0, text.find('\n'));
    text.remove_prefix(std::min(line.size() + 1, text.size()));
    if (line.starts_with("# HELP ") || line.starts_with("# TYPE ")) {
      const std::string_view rest = line.substr(comment_prefix_bytes);
      const std::string name(rest.substr(0, rest.find(' ')));
      if (family == families_.end() || family->first != name)
        std::tie(family, is_new) = families_.try_emplace(name);
      if (is_new) family->second.append(line) += '\n';
      continue;
    }
    const std::size_t name_end = line.find_first_of("{ ");
    if (name_end == std::string_view::npos || family == families_.end()) continue;
    std::string& lines = family->second;
    lines.append(line.substr(0, name_end)).append(label).append(line[name_end] == '{' ? "," : "} ");
    lines.append(line.substr(name_end + 1)) += '\n';
  }
}

std::string merged_metrics::text() const {
  std::string all_lines;
  for (const auto& [name, lines] : families_) all_lines += lines;
  return all_lines;
}

}  // namespace gossamer::npm_child
