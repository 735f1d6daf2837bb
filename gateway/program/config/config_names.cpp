// Suggests options and commands for misspelt names.
#include "gateway/program/config/config.hpp"
#include "gossamer/ascii.hpp"

#include <algorithm>
#include <fmt/format.h>
#include <numeric>
#include <utility>

namespace gossamer::config {
namespace {

constexpr std::string_view prefix = "GOSSAMER_";
constexpr std::size_t name_length_max = 100;  // Longer names are not compared with options.
constexpr std::size_t near_count_max = 3;

// Returns how many letters must be inserted, dropped, replaced or swapped with a neighbour to turn
// `from` into `to`.
std::size_t distance(std::string_view from, std::string_view to) {
  std::vector<std::size_t> before;
  std::vector<std::size_t> last;
  std::vector<std::size_t> row(to.size() + 1);
  std::iota(row.begin(), row.end(), std::size_t{0});
  for (std::size_t i = 1; i <= from.size(); ++i) {
    before = std::exchange(last, row);
    row[0] = i;
    for (std::size_t j = 1; j <= to.size(); ++j) {
      const bool is_same = from[i - 1] == to[j - 1];
      row[j] = std::min({last[j] + 1, row[j - 1] + 1, last[j - 1] + (is_same ? 0 : 1)});
      const bool is_swapped =
          i > 1 && j > 1 && from[i - 1] == to[j - 2] && from[i - 2] == to[j - 1];
      if (is_swapped) row[j] = std::min(row[j], before[j - 2] + 1);
    }
  }
  return row.back();
}

bool is_known(std::string_view variable) {
  const auto is_its_name = [variable](std::string_view name) {
    const auto alias = alias_of(name);
    return variable_of(name) == variable || (!alias.empty() && variable_of(alias) == variable);
  };
  return variable == "GOSSAMER_CONFIG" || variable.starts_with("GOSSAMER_INTERNAL_") ||
         std::ranges::any_of(known_options(), is_its_name, &option::name) ||
         std::ranges::any_of(removed_options, is_its_name);
}

}  // namespace

std::vector<std::string_view> near_names(std::string_view name,
                                         std::span<const std::string_view> known_names) {
  if (name.size() > name_length_max) return {};
  const std::size_t distance_max = std::clamp<std::size_t>(name.size() / 3, 1, 3);
  std::vector<std::pair<std::size_t, std::string_view>> candidates;
  for (const std::string_view known_name : known_names) {
    const auto letters = distance(name, known_name);
    if (letters <= distance_max) candidates.emplace_back(letters, known_name);
  }
  std::stable_sort(candidates.begin(), candidates.end(),
                   [](const auto& a, const auto& b) { return a.first < b.first; });
  std::vector<std::string_view> names;
  for (const auto& candidate : candidates) {
    if (names.size() < near_count_max) names.push_back(candidate.second);
  }
  return names;
}

std::vector<std::string_view> near_options(std::string_view name) {
  std::vector<std::string_view> names;
  for (const auto& entry : known_options()) names.push_back(entry.name);
  return near_names(name, names);
}

checked<std::vector<std::string>> check_unknown_variables(std::span<const std::string> variables) {
  std::vector<std::string> others;
  for (const auto& variable : variables) {
    if (!variable.starts_with(prefix) || is_known(variable)) continue;
    std::string suggestions;
    for (const auto& name : near_options(lower_case(variable.substr(prefix.size())))) {
      suggestions += fmt::format("{}{}", suggestions.empty() ? "" : " or ", variable_of(name));
    }
    if (!suggestions.empty()) {
      return problem{fmt::format("{}: unknown variable; did you mean {}?", variable, suggestions)};
    }
    others.push_back(variable);
  }
  return others;
}

std::vector<address> addresses(const settings& config) {
  if (config.listen.empty()) return {{config.host, static_cast<std::uint16_t>(config.port)}};
  std::vector<address> endpoints;
  for (const auto& text : config.listen) {
    if (auto endpoint = read_address(text)) endpoints.push_back(std::move(*endpoint));
  }
  return endpoints;
}

}  // namespace gossamer::config
